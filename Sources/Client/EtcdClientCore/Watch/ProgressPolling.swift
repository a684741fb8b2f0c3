import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Requests the progress of one Watch stream every second, so that its quiet watches can resume after a compaction of other keys' history. Runs on the
/// loop's thread until `stop`.
///
/// Upstream's gRPC proxy answers no progress request, and logs an error for each. Unlike a member, it has no gRPC health service. So polling begins with
/// a health check, and stops if the server lacks that service.
final class ProgressPolling: TimerHandler, GRPCClientCallHandler {
    private let loop: EventLoop
    private var poll: (() -> Void)?
    private var timer: TimerID = .none

    private static let interval: Interval = .seconds(1)

    init(on connection: GRPCClientConnection, of channel: Channel, poll: @escaping () -> Void) {
        loop = channel.loop
        self.poll = poll
        let check = GRPCClientCall(GRPCMethod.healthCheck.path, metadata: channel.metadata, self)
        check.send(Bytes())
        check.closeSend()
        if !connection.start(check) { check.end(GRPCStatus(code: GRPCCode.unavailable, message: "the connection takes no calls")) }
    }

    func stop() {
        poll = nil
        loop.cancel(timer)
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {}

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        if status.code == GRPCCode.unimplemented { stop() } else { schedule() }
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        poll?()
        schedule()
    }

    private func schedule() { if poll != nil { timer = loop.schedule(Clock.now + Self.interval, self) } }
}
