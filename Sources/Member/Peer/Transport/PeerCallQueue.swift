import EtcdBase
import EtcdHTTP
import EtcdSystem
import Replica

/// The questions of one kind to one member. Only a few are under way at a time, so a burst of lease renewals shares lasting connections, and
/// delays no other kind. The replica limits how many it asks. Loop's thread.
final class PeerCallQueue {
    private unowned let transport: PeerTransport
    private var waiting: Queue<(call: PeerCall, deadline: Instant)> = Queue()
    private var running: Int = 0

    init(_ transport: PeerTransport) { self.transport = transport }

    /// The transport's delegate gets the answer.
    func add(_ call: PeerCall) {
        waiting.append((call, transport.loop.now + transport.limits.callTimeout))
        sendNext()
    }

    private func sendNext() {
        let share = max(1, transport.limits.callConnectionsMax / max(1, transport.peers.count))
        while running < share, let (call, deadline) = waiting.popFirst() {
            guard transport.loop.now < deadline else {
                transport.delegate.answered(call.id, .unreachable("member \(call.to.hex) has not answered earlier requests in time"))
                continue
            }
            running += 1
            transport.perform(call) { self.ended(call, $0) }
        }
    }

    private func ended(_ call: PeerCall, _ result: Result<PeerAnswer, HTTP1ClientFailure>) {
        running -= 1
        switch result {
        case .success(let answer): transport.delegate.answered(call.id, answer)
        case .failure(let failure):
            transport.delegate.answered(call.id, .unreachable(failure.reason))
            // Otherwise each of the others would dial, only to find the same.
            while failure.kind == .connect, let (other, _) = waiting.popFirst() {
                transport.delegate.answered(other.id, .unreachable(failure.reason))
            }
        }
        sendNext()
    }
}
