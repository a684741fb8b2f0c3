import EtcdBase
import EtcdSystem

/// A timer with one action at a time. Loop's thread.
final class LoopAlarm: TimerHandler {
    private let loop: EventLoop
    private var timer = TimerID.none
    private var action: (() -> Void)?

    init(_ loop: EventLoop) { self.loop = loop }

    /// Replaces what was set before.
    func set(_ time: Instant, _ action: @escaping () -> Void) {
        cancel()
        self.action = action
        timer = loop.schedule(max(time, Clock.now), self)
    }

    func cancel() {
        loop.cancel(timer)
        action = nil
    }

    func timerFired(_ tag: UInt64, now: Instant) { action.take()?() }
}
