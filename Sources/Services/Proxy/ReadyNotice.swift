import CommandLine
import EtcdBase
import EtcdPlatform

/// Prints the text of `--ready-notice` once, when a member takes calls. Only who starts the proxy knows how people reach it. Loop's thread.
final class ReadyNotice: TimerHandler {
    private let text: String
    private let loop: EventLoop
    private let isReady: () -> Bool
    private var wasReady: Bool = false

    /// Nil without a text.
    init?(_ text: String, on loop: EventLoop, when isReady: @escaping () -> Bool) {
        guard !text.isEmpty else { return nil }
        self.text = text
        self.loop = loop
        self.isReady = isReady
        timerFired(0, now: Clock.now)
    }

    /// It takes two looks, so that the log lines of the start come before the notice.
    func timerFired(_ tag: UInt64, now: Instant) {
        if wasReady, isReady() { return StandardStreams.outputLine(text) }
        wasReady = isReady()
        _ = loop.schedule(now + .milliseconds(500), self)
    }
}
