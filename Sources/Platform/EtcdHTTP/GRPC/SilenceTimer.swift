import EtcdBase
import EtcdSystem

/// A timeout that counts from the last progress instead of from the start. Its owner decides what progress is, and what follows from silence.
///
/// It looks several times within its limit, because the kernel's counters show progress only between two looks. Loop's thread.
package final class SilenceTimer: TimerHandler {
    /// The last progress, if there was any, and the time that a slow link adds to the limit.
    package typealias Observation = (progressAt: Instant?, allowance: Interval)

    private let loop: EventLoop
    private let limit: Interval
    private var progressAt: Instant = Clock.now
    private var owner: (observe: () -> Observation, expire: () -> Void)?
    private var timer: TimerID = .none

    /// Starts immediately. Both closures are kept until `expire` has been called or the timer is cancelled.
    package init(_ limit: Interval, on loop: EventLoop, observe: @escaping () -> Observation, expire: @escaping () -> Void) {
        self.loop = loop
        self.limit = limit
        owner = (observe, expire)
        timer = loop.schedule(progressAt + min(limit, pause), self)
    }

    private var pause: Interval { min(max(Interval(nanoseconds: limit.nanoseconds / 4), ConnectionProgress.promptDelay), .seconds(1)) }

    package func cancel() {
        owner = nil
        loop.cancel(timer)
    }

    package func timerFired(_ tag: UInt64, now: Instant) {
        guard let seen = owner?.observe() else { return }
        progressAt = max(progressAt, seen.progressAt ?? progressAt)
        let expiry: Instant = progressAt + limit + seen.allowance
        if now < expiry {
            timer = loop.schedule(min(expiry, now + pause), self)
        } else {
            owner.take()?.expire()
        }
    }
}
