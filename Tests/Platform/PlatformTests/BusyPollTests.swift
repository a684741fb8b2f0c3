import CEtcdSystem
import EtcdBase
import Testing

@testable import EtcdSystem

@Suite struct BusyPollTests {
    private static let time = Interval.microseconds(100)
    private var poll = BusyPoll()
    private var now = Instant(nanoseconds: 1_000_000_000)

    init() {
        poll.time = Self.time
        for _ in 0..<8 { poll.waited(.microseconds(20)) }
    }

    /// Another thread keeps the processor for a time slice. Returns the pause that follows.
    private mutating func loseProcessor() -> Interval {
        poll.polled(from: now, until: now + .milliseconds(3))
        now = now + .milliseconds(3)
        let start = now
        while poll.end(now: now) == nil { now = now + .milliseconds(1) }
        return now - start
    }

    @Test mutating func `a loop polls only after a wait that a poll would have ended`() {
        #expect(poll.end(now: now) == now + Self.time)
        poll.waited(.microseconds(150))
        #expect(poll.end(now: now) == nil)
        poll.waited(.microseconds(99))
        #expect(poll.end(now: now) == now + Self.time)
    }

    @Test mutating func `short waits between as many long ones start no polling`() {
        for _ in 0..<8 { poll.waited(.milliseconds(5)) }
        for _ in 0..<20 {
            poll.waited(.microseconds(20))
            #expect(poll.end(now: now) == nil)
            poll.waited(.milliseconds(5))
        }
    }

    @Test func `a loop without a time for it never polls`() {
        var poll = BusyPoll()
        for _ in 0..<8 { poll.waited(.zero) }
        #expect(poll.end(now: now) == nil)
    }

    @Test mutating func `on a busy machine the pauses grow up to a bound`() {
        let pauses = (0..<7).map { _ in loseProcessor().milliseconds }
        #expect(pauses == [10, 40, 160, 640, 2560, 10_000, 10_000])
    }

    @Test mutating func `after many good polls a delay leads to a short pause`() {
        for _ in 0..<5 { _ = loseProcessor() }
        for _ in 0..<BusyPoll.pollsForTrust { poll.polled(from: now, until: now + Self.time) }
        #expect(loseProcessor() == BusyPoll.pauseMin)
    }

    @Test func `a loop that has polled in vain sleeps until its limit`() throws {
        func cpuNanoseconds() -> Int {
            var time = timespec()
            unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
            return time.tv_sec * 1_000_000_000 + time.tv_nsec
        }
        let loop = try EventLoop()
        loop.pollTime = .seconds(1)
        // Short waits, after which it polls.
        for _ in 0..<BusyPoll.shortWaitsMin {
            loop.expectEvent()
            loop.turn(until: Clock.now + .milliseconds(1))
        }
        loop.pollTime = .milliseconds(20)
        let (limit, cpu) = (Clock.now + .milliseconds(300), cpuNanoseconds())
        while Clock.now < limit {
            loop.expectEvent()
            loop.turn(until: limit)
        }
        #expect(cpuNanoseconds() - cpu < 100_000_000)
    }
}
