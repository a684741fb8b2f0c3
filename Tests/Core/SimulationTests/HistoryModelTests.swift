import Exploration
import Histories
import Membership
import Simulation
import Testing

@Suite struct HistoryModelTests {
    @Test(arguments: [(MemberHistory.Program.current, false), (.current, true), (.upstream, false)])
    func `no order of three steps stops a cluster in service, undoes a recovery, or hides split brain`(others: MemberHistory.Program, writers: Bool) {
        let result = HistoryModel(name: "small", others: others, stepsMax: 3, hasWriters: writers).explore(statesMax: 100_000)
        guard case .exhausted = result.end else {
            Issue.record("\(result.end)")
            return
        }
        #expect(result.states > 100)
    }
}
