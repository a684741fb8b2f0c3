import EtcdBase
import EtcdHTTP
import EtcdSystem
import TextFormats

/// Serves those who write the metadata or watch over the service. It applies no rules and asks for no login. Loop's thread.
final class ManageAPI: HTTPService {
    private static let spaces: [String: MetadataSpace] = ["data": .data, "mapping": .mapping, "rule": .rules]

    let responder: MetadResponder
    private let store: MetadataStore
    private let backend: any MetadataBackend
    private let staleAfter: Interval
    private let metrics: MetadMetrics
    private let logger: Logger

    init(
        _ store: MetadataStore, _ backend: any MetadataBackend, _ responder: MetadResponder, staleAfter: Interval, _ metrics: MetadMetrics,
        _ logger: Logger
    ) {
        self.store = store
        self.backend = backend
        self.responder = responder
        self.staleAfter = staleAfter
        self.metrics = metrics
        self.logger = logger
    }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard let path = responder.path(of: request, stream) else { return }
        if let page = page(path.description) { return responder.send(page, to: stream) }
        let words = path.names.prefix(2).map { String(decoding: $0, as: UTF8.self) }
        guard words.count == 2, words[0] == "v1", let space = Self.spaces[words[1]], space != .rules || path.names.count == 2,
            ["GET", "PUT", "POST", "DELETE"].contains(request.method)
        else { return responder.sendUnknown(to: stream) }
        let (format, place) = (AnswerFormat(request), MetadataPath(names: Array(path.names.dropFirst(2))))
        guard store.isLoaded else { return responder.send(format.answer(.notLoaded), to: stream) }
        guard request.method != "GET" else {
            return responder.send(format.answer { () throws(MetadFailure) in try read(request, space, place) }, to: stream)
        }
        let done = { [self, method = request.method, target = request.target] (failure: MetadFailure?) in
            logger.info("manage request", ["method": .string(method), "target": .string(target), "status": .int(failure?.status ?? 200)])
            responder.send(failure.map(format.answer) ?? format.success, to: stream)
        }
        do throws(MetadFailure) { backend.perform(try write(request, space, place), done) } catch { done(error) }
    }

    func requestClosed(_ stream: StreamHandle) {}

    func responseWritable(_ stream: StreamHandle) {}

    private func read(_ request: HTTPRequest, _ space: MetadataSpace, _ path: MetadataPath) throws(MetadFailure) -> ValueTree? {
        guard space == .rules else {
            var reader = TreeReader(store.state.tree(of: space))
            return try reader.value(at: path) ?? (path.names.isEmpty ? .object([]) : nil)
        }
        let (list, rules) = (request.queryValues("hosts").first ?? "", store.state.rules)
        let hosts = Set(list.isEmpty ? Array(rules.keys) : ManageWrite.names(in: list, trims: true))
        return .byKey(hosts.compactMap { host in rules[host].map { (host, .list($0.rules().map(\.value))) } })
    }

    private func write(_ request: HTTPRequest, _ space: MetadataSpace, _ path: MetadataPath) throws(MetadFailure) -> ManageWrite {
        let write = try parse(request, space, path)
        guard space != .data, !write.cleared.contains(.root) else { return write }
        for name in Set((write.cleared + write.puts.keys.map { MetadataPath($0) }).compactMap(\.names.first)) {
            guard let stored = store.state.otherSpelling(of: name, in: space) else { continue }
            throw MetadFailure(400, "the host \(MetadFailure.quote(name)) is stored as \(MetadFailure.quote(stored)); write it in that way")
        }
        return write
    }

    private func parse(_ request: HTTPRequest, _ space: MetadataSpace, _ path: MetadataPath) throws(MetadFailure) -> ManageWrite {
        guard request.method != "DELETE" else {
            guard space == .rules else { return try ManageWrite(deleting: path, subs: request.queryValues("subs").first ?? "", in: space) }
            // Without hosts nothing is deleted, as with a list of no names.
            return try ManageWrite(deleting: .root, subs: (request.queryValues("hosts").first ?? "") + ",", in: space)
        }
        let value = try ValueTree(body: request.body)
        return try space == .rules ? ManageWrite(rules: value) : ManageWrite(putting: value, at: path, in: space, replaces: request.method == "POST")
    }

    // MARK: Pages for operators

    private func page(_ path: String) -> EncodedAnswer? {
        switch path {
        case "/health": return health(whenStale: 200)
        case "/readyz": return health(whenStale: 503)
        case "/livez": return EncodedAnswer(status: 200, type: "text/plain; charset=utf-8", body: Bytes("ok\n"))
        case "/faults":
            let fault: String? = backend.fault
            return EncodedAnswer(status: fault == nil ? 200 : 503, type: "text/plain; charset=utf-8", body: Bytes((fault ?? "ok") + "\n"))
        case "/metrics":
            metrics.sample(store)
            return EncodedAnswer(status: 200, type: MetricsRegistry.contentType, body: Bytes(metrics.registry.exposition()))
        default: return nil
        }
    }

    /// Old data does not fail `/health`: a load balancer would drop all instances together when the cluster is away.
    private func health(whenStale: Int) -> EncodedAnswer {
        let age = store.age(at: Clock.now)
        let (status, text) =
            if !store.isLoaded {
                (503, #"{"status":"loading"}"#)
            } else if age > staleAfter + backend.allowance {
                (whenStale, #"{"status":"stale","age_seconds":\#(age.milliseconds / 1000)}"#)
            } else {
                (200, #"{"status":"up"}"#)
            }
        return EncodedAnswer(status: status, type: "application/json", body: Bytes(text))
    }
}
