import EtcdBase
import EtcdSystem
import Testing

@Suite struct LogLimiterTests {
    @Test func `repeated warnings are left out after a few, and the next one says how many`() {
        var limiter = LogLimiter(linesMax: 2, period: .seconds(10))
        let start = Instant(nanoseconds: 5)
        let first = (0..<5).map { _ in limiter.admit(now: start) }
        #expect(first == [0, 0, nil, nil, nil])
        let late = [limiter.admit(now: start + .seconds(9)), limiter.admit(now: start + .seconds(10)), limiter.admit(now: start + .seconds(11))]
        #expect(late == [nil, 4, 0])
    }
}
