import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// Notices when the key of a lock or of a leader is deleted, by a client or with its lease: the next in the queue goes on at that moment.
/// Leaves a cluster that does not answer to the lease's keeper. Loop's thread.
final class HeldKey: WatchReceiver, TimerHandler {
    let key: [UInt8]
    private(set) var isGone = false
    private let client: BlockingClient
    private var question: UnaryCall?
    private var watcher: WatchCall.Watcher?
    private var timer = TimerID.none

    init(_ key: [UInt8], _ client: BlockingClient) {
        self.key = key
        self.client = client
        look()
    }

    func cancel() {
        question?.cancel()
        if let watcher { client.watchStream.cancel(watcher) }
        client.loop.cancel(timer)
    }

    /// Reads the key, and watches it from there on.
    private func look() {
        let request = Etcdserverpb.RangeRequest.with { $0.key = key }
        question = client.channel.unary(.range, request.encoded(), deadline: .distantFuture) { [weak self] outcome in
            guard let self else { return }
            guard let bytes = try? outcome.get(), let response = try? Etcdserverpb.RangeResponse(decoding: bytes) else { return lookLater() }
            guard !response.kvs.isEmpty else { return isGone = true }
            var options = WatchOptions()
            options.revision = saturatingSum(response.header?.revision ?? 0, 1)
            watcher = client.watchStream.watch(options.request(.key(key)), self)
        }
    }

    private func lookLater() { timer = client.loop.schedule(Clock.now + Interval.milliseconds(500).jittered, self) }

    func timerFired(_ tag: UInt64, now: Instant) { look() }

    func received(_ response: Etcdserverpb.WatchResponse) {
        if response.events.contains(where: { $0.type == .delete }) { isGone = true }
        if response.canceled { lookLater() }
    }

    func failed(_ error: ClientError) { lookLater() }
}
