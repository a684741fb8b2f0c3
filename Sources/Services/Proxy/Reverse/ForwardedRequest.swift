import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import Service

/// One request on its way to a member and back.
///
/// Decides whether another member may be asked: always when nothing was sent, and otherwise only for reads. A write that a member may have
/// carried out is never repeated. Loop's thread.
final class ForwardedRequest: HTTP1ClientHandler, TimerHandler {
    private unowned let proxy: ReverseProxy
    private let stream: StreamHandle
    let client: String
    private let method: String
    private var request: HTTP1ClientRequest
    private let began: Instant
    private let isScrape: Bool
    private let fields: [(name: String, value: String)]
    /// Over TLS, a member could mistake the name in the proxy's certificate for this request's user.
    private let needsLogin: Bool

    private var members: [Endpoint] = []
    private var endpoint: Endpoint?
    private var connection: HTTP1ClientConnection?
    private var isOnKeptConnection = false
    private var timer = TimerID.none
    /// Members whose lookup was given up in favour of the next.
    private var slowToResolve: [Endpoint] = []
    private var lastFailure: String?

    private var response: HTTP1ClientResponse?
    /// The body of a short response, which leaves in one piece with its length.
    private var body = ByteBuffer()
    private var isShort = false
    private static let shortBytesMax = 256 << 10

    init(_ proxy: ReverseProxy, _ stream: StreamHandle, _ request: HTTPRequest, client: String) {
        self.proxy = proxy
        self.stream = stream
        self.client = client
        method = request.method
        isScrape = request.path == "/metrics"
        began = proxy.context.loop.now
        fields = ForwardedFields.request(request.headers, client: client).filter { $0.name != HTTPRequest.consoleHeader }
        needsLogin = proxy.connections.showsName && request.path.hasPrefix("/v2/")
        // The server leaves the body out of its answer to HEAD, and says how long it is.
        self.request = HTTP1ClientRequest(
            method == "HEAD" ? "GET" : method, request.target, headers: fields,
            body: request.body.isEmpty ? .none : .bytes(request.body))
        self.request.host = request.host.isEmpty ? nil : request.host
        self.request.headTimeout = proxy.times.read
        self.request.silenceTimeout = proxy.times.read
        self.request.stallTimeout = proxy.times.write
        self.request.allowsForRoundTrips = proxy.times.isBuiltIn
    }

    private var isRead: Bool { ["GET", "HEAD", "OPTIONS"].contains(method) }

    func begin() {
        members = isScrape ? proxy.directory.inOrderOfScraping() : proxy.directory.inOrderOfUse()
        tryNext()
    }

    private func tryNext() {
        guard !members.isEmpty || !slowToResolve.isEmpty else { return waitForMembers() }
        // The name of a member that is gone may be one that no server answers for. It is waited for when there is no other member.
        request.lookupTimeout = members.isEmpty || members.count == 1 && slowToResolve.isEmpty ? nil : proxy.times.dial
        let next = members.isEmpty ? slowToResolve.removeFirst() : members.removeFirst()
        guard let connection = proxy.connection(to: next, isNew: false) else { return tryNext() }
        begin(on: connection, to: next)
    }

    private func begin(on connection: HTTP1ClientConnection, to next: Endpoint) {
        endpoint = next
        self.connection = connection
        isOnKeptConnection = connection.isIdle
        if !isOnKeptConnection, proxy.times.isBuiltIn { request.connectTimeout = proxy.times.dial + proxy.directory.connectAllowance }
        if needsLogin { request.headers = connection.url.isTLS ? ForwardedFields.named(fields) : fields }
        connection.begin(request, self)
    }

    /// No member takes connections. They may be about to start, as during an upgrade.
    private func waitForMembers() {
        let now = Clock.now
        guard began + CallQueueBound().patience + proxy.directory.connectAllowance > now, !proxy.directory.isHopeless(now) else {
            guard let lastFailure else {
                proxy.metrics.lost(method, .noMember)
                return refuse(503, "zero endpoints currently available")
            }
            return refuse(502, "unable to get response from \(proxy.directory.members.count) endpoint(s): \(lastFailure)")
        }
        timer = proxy.context.loop.schedule(now + .milliseconds(100), self)
    }

    func timerFired(_ tag: UInt64, now: Instant) { begin() }

    // MARK: The member's answer

    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) {
        self.response = response
        proxy.metrics.answered(method, status: response.status, after: proxy.context.loop.now - began)
        proxy.fitReads()
        let shortBytesMax: Int = method == "HEAD" ? Self.shortBytesMax : min(Self.shortBytesMax, proxy.bytesPerRequest)
        isShort = response.header("content-length").flatMap { Int($0) }.map { $0 <= shortBytesMax } ?? (response.status == 204)
        guard !isShort else { return }
        proxy.server.begin(stream, status: response.status, headers: headers(of: response))
        guard method == "HEAD" else { return }
        // A long body would only be thrown away.
        connection.close()
        proxy.ended(stream)
        proxy.server.end(stream)
    }

    /// The gate says which pages may read the answer, and a browser refuses those fields if they come twice.
    private func headers(of response: HTTP1ClientResponse) -> [(String, String)] {
        ForwardedFields.response(response.headers.filter { !$0.name.hasPrefix("access-control-") })
    }

    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
        guard !isShort else { return body.append(bytes) }
        // A client that does not read has its member wait.
        if proxy.server.write(stream, body: Bytes(copying: bytes)) > proxy.server.limits.streamHighWater { connection.isPaused = true }
        proxy.fitReads()
    }

    func goOn() { connection?.isPaused = false }

    func responseEnded(_ connection: HTTP1ClientConnection) {
        if let endpoint { proxy.keep(connection, for: endpoint) }
        proxy.ended(stream)
        guard let response else { return }
        guard isShort else { return proxy.server.end(stream) }
        proxy.server.respond(stream, status: response.status, headers: headers(of: response), body: Bytes(body.freeze()))
    }

    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
        self.connection = nil
        if response != nil, !isShort {
            proxy.ended(stream)
            // The client must not take what it has for the whole.
            return proxy.server.abort(stream)
        }
        response = nil
        body.removeAll()
        lastFailure = failure.reason
        let wasSent = connection.hasSent
        proxy.metrics.lost(method, wasSent ? .noAnswer : .notSent)
        guard !wasSent || isRead else {
            return refuse(502, "\(failure.reason); the request may have been carried out, and is not retried")
        }
        // The member may have closed the connection because it was idle.
        if isOnKeptConnection, let endpoint, let next = proxy.connection(to: endpoint, isNew: true) { return begin(on: next, to: endpoint) }
        if failure.kind == .slowLookup, let endpoint { slowToResolve.append(endpoint) }
        guard failure.kind != .timedOut || !wasSent else { return refuse(504, failure.reason) }
        tryNext()
    }

    private func refuse(_ status: Int, _ reason: String) {
        proxy.ended(stream)
        // Load balancers read this page.
        if request.target == "/health" { return respond(503, ("health", "false"), ("reason", reason)) }
        respond(status, ("message", "httpproxy: " + reason))
    }

    private func respond(_ status: Int, _ fields: (name: String, value: String)...) {
        var text = ByteBuffer()
        for (index, field) in fields.enumerated() {
            text.append(index == 0 ? "{" : ",")
            text.append(jsonString: field.name)
            text.append(":")
            text.append(jsonString: field.value)
        }
        text.append("}")
        proxy.server.respond(stream, status: status, headers: [("Content-Type", "application/json")], body: Bytes(text.freeze()))
    }

    /// The client has left: nobody needs the answer.
    func cancel() {
        proxy.context.loop.cancel(timer)
        connection?.close()
    }
}
