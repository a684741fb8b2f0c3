import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Service

/// The v3 protocol of discovery: members of 3.6 read, register and watch keys of their token as if this were an etcd.
///
/// Lets through what they need, below one token at a time, and nothing else: nobody can list tokens, or keep other data here. Loop's
/// thread.
final class RegistryCalls: GRPCService {
    private let table = ServiceTable([.range, .put, .watch, .authenticate])
    private let registry: Registry
    private let metrics: ServiceMetrics
    private let limit: WriteLimit
    unowned var server: HTTPServer!
    private var watches: [StreamHandle: WatchRelay] = [:]
    /// Each costs the store a stream.
    private static let watchesMax = 20_000

    init(_ registry: Registry, metrics: ServiceMetrics, limit: WriteLimit) {
        self.registry = registry
        self.metrics = metrics
        self.limit = limit
    }

    func route(_ path: RawSpan) -> GRPCRoute { table.route(path) }
    func hasService(_ name: RawSpan) -> Bool { table.hasService(name) }

    // MARK: Keys

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        do throws(GRPCStatus) {
            if method == GRPCMethod.range.rawValue { return try range(stream, try Self.decode(message)) }
            if method == GRPCMethod.put.rawValue { return try put(stream, try Self.decode(message)) }
            // The table has only one other unary method, the login.
            throw GRPCStatus(code: GRPCCode.failedPrecondition, message: GRPCError.authNotEnabled.text)
        } catch {
            server.fail(stream, code: error.code, message: error.message)
        }
    }

    private func range(_ stream: StreamHandle, _ request: Etcdserverpb.RangeRequest) throws(GRPCStatus) {
        try Self.check(request.key, request.rangeEnd)
        // Not the client's bytes, which the store could read in another way.
        registry.channel.unary(.range, request.encoded(), deadline: .distantFuture, silenceMax: .seconds(5)) { [self] in answer(stream, $0) }
    }

    private func put(_ stream: StreamHandle, _ request: Etcdserverpb.PutRequest) throws(GRPCStatus) {
        guard case .founder(let token, let id)? = Self.founder(request.key) else {
            throw Self.refusal("a member registers under \(Registry.root)<token>/members/<member id>; other keys cannot be written here")
        }
        guard limit.registrations.admit(server.clientAddress(stream).string, now: server.loop.now) else {
            throw GRPCStatus(code: GRPCCode.resourceExhausted, message: WriteLimit.refusal)
        }
        registry.register(token, id, request.value, mustBeNew: false) { [self] outcome in
            switch outcome {
            case .success(let founder):
                metrics.registrations.add()
                let response = Etcdserverpb.PutResponse.with { $0.header = .with { $0.revision = founder.modified } }
                server.respond(stream, message: response.encoded())
            case .failure(let failure):
                let status = failure.status
                server.fail(stream, code: status.code, message: status.message)
            }
        }
    }

    private func answer(_ stream: StreamHandle, _ outcome: Result<Bytes, GRPCStatus>) {
        switch outcome {
        case .success(let message): server.respond(stream, message: message)
        case .failure(let status): server.fail(stream, code: status.code, message: status.message)
        }
    }

    private static func founder(_ key: [UInt8]) -> TokenPath? {
        let parts = String(decoding: key, as: UTF8.self).split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 6, parts[..<3] == ["", "_etcd", "registry"], parts[4] == "members" else { return nil }
        guard TokenPath.isName(parts[3]), TokenPath.isName(parts[5]) else { return nil }
        return .founder(parts[3], id: parts[5])
    }

    /// Every key from `key` up to `end` must belong to one token.
    static func check(_ key: [UInt8], _ end: [UInt8]) throws(GRPCStatus) {
        let root = Array(Registry.root.utf8)
        let token = key.dropFirst(root.count).prefix { $0 != UInt8(ascii: "/") }
        let prefix = root + token + [UInt8(ascii: "/")]
        guard key.starts(with: prefix), TokenPath.isName(String(decoding: token, as: UTF8.self)) else {
            throw refusal("this is a discovery service: it shows keys of one token, \(Registry.root)<token>/…, and has no others")
        }
        guard end.isEmpty || end.starts(with: prefix) else { throw refusal("the range goes beyond the keys of its token") }
    }

    static func refusal(_ text: String) -> GRPCStatus { GRPCStatus(code: GRPCCode.permissionDenied, message: text) }

    static func decode<Message: WireMessage>(_ message: RawSpan) throws(GRPCStatus) -> Message {
        do throws(WireError) { return try Message(decoding: message) } catch {
            throw GRPCStatus(code: GRPCCode.invalidArgument, message: "malformed request: \(error)")
        }
    }

    // MARK: Watches

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        guard watches.count < Self.watchesMax else {
            return server.finish(stream, code: GRPCCode.resourceExhausted, message: "too many clients wait; try again later")
        }
        watches[stream] = WatchRelay(registry.channel, stream, server) { [self] in watches[stream] = nil }
    }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) {
        guard let relay = watches[stream] else { return }
        do throws(GRPCStatus) { try relay.send(message) } catch {
            watches[stream] = nil
            relay.cancel()
            server.finish(stream, code: error.code, message: error.message)
        }
    }

    func streamHalfClosed(_ stream: StreamHandle) { watches[stream]?.closeSend() }
    func streamClosed(_ stream: StreamHandle) { watches.removeValue(forKey: stream)?.cancel() }
    func streamWritable(_ stream: StreamHandle) { watches[stream]?.goOn() }
}

/// A client's stream of watches, passed on to the store.
private final class WatchRelay: GRPCClientCallHandler {
    private let stream: StreamHandle
    private unowned let server: HTTPServer
    private let ended: () -> Void
    private var call: GRPCClientCall?
    private var created = 0
    private static let watchesMax = 16

    init(_ channel: Channel, _ stream: StreamHandle, _ server: HTTPServer, _ ended: @escaping () -> Void) {
        self.stream = stream
        self.server = server
        self.ended = ended
        let call = GRPCClientCall(GRPCMethod.watch.path, metadata: channel.ownMetadata, self)
        self.call = call
        channel.start(call)
    }

    /// The store gets what was understood and checked here, not the client's bytes: it could read those in another way.
    func send(_ message: RawSpan) throws(GRPCStatus) {
        let request: Etcdserverpb.WatchRequest = try RegistryCalls.decode(message)
        switch request.requestUnion {
        case .createRequest(let creation)?:
            try RegistryCalls.check(creation.key, creation.rangeEnd)
            created += 1
            guard created <= Self.watchesMax else { throw RegistryCalls.refusal("more than \(Self.watchesMax) watches on one stream") }
        case .cancelRequest?: break
        // Members do not ask for progress, and answers to it could be had without end.
        case .progressRequest?, nil: return
        }
        call?.send(request.encoded())
    }

    func closeSend() { call?.closeSend() }
    func cancel() { call?.cancel() }

    /// A client that does not read gets no more.
    func received(_ message: Bytes, on call: GRPCClientCall) {
        if server.send(stream, message: message) > server.limits.streamHighWater { call.isPaused = true }
    }

    func goOn() { call?.isPaused = false }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        server.finish(stream, code: status.code, message: status.message)
        ended()
    }
}

extension Registry.Failure {
    /// For clients of the v3 protocol.
    var status: GRPCStatus {
        switch self {
        case .noSuchToken: GRPCStatus(code: GRPCCode.notFound, message: "there is no such token, or it has ended; make a new one at /new?size=3")
        case .notRegistered: GRPCStatus(code: GRPCCode.notFound, message: "no such member has registered")
        case .registered(let founder, _): GRPCStatus(code: GRPCCode.alreadyExists, message: "member \(founder.id) has registered already")
        case .full(let reason): GRPCStatus(code: GRPCCode.resourceExhausted, message: reason)
        case .store(let status): status
        }
    }
}
