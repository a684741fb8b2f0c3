import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// A streaming call that has a call of its own at a member.
///
/// A member that fails before its first message is replaced by another: all these calls only read. A client that does not read holds
/// its member back. Loop's thread.
final class ForwardedStream: GRPCClientCallHandler, TimerHandler {
    let method: GRPCMethod
    let stream: StreamHandle
    private let relay: GRPCRelay
    private let client: RelayClient
    private let deadline: Instant
    private var call: GRPCClientCall?
    private var timer = TimerID.none
    /// What the client has sent, until a member answers.
    private var requests: [Bytes] = []
    private var requestBytes = 0
    private var isHalfClosed = false
    private var hasAnswered = false
    private var backoff = Backoff(first: .milliseconds(10))
    private var retriesUntil: Instant?

    init(_ relay: GRPCRelay, _ method: GRPCMethod, _ stream: StreamHandle, of client: RelayClient, deadline: Instant) {
        self.relay = relay
        self.method = method
        self.stream = stream
        self.client = client
        self.deadline = deadline
    }

    func start() {
        let call = GRPCClientCall(client.caller.head(method), deadline: deadline, self)
        self.call = call
        for request in requests { call.send(request) }
        if isHalfClosed { call.closeSend() }
        relay.channel.start(call)
    }

    /// Bytes of requests that may wait for a member. Keep-alives are small.
    private static let waitingBytesMax = 1 << 20

    func send(_ message: Bytes) {
        // The others take one request. Members ignore what follows it.
        guard method.kind.isBidirectional else {
            guard requests.isEmpty, !hasAnswered else { return }
            return pass(message)
        }
        guard waitingBytes + message.count <= Self.waitingBytesMax else {
            relay.finish(stream, GRPCStatus(code: GRPCCode.resourceExhausted, message: "too many requests wait for a member"))
            return cancel()
        }
        pass(message)
    }

    private var waitingBytes: Int { max(requestBytes, call?.queuedBytes ?? 0) }

    private func pass(_ message: Bytes) {
        if !hasAnswered {
            requests.append(message)
            requestBytes += message.count
        }
        call?.send(message)
    }

    func closeSend() {
        isHalfClosed = true
        call?.closeSend()
    }

    func resume() { call?.isPaused = false }

    func cancel() {
        relay.channel.loop.cancel(timer)
        call?.cancel()
        call = nil
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        hasAnswered = true
        requests = []
        requestBytes = 0
        guard let queued = relay.pass(message, of: method, to: stream, host: client.host) else { return }
        if queued > relay.server.limits.streamHighWater { call.isPaused = true }
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        self.call = nil
        let now = relay.channel.loop.now
        let limit = retriesUntil ?? now + ForwardedCall.patience + relay.channel.connectAllowance
        retriesUntil = limit
        let isPassing = status.code == GRPCCode.unavailable || relay.channel.isRefusedByLearner(status, call.connection)
        guard !hasAnswered, call.connection != nil, isPassing, now < min(limit, deadline) else { return relay.finish(stream, status) }
        timer = relay.channel.loop.schedule(now + backoff.next(), self)
    }

    func timerFired(_ tag: UInt64, now: Instant) { start() }
}
