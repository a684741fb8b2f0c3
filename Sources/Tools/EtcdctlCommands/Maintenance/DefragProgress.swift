import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// Says on standard error that a member's defragmentation goes on: after a second, and then every five. Members do not tell how far they are, so
/// it shows the time, and how much there is to copy. Loop's thread.
final class DefragProgress: TimerHandler {
    private let endpoint: Endpoint
    private let client: BlockingClient
    private let begun = Clock.now
    private var timer = TimerID.none
    private var question: UnaryCall?
    private var sizes = ""

    init(_ endpoint: Endpoint, _ client: BlockingClient) {
        self.endpoint = endpoint
        self.client = client
        timer = client.loop.schedule(begun + .seconds(1), self)
    }

    func cancel() {
        client.loop.cancel(timer)
        question?.cancel()
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        let channel = client.channel(to: endpoint)
        guard channel.hasMember else { return timer = client.loop.schedule(now + .seconds(1), self) }
        Terminal.error("Defragmenting etcd member[\(endpoint)]: \((now - begun).milliseconds / 1000)s so far\(sizes)\n")
        timer = client.loop.schedule(now + .seconds(5), self)
        // A Go member answers only when it is done.
        guard question == nil else { return }
        question = channel.unary(.status, Etcdserverpb.StatusRequest().encoded(), deadline: .distantFuture) { [weak self] outcome in
            guard let bytes = try? outcome.get(), let status = try? Etcdserverpb.StatusResponse(decoding: bytes) else { return }
            self?.sizes = ", \(GoText.size(UInt64(clamping: status.dbSizeInUse))) of \(GoText.size(UInt64(clamping: status.dbSize))) are in use"
        }
    }
}
