import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import Service

/// Makes the console's calls at a cluster: with the token of the page's login if it has one, and else as etcdctl's own user or certificate.
///
/// Unlike the proxy's relay, it lends its identity. Repeats calls and replaces tokens as every command of etcdctl does. Loop's thread.
final class ClusterCalls: GRPCService {
    unowned var server: HTTPServer!
    private let client: BlockingClient
    private let table = ServiceTable()
    private let usage: RangeUsage
    /// The user of etcdctl's own calls, if that is known.
    private let ownName: String?
    /// The last logins of pages, oldest first. The name is known if the login has passed through here.
    private var logins: [(token: String, name: String?, channel: Channel)] = []
    private var calls: [StreamHandle: UnaryCall] = [:]
    private var streams: [StreamHandle: ClusterStream] = [:]

    private static let loginsMax = 16

    private static func isOffered(_ service: GRPCMethod.Service) -> Bool {
        switch service {
        case .kv, .watch, .lease, .maintenance, .cluster, .auth, .usage: true
        case .health, .lock, .election, .sites: false
        }
    }

    init(_ client: BlockingClient, ownName: String?) {
        self.client = client
        self.ownName = ownName
        usage = RangeUsage(client.loop)
        usage.respond = { [unowned self] in respond($0, $1) }
    }

    func close() {
        for login in logins { login.channel.close() }
        client.close()
    }

    func route(_ path: RawSpan) -> GRPCRoute { table.route(path) }
    func hasService(_ name: RawSpan) -> Bool { table.hasService(name) }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        guard let method = GRPCMethod(rawValue: method), Self.isOffered(method.service) else {
            return server.fail(stream, code: GRPCCode.unimplemented, message: "the console does not make this call")
        }
        let (request, caller) = (Bytes(copying: message), caller(method == .authenticate ? nil : metadata.token))
        let isSlow = [.compact, .defragment, .hash, .hashKV].contains(method)
        var isOver = false
        let silenceMax: Interval? = isSlow || metadata.deadline != nil ? nil : client.patience
        let call = caller.channel.unary(method, request, deadline: metadata.deadline ?? .distantFuture, silenceMax: silenceMax) {
            [self] outcome in
            (isOver, calls[stream]) = (true, nil)
            switch outcome {
            case .failure(let status) where status.code == GRPCCode.unimplemented && (method == .children || method == .search):
                var configuration = caller.channel.configuration
                configuration.token = caller.channel.login.token
                return usage.begin(stream, RangeUsage.Job(method, request, configuration, userName: caller.name, timeout: client.timeout))
            case .success(let answer) where method == .authenticate:
                let name = try? Etcdserverpb.AuthenticateRequest(decoding: request).name
                if let token = try? Etcdserverpb.AuthenticateResponse(decoding: answer).token { _ = self.caller(token, name: name) }
            case .success, .failure: break
            }
            respond(stream, outcome)
        }
        if !isOver { calls[stream] = call }
    }

    private func respond(_ stream: StreamHandle, _ outcome: Result<Bytes, GRPCStatus>) {
        switch outcome {
        case .success(let answer): server.respond(stream, message: answer)
        case .failure(let status): server.fail(stream, code: status.code, message: status.message)
        }
    }

    /// The channel of a page has no password, so that the page learns when its token has expired.
    private func caller(_ token: String?, name: String? = nil) -> (channel: Channel, name: String?) {
        guard let token else { return (client.channel, ownName) }
        if let known = logins.first(where: { $0.token == token }) { return (known.channel, known.name) }
        if logins.count == Self.loginsMax { logins.removeFirst().channel.close() }
        let channel = Channel(client.loop, client.configuration.withoutUser(token: token))
        logins.append((token, name, channel))
        return (channel, name)
    }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        guard let method = GRPCMethod(rawValue: method) else { return }
        let call = ClusterStream(method, stream, server, caller(metadata.token).channel, needsLeader: metadata.hasLeader) { [unowned self] in
            streams[stream] = nil
        }
        streams[stream] = call
        call.start()
    }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) { streams[stream]?.send(Bytes(copying: message)) }
    func streamHalfClosed(_ stream: StreamHandle) { streams[stream]?.closeSend() }
    func streamWritable(_ stream: StreamHandle) { streams[stream]?.resume() }

    func streamClosed(_ stream: StreamHandle) {
        calls.removeValue(forKey: stream)?.cancel()
        streams.removeValue(forKey: stream)?.cancel()
        usage.cancel(stream)
    }
}
