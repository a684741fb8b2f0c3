import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Serves the clients that read their metadata. Decides whether a request is answered now or waits. Loop's thread.
final class DataAPI: HTTPService {
    private static let icon = MetadataPath("/favicon.ico".utf8)

    let responder: MetadResponder
    let polls: WaitingPolls
    private let store: MetadataStore
    private let proxies: TrustedProxies
    private let logger: Logger
    private var cache = AnswerCache(bytesMax: MemoryLimit.ofProcess.bound(16 << 20, part: 32))
    /// Requests often come in a row from one connection.
    private var lastPeer = (connection: UInt64.max, host: "")

    init(_ store: MetadataStore, _ responder: MetadResponder, _ polls: WaitingPolls, _ proxies: TrustedProxies, _ logger: Logger) {
        self.store = store
        self.responder = responder
        self.polls = polls
        self.proxies = proxies
        self.logger = logger
    }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard request.method == "GET" || request.method == "HEAD" else { return responder.sendUnknown(to: stream) }
        do throws(MetadFailure) {
            guard store.isLoaded else { throw .notLoaded }
            let host = try proxies.client(of: request, peer: peer(of: stream))
            logger.debug("request", ["client": .string(host), "target": .string(request.target)])
            let key = AnswerCache.Key(host, request)
            if let key, let answer = cache.answer(for: key, generation: store.generation) { return responder.send(answer, to: stream) }
            try serve(request, stream, of: host, key)
        } catch { responder.send(AnswerFormat(request).answer(error), to: stream) }
    }

    private func peer(of stream: StreamHandle) -> String {
        guard let client = responder.server.client(of: stream) else { return "" }
        if client.number != lastPeer.connection { lastPeer = (client.number, HostAddress.host(of: client.address.array)) }
        return lastPeer.host
    }

    private func serve(_ request: HTTPRequest, _ stream: StreamHandle, of host: String, _ key: AnswerCache.Key?) throws(MetadFailure) {
        guard let path = responder.path(of: request, stream) else { return }
        guard path != Self.icon else { return responder.sendUnknown(to: stream) }
        guard !path.isTooDeep else { throw .notFound }
        let (view, format) = (store.state.view(of: host), AnswerFormat(request))
        let waits = request.queryValues("wait").first?.lowercased() == "true"
        if waits, let poll = poll(request, stream, of: host, view, path, format) { return polls.add(poll) }
        guard let view else { throw .notFound }
        let answer = format.answer { () throws(MetadFailure) in try view.answer(path, from: store.state.tree(of: .data)) }
        if !waits, let key { cache.keep(answer, for: key, generation: store.generation) }
        responder.send(answer, to: stream)
    }

    /// Nil if it is to be answered at once.
    private func poll(
        _ request: HTTPRequest, _ stream: StreamHandle, of host: String, _ view: ClientView?, _ path: MetadataPath, _ format: AnswerFormat
    ) -> WaitingPolls.Poll? {
        let given = request.queryValues("prev_version").first.flatMap { Int64($0) } ?? 0
        let since = given > 0 ? given : store.version
        guard let view, let interest = view.interest(in: path) else {
            // The mapping or rule that allows it may be among what this instance has not seen yet.
            return since > store.version ? WaitingPolls.Poll(stream, host, path, format, view ?? .nothing(), .init(), since: since) : nil
        }
        guard !store.mayHaveChanged(after: since, for: host, view, interest) else { return nil }
        return WaitingPolls.Poll(stream, host, path, format, view, interest, since: since)
    }

    func requestClosed(_ stream: StreamHandle) { polls.remove(stream) }

    func responseWritable(_ stream: StreamHandle) {}
}
