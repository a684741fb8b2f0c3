import Exploration
import Testing

@Suite struct SearchTests {
    /// The numbers up to 20, reached by adding 1 or 5.
    struct Sums: ExplorableModel {
        var forbidden: Int?
        let initialState: Int = 0

        func steps(from state: Int) -> [Int] { [1, 5] }
        func apply(_ step: Int, to state: Int) -> Int? { state + step <= 20 ? state + step : nil }
        func fingerprint(of state: Int) -> UInt64 { UInt64(state) }
        func violation(in state: Int) -> String? { state == forbidden ? "forbidden" : nil }
    }

    @Test func `each state is visited once`() {
        let result: SearchResult<Int> = Sums().search(statesMax: 21)
        #expect(result.isExhausted && result.states == 21 && result.depth == 7)
    }

    @Test func `a search that is cut short does not count as exhausted`() { #expect(!Sums().search(statesMax: 20).isExhausted) }

    @Test func `a violation comes with a shortest path`() {
        #expect(Sums(forbidden: 12).search(statesMax: 21).path == [1, 1, 5, 5])
        #expect(Sums(forbidden: 0).search(statesMax: 21).path == [])
    }

    @Test func `an unknown scenario is answered with the known ones`() {
        var complaint: String = ""
        let status: Int32 = ExploreCommand(RaftScenario.all).run(["fence"], plant: { _ in }, say: { _ in }, complain: { complaint = $0 })
        #expect(status == 2 && complaint.contains("replication, fences"))
    }
}

extension SearchResult {
    var isExhausted: Bool { if case .exhausted = end { true } else { false } }
    var path: [Step]? { if case .violation(_, let path) = end { path } else { nil } }
}
