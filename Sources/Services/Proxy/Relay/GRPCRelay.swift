import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Service

/// Passes gRPC calls on to the members, as encoded messages, each with its caller's login and deadline.
///
/// Decides which calls share one at a member: equal reads do (`GRPCRelay+Reads`), and so do keep-alives and watches. Everything else has
/// a `ForwardedCall` or a `ForwardedStream` of its own. `Channel` chooses the member, and members decide about all that is in the
/// messages. Loop's thread.
final class GRPCRelay: GRPCService, TimerHandler {
    /// What a client's open call is on this side.
    enum OpenCall {
        case forwarded(ForwardedCall)
        case stream(ForwardedStream)
        case renewals(RenewalStream)
        case watch
        /// Number in `reads`.
        case read(Int)
    }

    let channel: Channel
    let settings: RelaySettings
    let metrics: RelayMetrics
    private let watchMetrics: WatchMetrics
    private let logger: Logger
    let namespace: Namespace?
    /// Set once, right after `init`: the server needs its services.
    var server: HTTPServer! {
        didSet {
            watches = makeWatches()
            let moveWatches = channel.onLeftOut
            channel.onLeftOut = { [unowned self] in
                moveWatches?()
                leaveMembers()
            }
        }
    }
    private var watches: WatchRelay!
    private let table = ServiceTable()
    var clients = ClientTable()
    var open = StreamTable<OpenCall>()

    /// By the numbers of their callers.
    private var renewalStreams: [UInt64: RenewalStream] = [:]

    /// Nil without `--auth-token`.
    private let users: CertificateUsers?

    /// Nil without `--resolver-prefix`.
    private let registration: ProxyRegistration?

    /// Nil in `grpc` mode.
    var tokenRefresh: TokenRefresh?
    /// Nil: the members take turns.
    var affinity: MemberAffinity?

    private var lastCallID = TrackedCall.ID(proxy: Entropy.number(), number: 0)

    // Of the reads.
    var reads = SharedReads()
    var cache = ReadCache(bytesMax: MemoryLimit.ofProcess.bound(ReadCache.ampleBytes, part: 16))
    /// The newest revision that any client has seen.
    var newestRevision: Int64 = 0
    var isTimerSet = false

    init(channel: Channel, settings: RelaySettings, metrics: ProxyMetrics, logger: Logger) throws(StartError) {
        self.channel = channel
        users = if let tokens = settings.clientTokens { try CertificateUsers(tokens, channel, logger) } else { nil }
        self.settings = settings
        self.logger = logger
        self.metrics = RelayMetrics(metrics.registry)
        watchMetrics = WatchMetrics(metrics.registry)
        namespace = settings.namespace.isEmpty ? nil : Namespace(settings.namespace)
        registration = settings.resolverPrefix.isEmpty ? nil : ProxyRegistration(channel, settings, namespace, logger)
    }

    /// Begins what the relay does by itself.
    func start() {
        registration?.start()
        users?.learnRevision()
    }
    func stop() { registration?.stop() }

    /// The proxy is about to stop: it is no longer registered when `done` is called.
    func withdraw(_ done: @escaping () -> Void) { if let registration { registration.withdraw(done) } else { done() } }

    /// The proxy stops: streams that would never end are ended.
    func drain() {
        watches.drain()
        for renewals in renewalStreams.values { renewals.drain() }
    }

    private func makeWatches() -> WatchRelay {
        let translate = namespace.map { namespace in { (message: Bytes) in try? namespace.translated(message.span, as: .watchResponse, .response) } }
        return WatchRelay(channel, server, SharedWatchLimits(.ofProcess), metrics: watchMetrics, logger: logger, translate: translate) {
            [unowned self] stream, revision in
            note(revision, seenBy: ClientTable.host(of: stream, server))
        }
    }

    /// Calls do not wait for a member that is left out.
    private func leaveMembers() {
        for call in open.values {
            switch call {
            case .forwarded(let call): call.leaveIfLeftOut()
            case .read(let read): reads[read]?.call?.leaveIfLeftOut()
            case .stream, .renewals, .watch: break
            }
        }
        for renewals in renewalStreams.values { renewals.leaveIfLeftOut() }
    }

    func nextCallID() -> TrackedCall.ID {
        lastCallID.number += 1
        return lastCallID
    }

    // MARK: Calls

    func route(_ path: RawSpan) -> GRPCRoute { table.route(path) }
    func hasService(_ name: RawSpan) -> Bool { table.hasService(name) }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        guard let method = GRPCMethod(rawValue: method) else { return }
        if case .memberList = method, !settings.advertisedAddress.isEmpty { return listProxies(stream) }
        guard let request = admitted(message, to: stream, method) else { return }
        let client = client(of: stream, metadata)
        let deadline = metadata.deadline ?? .distantFuture
        if settings.sharesWork, case .range = method { return read(stream, method, request, client, deadline: deadline) }
        if method.waitsForOtherClients { server.setAside(stream) }
        let call = ForwardedCall(self, method, request, of: client.caller, deadline: deadline, for: .client(stream, host: client.host))
        guard namespace != nil, case .leaseRevoke = method else { return start(call, for: stream) }
        guard let question = RevocationCheck.question(for: request) else {
            return server.fail(stream, code: GRPCCode.internal, message: Self.unreadableText)
        }
        start(ForwardedCall(self, .leaseTimeToLive, question, of: client.caller, deadline: deadline, for: .revocation(call, stream)), for: stream)
    }

    private func start(_ call: ForwardedCall, for stream: StreamHandle) {
        open[stream] = .forwarded(call)
        call.start()
    }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        guard let method = GRPCMethod(rawValue: method) else { return }
        let client = client(of: stream, metadata)
        if case .watch = method {
            open[stream] = .watch
            return watches.opened(stream, client.caller.metadata)
        }
        if settings.sharesWork, case .leaseKeepAlive = method {
            let renewals = renewalStreams[client.caller.number] ?? RenewalStream(self, method, client.caller)
            renewalStreams[client.caller.number] = renewals
            open[stream] = .renewals(renewals)
            return renewals.opened(stream)
        }
        let call = ForwardedStream(self, method, stream, of: client, deadline: metadata.deadline ?? .distantFuture)
        open[stream] = .stream(call)
        call.start()
    }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) {
        switch open[stream] {
        case .stream(let call):
            if let request = admitted(message, to: stream, call.method) { return call.send(request) }
            open[stream] = nil
            call.cancel()
        case .renewals(let renewals): renewals.message(stream, message)
        case .watch: watch(stream, message)
        case .forwarded, .read, nil: break
        }
    }

    func streamHalfClosed(_ stream: StreamHandle) {
        switch open[stream] {
        case .stream(let call): call.closeSend()
        case .renewals(let renewals): renewals.halfClosed(stream)
        case .forwarded, .read, .watch, nil: break
        }
    }

    func streamClosed(_ stream: StreamHandle) {
        let call = open[stream]
        open[stream] = nil
        switch call {
        case .forwarded(let call): call.cancel()
        case .stream(let call): call.cancel()
        case .renewals(let renewals): renewals.closed(stream)
        case .watch: watches.closed(stream)
        case .read(let read): leave(read, stream)
        case nil: break
        }
    }

    func streamWritable(_ stream: StreamHandle) {
        switch open[stream] {
        case .forwarded(let call): call.resume()
        case .stream(let call): call.resume()
        case .read(let read): reads[read]?.call?.resume()
        case .watch: watches.writable(stream)
        case .renewals, nil: break
        }
    }

    private func client(of stream: StreamHandle, _ metadata: borrowing CallMetadata) -> RelayClient {
        if let users, metadata.tokenBytes.isEmpty {
            let name = server.userName(stream)
            if !name.isEmpty { return clients.client(named: name, users, of: stream, metadata, server, now: channel.loop.now) }
        }
        let client: RelayClient = clients.client(of: stream, metadata, server)
        tokenRefresh?.noteUse(by: client.caller)
        return client
    }

    static let readOnlyText = "this proxy lets only reads pass"
    static let unreadableText = "grpc: error unmarshalling request"

    /// The message as members get it. Nil: the call has been refused.
    private func admitted(_ message: RawSpan, to stream: StreamHandle, _ method: GRPCMethod) -> Bytes? {
        if settings.isReadOnly, !method.isRead(message) {
            let name = method.path.dropFirst()
            server.fail(stream, code: GRPCCode.permissionDenied, message: "\(Self.readOnlyText), and \(name) is none here")
            return nil
        }
        if namespace != nil, !Namespace.allows(method, message) {
            let text: String = "\(Namespace.refusalText), to which \(method.path.dropFirst()) cannot be limited: send it to a member"
            server.fail(stream, code: GRPCCode.permissionDenied, message: text)
            return nil
        }
        if method.isTrackable, TrackedCall.purpose(of: message) != nil {
            server.fail(stream, code: GRPCCode.internal, message: "\(Self.unreadableText): \(WireError.badTag(at: 0))")
            return nil
        }
        // A proxy in front of this one gets the ordinary status, and so tracks no calls: this one does.
        if case .status = method, TrackedCall.isStatusRequest(message) { return Bytes() }
        guard let namespace, let kind = method.keys.request else { return Bytes(copying: message) }
        do throws(WireError) { return try namespace.translated(message, as: kind, .request) } catch {
            server.fail(stream, code: GRPCCode.internal, message: "\(Self.unreadableText): \(error)")
            return nil
        }
    }

    private func watch(_ stream: StreamHandle, _ message: RawSpan) {
        guard let namespace else { return watches.message(stream, message) }
        // What cannot be read is refused there.
        guard let request = try? namespace.translated(message, as: .watchRequest, .request) else { return watches.message(stream, message) }
        watches.message(stream, request.span)
    }

    /// The last client of a shared stream has left.
    func renewalStreamIsIdle(_ caller: CallerIdentity) { renewalStreams[caller.number] = nil }

    /// As in etcd, a client that asks for the members learns where the proxies are: those that are registered, or else this one.
    private func listProxies(_ stream: StreamHandle) {
        var members = registration?.members ?? []
        if members.isEmpty { members = [ProxyRecord(address: ownAddress(for: stream), host: machineName()).member] }
        server.respond(stream, message: Etcdserverpb.MemberListResponse.with { $0.members = members }.encoded())
    }

    /// The address that the client has used is also right behind a port mapping. JSON clients need it as a URL.
    private func ownAddress(for stream: StreamHandle) -> String {
        guard let listener = settings.unadvertisedListener else { return settings.advertisedAddress }
        let authority: String = server.field(":authority", of: stream) ?? server.field("host", of: stream) ?? ""
        // Some Go clients send a description of their endpoints instead.
        let isAddress: Bool = authority.allSatisfy { $0.isLetter || $0.isNumber || ".-_:[]".contains($0) } && HostAndPort(authority[...]) != nil
        let address: String = isAddress ? authority : settings.advertisedAddress
        return server.isTranslated(stream) ? "\(listener.scheme.rawValue)://\(address)" : address
    }

    // MARK: Answers

    func answered(_ call: ForwardedCall, _ message: Bytes, trailers: GRPCMetadata) {
        let revision = ResponseRevision.read(message.span)
        guard let answer = translated(message, call.method) else {
            return failed(call, GRPCStatus(code: GRPCCode.internal, message: "the member's answer cannot be read"))
        }
        switch call.reader {
        case .shared(let read): readAnswered(read, answer, revision: revision)
        case .revocation(let waiting, let stream):
            if let refusal = namespace.flatMap({ RevocationCheck.refusal(of: message, in: $0) }) { return finish(stream, refusal) }
            start(waiting, for: stream)
        case .client(let stream, let host):
            open[stream] = nil
            note(revision, seenBy: host)
            if call.method.changesPermissions { cache.removeAll() }
            if !trailers.isEmpty { server.setTrailers(stream, trailers) }
            server.respond(stream, message: answer)
        }
    }

    func failed(_ call: ForwardedCall, _ status: GRPCStatus) {
        if call.method.changesPermissions, status.mayHaveRun { cache.removeAll() }
        switch call.reader {
        case .shared(let read): readFailed(read, status)
        // The user may be allowed to write the keys without reading them. The members then check the revocation by the user's permissions.
        case .revocation(let waiting, let stream) where status.message == GRPCError.permissionDenied.text: start(waiting, for: stream)
        case .client(let stream, _), .revocation(_, let stream): finish(stream, status)
        }
    }

    /// Ends a client's call as the member has ended it.
    func finish(_ stream: StreamHandle, _ status: GRPCStatus) {
        if status.message == GRPCError.authOldRevision.text { users?.learnRevision() }
        open[stream] = nil
        if !status.trailers.isEmpty { server.setTrailers(stream, status.trailers) }
        server.finish(stream, code: status.code, message: status.message)
    }

    /// Passes on one message of a streaming call. Returns the bytes that wait for the client; nil: the call is over.
    func pass(_ message: Bytes, of method: GRPCMethod, to stream: StreamHandle, host: Int) -> Int? {
        guard let answer = translated(message, method) else {
            streamClosed(stream)
            server.fail(stream, code: GRPCCode.internal, message: "the member's answer cannot be read")
            return nil
        }
        note(ResponseRevision.read(message.span, isInParts: method.keys.response == .rangeStreamResponse), seenBy: host)
        return server.send(stream, message: answer)
    }

    /// The message as clients get it; nil when it cannot be read.
    private func translated(_ message: Bytes, _ method: GRPCMethod) -> Bytes? {
        guard let namespace, let kind = method.keys.response else { return message }
        return try? namespace.translated(message.span, as: kind, .response)
    }

    /// A client gets an answer or an event of this revision.
    func note(_ revision: Int64, seenBy host: Int) {
        if revision > newestRevision { newestRevision = revision }
        clients.note(revision, seenBy: host)
    }
}
