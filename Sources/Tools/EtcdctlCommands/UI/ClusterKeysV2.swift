import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// Passes the console's requests for v2 keys on to the first endpoint that takes a connection. Without the page's own login they carry that of
/// `--user`. Loop's thread.
final class ClusterKeysV2: HTTPService {
    unowned var server: HTTPServer!
    private let context: HTTP1ClientContext
    private let urls: [TransportURL]
    private let login: String?
    private var running: [StreamHandle: Exchange] = [:]

    init(_ client: BlockingClient, dialer: Dialer) {
        let configuration = client.configuration
        var limits = HTTP1ClientLimits()
        limits.connectTimeout = configuration.limits.dialTimeout
        context = HTTP1ClientContext(client.loop, limits: limits, dialer: dialer)
        urls = configuration.endpoints.compactMap { endpoint in
            let isSecure = configuration.usesTLS(endpoint)
            switch endpoint.place {
            case .tcp(let host, let port): return try? TransportURL("\(isSecure ? "https" : "http")://\(HostAndPort(host, port).urlText)")
            case .unix(let path): return try? TransportURL("\(isSecure ? "unixs" : "unix")://\(path)")
            case .malformed: return nil
            }
        }
        login = configuration.user.isEmpty ? nil : "Basic " + Base64.text(Array("\(configuration.user):\(configuration.password)".utf8))
    }

    /// Whether the members serve the API, to this caller or to another. Waits for the answer.
    func isServed(within time: Interval) -> Bool {
        var request = HTTP1ClientRequest("GET", "/v2/keys/_console")
        request.deadline = time
        var answer: PlainAnswer?
        let exchange = Exchange(request, urls, context) { answer = $0 }
        exchange.start()
        while answer == nil { context.loop.turn() }
        return answer?.body.string.hasPrefix("{\"errorCode\"") == true || answer?.status == 200
    }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        var passed = HTTP1ClientRequest(request.method, request.target, body: request.body.isEmpty ? .none : .bytes(request.body))
        if let type = request.header("content-type") { passed.headers.append(("Content-Type", type)) }
        if let login = request.header("authorization") ?? login { passed.headers.append(("Authorization", login)) }
        let exchange = Exchange(passed, urls, context) { [self] answer in
            running[stream] = nil
            server.respond(stream, status: answer.status, headers: answer.headers, body: answer.body)
        }
        running[stream] = exchange
        exchange.start()
    }

    func requestClosed(_ stream: StreamHandle) { running.removeValue(forKey: stream)?.connection?.close() }
    func responseWritable(_ stream: StreamHandle) {}

    /// One request and its whole answer.
    private final class Exchange: HTTP1ClientHandler {
        private(set) var connection: HTTP1ClientConnection?
        private let request: HTTP1ClientRequest
        private var urls: ArraySlice<TransportURL>
        private let context: HTTP1ClientContext
        private let done: (PlainAnswer) -> Void
        private var answer = PlainAnswer(status: 0)
        private var body = ByteBuffer()

        private static let bodyBytesMax = 128 << 20

        init(_ request: HTTP1ClientRequest, _ urls: [TransportURL], _ context: HTTP1ClientContext, _ done: @escaping (PlainAnswer) -> Void) {
            self.request = request
            self.urls = urls[...]
            self.context = context
            self.done = done
        }

        func start() {
            guard let url = urls.popFirst() else { return refuse("no endpoint can be used for the v2 API") }
            connection = HTTP1ClientConnection(context, url: url)
            connection?.begin(request, self)
        }

        func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) {
            // Whatever a member sends, the browser gets no page from it, and no request for a password.
            answer = PlainAnswer(status: response.status, headers: [("Content-Type", "application/json")])
            if let index = response.header("x-etcd-index") { answer.headers.append(("X-Etcd-Index", index)) }
        }

        func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
            body.append(bytes)
            if body.count > Self.bodyBytesMax { refuse("the answer has more than \(Self.bodyBytesMax >> 20) MiB; ask for a smaller directory") }
        }

        func responseEnded(_ connection: HTTP1ClientConnection) {
            connection.close()
            answer.body = Bytes(body.freeze())
            done(answer)
        }

        func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
            if connection.hasSent || urls.isEmpty { refuse(failure.reason) } else { start() }
        }

        private func refuse(_ reason: String) {
            connection?.close()
            var text = ByteBuffer()
            text.append("{\"code\":\(GRPCCode.unavailable),\"message\":")
            text.append(jsonString: reason)
            text.append("}")
            done(PlainAnswer(status: 503, headers: [("Content-Type", "application/json")], body: Bytes(text.freeze())))
        }
    }
}
