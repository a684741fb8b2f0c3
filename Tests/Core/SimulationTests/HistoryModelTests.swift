import Cluster
import Exploration
import Simulation
import Testing

@Suite struct HistoryModelTests {
    @Test(arguments: [MemberHistory.Program.current, .upstream])
    func `no order of four steps undoes a recovery, lets a mistake win, or leaves two histories`(others: MemberHistory.Program) {
        let result = HistoryModel(name: "small", others: others, stepsMax: 4).explore(statesMax: 100_000)
        guard case .exhausted = result.end else {
            Issue.record("\(result.end)")
            return
        }
        #expect(result.states > 100)
    }
}
