import EtcdBase
import EtcdSystem

/// Calls a function once: when it is told to, at a deadline, or when the loop has stopped. Loop's thread.
final class BoundedWait: TimerHandler {
    private let loop: EventLoop
    private var timer = TimerID.none
    private var done: (() -> Void)?

    init(_ engine: ClientEngine, until deadline: Instant, _ done: @escaping () -> Void) {
        loop = engine.loop
        self.done = done
        timer = loop.schedule(deadline, self)
    }

    /// A loop that has stopped releases its timers.
    deinit { done?() }

    func end() {
        loop.cancel(timer)
        done.take()?()
    }

    func timerFired(_ tag: UInt64, now: Instant) { end() }
}
