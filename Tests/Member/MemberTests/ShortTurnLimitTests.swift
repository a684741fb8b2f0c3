import EtcdBase
import Replica
import Testing

@testable import Member

@Suite struct ShortTurnLimitTests {
    private let start = Instant(nanoseconds: 5_000_000_000)

    /// The limits during 100 ms with a turn of this size in each millisecond.
    private func limits(_ limit: inout ShortTurnLimit, size: Int, from start: Instant) -> [Int] {
        (0..<100).map {
            limit.note(size, now: start + .milliseconds(Int64($0)))
            return limit.sizeMax
        }
    }

    @Test func `at a moderate rate dozens of requests are a short turn`() {
        var limit = ShortTurnLimit()
        #expect(Set(limits(&limit, size: 40, from: start)) == [ShortTurnLimit.sizeMaxAtLowRate])
    }

    @Test func `a high rate is noticed within a period, and so is its end`() {
        var limit = ShortTurnLimit()
        #expect(Set(limits(&limit, size: 100, from: start)[10...]) == [Replica.Input.lightWeight])
        #expect(Set(limits(&limit, size: 1, from: start + .milliseconds(100))[10...]) == [ShortTurnLimit.sizeMaxAtLowRate])
    }

    @Test func `a high rate before a pause does not count after it`() {
        var limit = ShortTurnLimit()
        _ = limits(&limit, size: 100, from: start)
        limit.note(1, now: start + .seconds(1))
        #expect(limit.sizeMax == ShortTurnLimit.sizeMaxAtLowRate)
    }
}
