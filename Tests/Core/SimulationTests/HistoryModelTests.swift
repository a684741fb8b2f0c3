import Exploration
import Simulation
import Testing

@Suite struct HistoryModelTests {
    @Test func `a member that begins anew yields to the other two in every order`() {
        let result = HistoryModel(name: "small", older: [1, 2, 3], anew: 1, additionsMax: 0).explore(statesMax: 100_000)
        guard case .exhausted = result.end else {
            Issue.record("\(result.end)")
            return
        }
        #expect(result.states > 100)
    }
}
