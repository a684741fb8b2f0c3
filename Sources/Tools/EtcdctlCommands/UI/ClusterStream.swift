import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// A streaming call of the console at a member: a watch or a download.
///
/// Until its first message it is made again if a new token, or another member than a learner, can help. A page that does not read holds its
/// member back. Loop's thread.
final class ClusterStream: GRPCClientCallHandler {
    private let method: GRPCMethod
    private let stream: StreamHandle
    private unowned let server: HTTPServer
    private let channel: Channel
    /// The member ends the call when it has no leader.
    private let needsLeader: Bool
    private let onEnd: () -> Void
    private var call: GRPCClientCall?
    /// What the page has sent, until a member answers.
    private var requests: [Bytes] = []
    private var isHalfClosed = false
    private var hasAnswered = false
    private var isOver = false
    private var tokenNumber = 0
    private var repeats = 0

    init(_ method: GRPCMethod, _ stream: StreamHandle, _ server: HTTPServer, _ channel: Channel, needsLeader: Bool, onEnd: @escaping () -> Void) {
        self.method = method
        self.stream = stream
        self.server = server
        self.channel = channel
        self.needsLeader = needsLeader
        self.onEnd = onEnd
    }

    func start() {
        tokenNumber = channel.login.tokenNumber
        guard !channel.login.mustSignInFirst else { return replaceToken() }
        var fields: GRPCMetadata = channel.ownMetadata
        if needsLeader { fields.append("hasleader", "true") }
        let call = GRPCClientCall(method.path, metadata: fields, self)
        self.call = call
        for request in requests { call.send(request) }
        if isHalfClosed { call.closeSend() }
        channel.start(call)
    }

    func send(_ message: Bytes) {
        var message = message
        // Fragments are never asked for: a Go member takes time for them that grows with the square of the events.
        if method == .watch, var request = try? Etcdserverpb.WatchRequest(decoding: message), case .createRequest(var create) = request.requestUnion {
            create.fragment = false
            request.requestUnion = .createRequest(create)
            message = request.encoded()
        }
        if !hasAnswered { requests.append(message) }
        call?.send(message)
    }

    /// A watch stays open: at the end of its requests, etcd's `grpc-proxy` would end it.
    func closeSend() {
        guard method != .watch else { return }
        isHalfClosed = true
        call?.closeSend()
    }

    func resume() { call?.isPaused = false }

    func cancel() {
        isOver = true
        call.take()?.cancel()
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        // A watch with a bad token is refused by a message.
        if !hasAnswered, method == .watch, let response = try? Etcdserverpb.WatchResponse(decoding: message), response.canceled,
            channel.login.canMend(response.cancelReason, after: repeats)
        {
            return replaceToken()
        }
        (hasAnswered, requests) = (true, [])
        if server.send(stream, message: message) > server.limits.streamHighWater { call.isPaused = true }
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        self.call = nil
        guard !hasAnswered else { return finish(status) }
        if channel.login.canMend(status.message, after: repeats) { return replaceToken() }
        guard repeats < 10, channel.isRefusedByLearner(status, call.connection) else { return finish(status) }
        repeats += 1
        start()
    }

    private func replaceToken() {
        call.take()?.cancel()
        repeats += 1
        channel.login.replaceToken(tokenNumber, deadline: .distantFuture) { [self] failure in
            guard !isOver else { return }
            if let failure { finish(failure) } else { start() }
        }
    }

    private func finish(_ status: GRPCStatus) {
        onEnd()
        server.finish(stream, code: status.code, message: status.message)
    }
}
