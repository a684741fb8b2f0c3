import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Service

/// Prints the text of `--ready-notice` once, when the cluster accepts writes. Only who starts the proxy knows how people reach it. While an
/// alarm rejects writes, it prints a notice of the alarm instead. Loop's thread.
package final class ReadyNotice: TimerHandler {
    private let text: String
    private let loop: EventLoop
    private let client: PooledHTTPClient
    private let servingMembers: () -> [TransportURL]?
    private var wasServing: Bool = false
    private var reportedAlarm: String?

    /// Nil without a text. `servingMembers` returns the URLs of the members that take calls, or nil if there is no such member.
    package init?(_ text: String, on loop: EventLoop, dialer: Dialer, servingMembers: @escaping () -> [TransportURL]?) {
        guard !text.isEmpty else { return nil }
        self.text = text
        self.loop = loop
        self.servingMembers = servingMembers
        client = PooledHTTPClient(loop, dialer: dialer)
        timerFired(0, now: Clock.now)
    }

    /// It takes two looks, so that the log lines of the start come before the notice.
    package func timerFired(_ tag: UInt64, now: Instant) {
        let urls: [TransportURL]? = servingMembers()
        if wasServing, let urls { return askForAlarm(urls) }
        wasServing = urls != nil
        _ = loop.schedule(now + .milliseconds(500), self)
    }

    /// A member that serves only gRPC does not answer. The notice is printed in that case too.
    private func askForAlarm(_ urls: [TransportURL]) {
        guard !urls.isEmpty else { return report(alarm: nil) }
        var request: HTTP1ClientRequest = HTTP1ClientRequest("GET", "/health?serializable=true")
        request.deadline = .seconds(2)
        client.send(request, to: urls) { [weak self] outcome in
            let body: String = (try? outcome.get())?.body.string ?? ""
            self?.report(alarm: HealthAnswer(body).alarm)
        }
    }

    private func report(alarm: String?) {
        guard let alarm else { return StandardStreams.outputLine(text) }
        if alarm != reportedAlarm {
            let etcdctl: String = ComposeEnvironment()?.command.map { "\($0) exec etcd0 etcdctl" } ?? "etcdctl"
            StandardStreams.outputLine("etcd rejects writes, because the alarm \(alarm) is active.\n  For the cause and the fix: \(etcdctl) doctor")
        }
        reportedAlarm = alarm
        _ = loop.schedule(Clock.now + .seconds(2), self)
    }
}
