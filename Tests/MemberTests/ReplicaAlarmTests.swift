import EtcdBase
import EtcdPlatform
import Testing

@testable import Member

/// A turn is due at an instant that other threads move.
@Suite struct ReplicaAlarmTests {
    private final class Shared: Sendable {
        let alarm = ReplicaAlarm()
        let inbox = Inbox<ReplicaInput>()
    }

    /// The thread looks again and again, and what is posted at the same moment must not be overlooked.
    @Test(.timeLimit(.minutes(1))) func `what is posted ends the sleep`() throws {
        let shared = Shared()
        var seed: UInt64 = 7
        for _ in 0..<1000 {
            let due = Clock.now + .seconds(10)
            _ = shared.alarm.set(due, looksUntil: .distantFuture)
            let thread = try Thread.start(name: "sleeper") { shared.alarm.sleep(on: shared.inbox) }
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            let moment = Clock.now + .microseconds(350) + .nanoseconds(Int64(seed >> 47))
            while Clock.now < moment {}
            shared.inbox.post(.stop)
            thread.join()
            #expect(Clock.now < due)
        }
    }

    @Test(.timeLimit(.minutes(1))) func `the thread never sleeps past what is due, however often that moves`() throws {
        let shared = Shared()
        var seed: UInt64 = 7
        for _ in 0..<50 {
            let first = Clock.now + .milliseconds(200)
            _ = shared.alarm.set(first, looksUntil: Instant(nanoseconds: 0))
            let thread = try Thread.start(name: "sleeper") { shared.alarm.sleep(on: shared.inbox) }
            seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            // The other thread is somewhere on its way to sleep.
            let moment = Clock.now + .microseconds(Int64(seed >> 57))
            while Clock.now < moment {}
            if !shared.alarm.set(Clock.now + .milliseconds(1), looksUntil: Instant(nanoseconds: 0)) { shared.inbox.waker.wake() }
            thread.join()
            #expect(Clock.now < first)
        }
    }
}
