import EtcdBase
import EtcdSystem
import Testing

@testable import Member

/// A turn is due at an instant that other threads move.
@Suite struct ReplicaAlarmTests {
    private final class Shared: Sendable {
        let alarm = ReplicaAlarm()
        let inbox = Inbox<ReplicaInput>()
    }

    /// The thread looks again and again, and what is posted at the same moment must not be overlooked.
    @Test func `what is posted ends the sleep`() throws {
        let shared = Shared()
        var seed: UInt64 = 7
        for _ in 0..<1000 {
            let due = Clock.now + .seconds(10)
            _ = shared.alarm.set(due, looksUntil: .distantFuture, now: Clock.now)
            let thread = try Thread.start(name: "sleeper") { shared.alarm.sleep(on: shared.inbox, until: .distantFuture) }
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            let moment = Clock.now + .microseconds(350) + .nanoseconds(Int64(seed >> 47))
            while Clock.now < moment {}
            shared.inbox.post(.stop)
            thread.join()
            try #require(Clock.now < due)
        }
    }

    @Test func `the thread never sleeps past what is due, however often that moves`() throws {
        let shared = Shared()
        var seed: UInt64 = 7
        for _ in 0..<50 {
            let first = Clock.now + .milliseconds(200)
            _ = shared.alarm.set(first, looksUntil: Instant(nanoseconds: 0), now: Clock.now)
            let thread = try Thread.start(name: "sleeper") { shared.alarm.sleep(on: shared.inbox, until: .distantFuture) }
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            // The other thread is somewhere on its way to sleep.
            let moment = Clock.now + .microseconds(Int64(seed >> 57))
            while Clock.now < moment {}
            let isCovered = shared.alarm.set(Clock.now + .milliseconds(1), looksUntil: Instant(nanoseconds: 0), now: Clock.now)
            if !isCovered { shared.inbox.waker.wake() }
            thread.join()
            try #require(Clock.now < first)
        }
    }

    @Test func `the thread takes over whenever the keeper gives up`() throws {
        let shared = Shared()
        var seed: UInt64 = 7
        for _ in 0..<200 {
            let (due, latest) = (Clock.now + .milliseconds(2), Clock.now + .seconds(10))
            _ = shared.alarm.set(due, looksUntil: Instant(nanoseconds: 0), now: Clock.now)
            _ = shared.alarm.keep(until: due, now: Clock.now)
            let thread = try Thread.start(name: "sleeper") { shared.alarm.sleep(on: shared.inbox, until: latest) }
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            let moment = Clock.now + .microseconds(Int64(seed >> 56))
            while Clock.now < moment {}
            if !shared.alarm.keep(until: .distantFuture, now: Clock.now) { shared.inbox.waker.wake() }
            thread.join()
            try #require(Clock.now < latest)
        }
    }

    @Test func `a keeper covers only what is due after its next look, and nothing once it is overdue`() {
        let shared = Shared()
        // The thread has gone to sleep without a limit.
        _ = shared.alarm.set(.distantFuture, looksUntil: Instant(nanoseconds: 0), now: Clock.now)
        let look = Clock.now - .seconds(1)
        shared.inbox.post(.stop)
        shared.alarm.sleep(on: shared.inbox, until: .distantFuture)
        _ = shared.alarm.keep(until: look, now: look - .milliseconds(100))
        func covers(_ due: Instant, at now: Instant) -> Bool { shared.alarm.set(due, looksUntil: Instant(nanoseconds: 0), now: now) }
        #expect(covers(look, at: look - .milliseconds(50)))
        #expect(!covers(look - .milliseconds(1), at: look - .milliseconds(50)))
        #expect(covers(look + .milliseconds(100), at: look + .milliseconds(2)))
        #expect(!covers(look + .microseconds(300), at: look - .microseconds(100)))
        #expect(!covers(look + .milliseconds(1), at: look + .milliseconds(1)))
        #expect(!covers(look + .milliseconds(100), at: look + ReplicaAlarm.keeperLateMax))
    }
}
