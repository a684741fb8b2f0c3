import EtcdBase
import EtcdPlatform

/// Keeps the revision of quiet watches up to date, so that they can be resumed after a compaction of other keys' history. Their receivers hear
/// nothing of it. It runs as long as the stream of watches lives. Loop's thread.
final class ProgressPolling: TimerHandler {
    private weak var watches: WatchCall?
    private let loop: EventLoop

    private static let interval: Interval = .seconds(1)

    init(_ watches: WatchCall, on loop: EventLoop) {
        self.watches = watches
        self.loop = loop
        _ = loop.schedule(Clock.now + Self.interval, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard let watches else { return }
        watches.askStreamsForProgress()
        _ = loop.schedule(now + Self.interval, self)
    }
}
