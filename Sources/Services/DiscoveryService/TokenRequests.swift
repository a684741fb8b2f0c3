import APIV2
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import StoreV2

/// The service's plain HTTP requests: new tokens, the v2 protocol by which members register, and pages for browsers.
///
/// Members of 2.0 to 3.5 use it like the keys API of etcd, with a token in place of a directory. Loop's thread.
final class TokenRequests: HTTPService, TimerHandler {
    private let registry: Registry
    private let watches: WatchCall
    private let metrics: ServiceMetrics
    private let logger: Logger
    private let limit: WriteLimit
    /// What new tokens begin with. Nil: as the client has called this service.
    private let ownURL: String?
    private let isTLS: Bool
    unowned var server: HTTPServer!

    /// Clients that wait for the next registration.
    private var waiting: [StreamHandle: Waiter] = [:]
    private var isSweeping = false

    init(_ registry: Registry, _ settings: ServiceSettings, metrics: ServiceMetrics, limit: WriteLimit, logger: Logger) {
        self.registry = registry
        self.metrics = metrics
        self.logger = logger
        watches = WatchCall(registry.channel)
        self.limit = limit
        ownURL = settings.advertiseURL
        isTLS = settings.listenURLs.contains(where: \.isTLS)
    }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        let path: RequestPath
        do throws(RequestPath.Refusal) { path = try RequestPath(request.target) } catch { return respond(stream, error.answer) }
        switch path.text {
        case "/": answer(stream, request, ["GET", "HEAD"]) { respond(stream, .page(Pages.start)) }
        case "/new": answer(stream, request, ["GET", "POST", "PUT"]) { create(stream, request) }
        case "/health", "/livez": answer(stream, request, ["GET", "HEAD"]) { tellHealth(stream) }
        case "/metrics":
            answer(stream, request, ["GET", "HEAD"]) {
                let type = [("Content-Type", MetricsRegistry.contentType)]
                respond(stream, PlainAnswer(status: 200, headers: type, body: Bytes(metrics.registry.exposition())))
            }
        default:
            guard let place = TokenPath(path.text) else { return respond(stream, .text(404, "404 page not found\n")) }
            serve(stream, request, place)
        }
    }

    func requestClosed(_ stream: StreamHandle) { waiting.removeValue(forKey: stream)?.cancel() }
    func responseWritable(_ stream: StreamHandle) {}

    private func answer(_ stream: StreamHandle, _ request: HTTPRequest, _ methods: [String], _ body: () -> Void) {
        guard methods.contains(request.method) else { return refuseMethod(stream, methods) }
        body()
    }

    private func refuseMethod(_ stream: StreamHandle, _ methods: [String]) {
        var answer = PlainAnswer.text(405, "Method Not Allowed\n")
        answer.headers.append(("Allow", methods.joined(separator: ", ")))
        respond(stream, answer)
    }

    private func respond(_ stream: StreamHandle, _ answer: PlainAnswer) {
        server.respond(stream, status: answer.status, headers: answer.headers, body: answer.body)
    }

    private func tellHealth(_ stream: StreamHandle) {
        registry.check { [self] outcome in
            var isHealthy = false
            if case .success = outcome { isHealthy = true }
            let type = [("Content-Type", "application/json")]
            respond(stream, PlainAnswer(status: isHealthy ? 200 : 503, headers: type, body: Bytes("{\"health\":\"\(isHealthy)\"}\n")))
        }
    }

    // MARK: New tokens

    private func create(_ stream: StreamHandle, _ request: HTTPRequest) {
        let text: String
        do throws(V2Error) { text = try Parameters(request).text("size") ?? "3" } catch { return respond(stream, error.answer) }
        guard let size = Int(text), Registry.sizes.contains(size) else {
            let sizes = "\(Registry.sizes.lowerBound) to \(Registry.sizes.upperBound)"
            return respond(stream, .text(400, "size is \"\(text)\": a cluster can start with \(sizes) members; 3 or 5 is recommended\n"))
        }
        guard let origin = origin(request) else {
            return respond(stream, .text(400, "the request's Host \"\(request.host)\" is no address\n"))
        }
        let address = server.clientAddress(stream).string
        guard limit.tokens.admit(address, now: server.loop.now) else {
            metrics.refusals.add()
            return respond(stream, .text(429, "this address has reached its token limit for this hour; use an existing token, or wait\n"))
        }
        registry.create(size: size) { [self] outcome in
            switch outcome {
            case .success(let token):
                metrics.tokens.add()
                logger.info("made a token", ["size": .int(Int64(size)), "remote-addr": .string(address)])
                guard request.wantsPage else { return respond(stream, .text(200, "\(origin)/\(token)")) }
                respond(stream, PlainAnswer(status: 303, headers: [("Location", "/\(token)")]))
            case .failure(let failure): respond(stream, failure.answer(for: "/"))
            }
        }
    }

    /// Where the client reaches this service: scheme and host.
    private func origin(_ request: HTTPRequest) -> String? {
        if let ownURL { return ownURL }
        let isHost = request.host.utf8.allSatisfy { byte in
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                || ".-_:[]".utf8.contains(byte)
        }
        return isHost && !request.host.isEmpty ? "\(isTLS ? "https" : "http")://\(request.host)" : nil
    }

    // MARK: The v2 protocol

    private func serve(_ stream: StreamHandle, _ request: HTTPRequest, _ place: TokenPath) {
        let parsed: Etcdserverpb.Request
        do throws(V2Error) { parsed = try KeysRequest(request, key: "", now: Clock.wallNanoseconds).message } catch {
            return respond(stream, error.answer)
        }
        switch (place, request.method) {
        case (.token(let token), "GET"), (.token(let token), "HEAD"):
            if parsed.wait { return wait(stream, token, nil, parsed.since) }
            read(stream, token) { [self] founders in
                guard !request.wantsPage else { return respond(stream, .page(Pages.token(token, origin(request) ?? "", founders))) }
                respond(stream, .founders(token, founders))
            }
        case (.size(let token), "GET"), (.size(let token), "HEAD"):
            read(stream, token) { [self] founders in respond(stream, .size(token, founders)) }
        case (.founder(let token, let id), "GET"), (.founder(let token, let id), "HEAD"):
            if parsed.wait { return wait(stream, token, id, parsed.since) }
            read(stream, token) { [self] founders in
                guard let founder = founders.members.first(where: { $0.id == id }) else {
                    return respond(stream, Registry.Failure.notRegistered(revision: founders.revision).answer(for: "/\(token)/\(id)"))
                }
                respond(stream, .event(.get, token, founder, revision: founders.revision))
            }
        case (.founder(let token, let id), "PUT"): register(stream, token, id, parsed)
        case (.founder(let token, let id), "DELETE"):
            guard mayRegister(stream) else { return }
            registry.remove(token, id) { [self] outcome in
                switch outcome {
                case .success(let revision):
                    logger.info(
                        "a registration was taken back", ["member": .string(id), "remote-addr": .string(server.clientAddress(stream).string)])
                    respond(
                        stream, .event(.delete, token, Registry.Founder(id: id, value: [], created: revision, modified: revision), revision: revision)
                    )
                case .failure(let failure): respond(stream, failure.answer(for: "/\(token)/\(id)"))
                }
            }
        case (.founder, _): refuseMethod(stream, ["GET", "HEAD", "PUT", "DELETE"])
        case (.token, _), (.size, _): refuseMethod(stream, ["GET", "HEAD"])
        }
    }

    private func read(_ stream: StreamHandle, _ token: String, _ done: @escaping (Registry.Founders) -> Void) {
        registry.read(token) { [self] outcome in
            switch outcome {
            case .success(let founders): done(founders)
            case .failure(let failure): respond(stream, failure.answer(for: "/\(token)"))
            }
        }
    }

    private func register(_ stream: StreamHandle, _ token: String, _ id: String, _ request: Etcdserverpb.Request) {
        guard mayRegister(stream) else { return }
        registry.register(token, id, Array(request.val.utf8), mustBeNew: request.prevExist == false) { [self] outcome in
            switch outcome {
            case .success(let founder):
                metrics.registrations.add()
                respond(stream, .event(founder.created == founder.modified ? .create : .set, token, founder, revision: founder.modified))
            case .failure(let failure): respond(stream, failure.answer(for: "/\(token)/\(id)"))
            }
        }
    }

    private func mayRegister(_ stream: StreamHandle) -> Bool {
        let isAdmitted = limit.registrations.admit(server.clientAddress(stream).string, now: server.loop.now)
        if !isAdmitted { respond(stream, .text(429, WriteLimit.refusal + "\n")) }
        return isAdmitted
    }

    // MARK: Waiting

    /// Of all clients together. Each costs the store a watch.
    private static let waitingMax = 20_000
    /// Then the client gets an empty answer and asks again. One that has gone without a sign is noticed so.
    private static let waitTime = Interval.seconds(300)
    private static let sweepTime = Interval.seconds(30)

    package func timerFired(_ tag: UInt64, now: Instant) {
        for waiter in waiting.values where waiter.began + Self.waitTime <= now { waiter.giveUp() }
        isSweeping = !waiting.isEmpty
        if isSweeping { _ = server.loop.schedule(now + Self.sweepTime, self) }
    }

    /// Answers with the first registration from the index `since` on; 0: the next one.
    private func wait(_ stream: StreamHandle, _ token: String, _ id: String?, _ since: UInt64) {
        read(stream, token) { [self] founders in
            // The client may have left meanwhile.
            guard server.isPlainRequest(stream) else { return }
            // What has been registered already is found without the store's history, which may have been compacted.
            let next = founders.members.filter { (id == nil || $0.id == id) && since > 0 && $0.modified >= since }.min { $0.modified < $1.modified }
            if let next {
                return respond(stream, .event(next.created == next.modified ? .create : .set, token, next, revision: founders.revision))
            }
            guard waiting.count < Self.waitingMax else { return respond(stream, .text(503, "too many clients wait; ask again later\n")) }
            let waiter = Waiter(watches, began: server.loop.now) { [self] founder, isNew in
                waiting[stream] = nil
                if let founder { _ = server.write(stream, body: Bytes.event(isNew ? .create : .set, token, founder)) }
                server.end(stream)
            }
            waiting[stream] = waiter
            server.begin(stream, status: 200, headers: PlainAnswer.headers(revision: founders.revision))
            waiter.start(token, id, from: max(founders.revision + 1, Int64(clamping: since)))
            if !isSweeping { timerFired(0, now: server.loop.now) }
        }
    }
}

/// Waits for one registration.
private final class Waiter: WatchReceiver {
    let began: Instant
    private let watches: WatchCall
    private var watcher: WatchCall.Watcher?
    private var prefix: [UInt8] = []
    private var done: ((Registry.Founder?, _ isNew: Bool) -> Void)?

    /// `done` gets nil when the store cannot be watched any more: the client then asks again.
    init(_ watches: WatchCall, began: Instant, _ done: @escaping (Registry.Founder?, Bool) -> Void) {
        self.watches = watches
        self.began = began
        self.done = done
    }

    func start(_ token: String, _ id: String?, from revision: Int64) {
        prefix = Array(Registry.memberKey(token, "").utf8)
        let range = id.map { RawKeyRange.key(Array(Registry.memberKey(token, $0).utf8)) } ?? .prefix(prefix)
        let request = Etcdserverpb.WatchCreateRequest.with {
            $0.key = range.key
            $0.rangeEnd = range.end
            $0.startRevision = revision
            $0.filters = [.nodelete]
        }
        watcher = watches.watch(request, self)
    }

    func giveUp() { finish(nil, isNew: false) }

    func cancel() {
        done = nil
        if let watcher { watches.cancel(watcher) }
        // The two hold each other.
        watcher = nil
    }

    func received(_ response: Etcdserverpb.WatchResponse) {
        if response.canceled { return finish(nil, isNew: false) }
        guard let row = response.events.first?.kv else { return }
        let id = String(decoding: row.key.dropFirst(prefix.count), as: UTF8.self)
        let founder = Registry.Founder(id: id, value: row.value, created: row.createRevision, modified: row.modRevision)
        finish(founder, isNew: row.version == 1)
    }

    func failed(_ error: ClientError) { finish(nil, isNew: false) }

    private func finish(_ founder: Registry.Founder?, isNew: Bool) {
        let done = done
        cancel()
        done?(founder, isNew)
    }
}

extension HTTPRequest {
    /// A browser asks.
    fileprivate var wantsPage: Bool { header("accept")?.contains("text/html") ?? false }
}
