import Testing

@testable import EtcdSystem

@Suite struct SpareTimeBackoffTests {
    /// How many of 10,000 pieces of work the loop does itself, if one in `period` keeps somebody waiting.
    private func taken(collidingEvery period: Int) -> Int {
        var backoff = SpareTimeBackoff()
        var tries = 0
        for _ in 0..<10_000 where backoff.mayTry() {
            tries += 1
            backoff.tried(keptOthersWaiting: tries % period == 0)
        }
        return tries
    }

    @Test func `rare collisions leave most work to the loop`() { #expect(taken(collidingEvery: 10) > 8000) }

    @Test(arguments: [1, 2]) func `frequent collisions leave it to another thread`(period: Int) { #expect(taken(collidingEvery: period) < 400) }
}
