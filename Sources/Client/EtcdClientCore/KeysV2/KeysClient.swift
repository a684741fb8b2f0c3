import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// A client of the v2 API over HTTP/1.1, one request at a time: for `etcdctl`, and for members that find each other through a token.
///
/// Decides which endpoint to ask next, and how long. Requests wait on the client's own loop. For one thread.
package final class KeysClient {
    package struct Answer: Sendable {
        package var status: Int
        package var body: Bytes
        /// The header X-Etcd-Index; 0 without one.
        package var index: UInt64

        package var isSuccess: Bool { status == 200 || status == 201 }
    }

    package let loop: EventLoop
    package private(set) var endpoints: [WebAddress]
    /// The next endpoint to ask. It stays the same as long as it answers.
    private var preferred = 0
    private let context: HTTP1ClientContext
    /// Goes with every request, as Basic authentication.
    package var login: (user: String, password: String)?
    /// The longest wait for the head of an answer; nil: as long as the request may take.
    package var headTimeout: Interval?
    /// When all requests end.
    package var deadline = Instant.distantFuture
    /// False: a request has the time until `deadline` in addition to what the lookup of a name takes.
    package var countsLookups = true
    /// Is called with each attempt, before it is sent: method, URL and body.
    package var onAttempt: ((String, String, String?) -> Void)?
    private static let redirectsMax = 10
    private static let waitMin = Interval.milliseconds(100)

    /// Requires an endpoint. `proxy` takes the place of those that the environment names.
    package init(_ endpoints: [WebAddress], dialer: Dialer, proxy: WebAddress? = nil) throws(SystemError) {
        precondition(!endpoints.isEmpty)
        loop = try EventLoop()
        self.endpoints = endpoints
        context = HTTP1ClientContext(loop, dialer: dialer, proxies: proxy.map { ProxyRules(always: ForwardProxy($0.server)) } ?? .environment)
    }

    package func use(_ endpoints: [WebAddress]) {
        precondition(!endpoints.isEmpty)
        self.endpoints = endpoints
        preferred = 0
    }

    /// The answer of the first endpoint that is able to give one.
    package func send(_ request: KeysCall) throws(KeysError) -> Answer {
        var reasons: [String] = []
        var areConnections = true
        for offset in endpoints.indices {
            let position = (preferred + offset) % endpoints.count
            let endpoint = endpoints[position]
            switch ask(endpoint, request) {
            case .success(let answer) where answer.status / 100 != 5 || request.takesAnyStatus:
                preferred = position
                return answer
            case .success(let answer):
                areConnections = false
                let proxyNote = context.proxyNote(for: endpoint.server)
                reasons.append("client: etcd member \(endpoint) answers \(answer.status): \(KeysClient.reason(answer))\(proxyNote)")
            case .failure(let failure):
                guard Clock.now < deadline else { throw .deadlineExceeded }
                areConnections = areConnections && failure.kind != .malformed
                reasons.append(failure.reason)
            }
            if request.isOnce {
                preferred = (position + 1) % endpoints.count
                guard areConnections else { throw .other(reasons[0]) }
                throw .unavailable(reasons, areConnections: true)
            }
        }
        throw .unavailable(reasons, areConnections: areConnections)
    }

    /// The same for a request about keys.
    package func keys(_ request: KeysCall) throws(KeysError) -> KeysAnswer {
        while true {
            let next = min(Clock.now + Self.waitMin, deadline)
            let answer = try send(request)
            guard answer.isSuccess else { throw KeysError(body: answer.body) }
            guard request.waits, answer.body.count == 0 else { return try KeysAnswer(body: answer.body, index: answer.index) }
            // A server that ends a wait without an event wants to be asked again, but perhaps it always answers at once.
            while Clock.now < next { loop.turn(until: next) }
            guard Clock.now < deadline else { throw .deadlineExceeded }
        }
    }

    private static func reason(_ answer: Answer) -> String {
        if case .refused(_, let message, let cause, _) = KeysError(body: answer.body), !message.isEmpty { return "\(message) (\(cause))" }
        return String(answer.body.string.prefix(200)).split(separator: "\n").first.map(String.init) ?? "no reason given"
    }

    private func ask(_ endpoint: WebAddress, _ request: KeysCall) -> Result<Answer, HTTP1ClientFailure> {
        var (server, target) = (endpoint.server, request.target(at: endpoint))
        for _ in 0..<KeysClient.redirectsMax {
            onAttempt?(request.method, server.text + target, request.body.text)
            let exchange = exchange(request, server, target)
            guard case .success(let response) = exchange.result else { return exchange.result.map { _ in preconditionFailure() } }
            guard response.status / 100 == 3 else {
                let index = response.header("x-etcd-index").flatMap { UInt64($0) }
                return .success(Answer(status: response.status, body: exchange.body, index: index ?? 0))
            }
            guard let location = response.header("location") else { return .failure(HTTP1ClientFailure(.malformed, "location header not set")) }
            guard !location.hasPrefix("/") else {
                target = location
                continue
            }
            do throws(TransportURLError) {
                let place = try WebAddress(location)
                // What is meant to be secret does not follow into the open.
                guard place.server.isTLS || !server.isTLS else { throw TransportURLError(reason: "redirected from https to \(place)") }
                server = place.server
                target = (place.path.isEmpty ? "/" : place.path) + (place.query.isEmpty ? "" : "?" + place.query)
            } catch { return .failure(HTTP1ClientFailure(.malformed, "location header not valid URL: \(error.reason)")) }
        }
        return .failure(HTTP1ClientFailure(.malformed, "too many redirects from \(endpoint)"))
    }

    private func exchange(_ request: KeysCall, _ server: TransportURL, _ target: String) -> Exchange {
        var http = HTTP1ClientRequest(request.method, target)
        if let login {
            http.headers.append(("Authorization", "Basic " + Base64.text(Array("\(login.user):\(login.password)".utf8))))
        }
        if let text = request.body.text, let type = request.body.contentType {
            http.headers.append(("Content-Type", type))
            http.body = .bytes(Bytes(text))
        }
        if !request.waits { http.headTimeout = headTimeout }
        if deadline != .distantFuture { http.deadline = max(deadline - Clock.now, .milliseconds(1)) }
        let exchange = Exchange()
        let connection = HTTP1ClientConnection(context, url: server)
        connection.begin(http, exchange)
        let limit = countsLookups && deadline != .distantFuture ? deadline : nil
        while !exchange.isOver, Clock.now < limit ?? .distantFuture { loop.turn(until: limit) }
        if !exchange.isOver { exchange.failed(connection, HTTP1ClientFailure(.timedOut, "no complete response from \(server.text) in time")) }
        connection.close()
        return exchange
    }

    /// One request and its answer.
    private final class Exchange: HTTP1ClientHandler {
        private(set) var result: Result<HTTP1ClientResponse, HTTP1ClientFailure> = .failure(HTTP1ClientFailure(.closed, "no answer"))
        private(set) var isOver = false
        private var content = ByteBuffer()
        private(set) var body = Bytes("")
        private static let bodyBytesMax = 64 << 20

        func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) { result = .success(response) }

        func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
            guard content.count + bytes.byteCount <= Exchange.bodyBytesMax else {
                connection.close()
                return end(.failure(HTTP1ClientFailure(.malformed, "answer of more than \(Exchange.bodyBytesMax) bytes from \(connection.url.text)")))
            }
            content.append(bytes)
        }

        func responseEnded(_ connection: HTTP1ClientConnection) {
            body = Bytes(content.freeze())
            isOver = true
        }

        func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) { end(.failure(failure)) }

        private func end(_ result: Result<HTTP1ClientResponse, HTTP1ClientFailure>) {
            self.result = result
            isOver = true
        }
    }
}
