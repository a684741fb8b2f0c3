import EtcdBase
import EtcdNetwork
import EtcdSystem

/// Single requests to members over HTTP/1.1, on connections that are reused. Loop's thread.
///
/// Decides which of a member's URLs to try next when one fails: any after a failure to connect, and after other failures only
/// when the request may be repeated.
package final class PooledHTTPClient {
    package struct Response: Sendable {
        package var status: Int
        /// Names in lower case.
        package var headers: [(name: String, value: String)]
        package var body: Bytes

        package func header(_ name: String) -> String? { headers.first { $0.name == name }?.value }
    }

    package typealias Done = (Result<Response, HTTP1ClientFailure>) -> Void

    package let context: HTTP1ClientContext
    private var idle: [TransportURL: [HTTP1ClientConnection]] = [:]
    private var running: [ObjectIdentifier: Exchange] = [:]

    package init(_ loop: EventLoop, limits: HTTP1ClientLimits = HTTP1ClientLimits(), dialer: Dialer = .plain) {
        context = HTTP1ClientContext(loop, limits: limits, dialer: dialer)
    }

    package init(_ context: HTTP1ClientContext) { self.context = context }

    /// Sends to the first of `urls` that answers; any status is an answer. `done` is called once, perhaps before this returns,
    /// unless `close` comes before. A body beyond `bodyBytesMax` is a failure.
    package func send(
        _ request: HTTP1ClientRequest, to urls: [TransportURL], bodyBytesMax: Int = 1 << 20, isRepeatable: Bool? = nil, done: @escaping Done
    ) {
        let exchange = Exchange(
            self, request, urls, bodyBytesMax: bodyBytesMax, isRepeatable: isRepeatable ?? (request.method == "GET"), done: done)
        running[ObjectIdentifier(exchange)] = exchange
        exchange.tryNext(HTTP1ClientFailure(.connect, "no URL to send to"))
    }

    /// The same on a loop of its own, waiting for the answer: for start-up, before there are loops.
    package static func sendNow(
        _ request: HTTP1ClientRequest, to urls: [TransportURL], dialer: Dialer = .plain, proxies: ProxyRules = .environment,
        bodyBytesMax: Int = 1 << 20
    ) -> Result<Response, HTTP1ClientFailure> {
        let loop: EventLoop
        do { loop = try EventLoop() } catch { return .failure(HTTP1ClientFailure(.connect, "\(error)")) }
        let client = PooledHTTPClient(HTTP1ClientContext(loop, dialer: dialer, proxies: proxies))
        var result: Result<Response, HTTP1ClientFailure>?
        var request = request
        request.deadline = request.deadline ?? .seconds(10)
        client.send(request, to: urls, bodyBytesMax: bodyBytesMax) { result = $0 }
        // Every attempt has its time-outs, and there are no more attempts than URLs and kept connections.
        while result == nil { loop.turn() }
        client.close()
        return result ?? .failure(HTTP1ClientFailure(.connect, "no answer"))
    }

    /// Whether some response's body has advanced within `patience` and the link's allowance.
    package func isReceiving(within patience: Interval) -> Bool { running.values.contains { $0.connection?.isReceiving(within: patience) == true } }

    /// Drops kept connections to a member's former URLs.
    package func forget(_ urls: [TransportURL]) {
        for url in urls { for connection in idle.removeValue(forKey: url) ?? [] { connection.close() } }
    }

    /// Ends everything without calling `done`.
    package func close() {
        for exchange in running.values { exchange.connection?.close() }
        running.removeAll()
        forget(Array(idle.keys))
    }

    private func takeIdle(_ url: TransportURL) -> HTTP1ClientConnection? {
        while let connection = idle[url]?.popLast() { if connection.isIdle { return connection } }
        return nil
    }

    private func keep(_ connection: HTTP1ClientConnection) {
        guard connection.isIdle else { return }
        idle[connection.url, default: []].removeAll { !$0.isIdle }
        if idle[connection.url, default: []].count < context.limits.idleConnectionsMax {
            idle[connection.url, default: []].append(connection)
        } else {
            connection.close()
        }
    }

    /// One request until its answer, over as many connections as it takes.
    private final class Exchange: HTTP1ClientHandler {
        private unowned let client: PooledHTTPClient
        private let request: HTTP1ClientRequest
        private var urls: [TransportURL]
        private let bodyBytesMax: Int
        private let isRepeatable: Bool
        private var done: Done?
        private(set) var connection: HTTP1ClientConnection?
        private var response: HTTP1ClientResponse?
        private var body = ByteBuffer()

        init(
            _ client: PooledHTTPClient, _ request: HTTP1ClientRequest, _ urls: [TransportURL], bodyBytesMax: Int, isRepeatable: Bool,
            done: @escaping Done
        ) {
            self.client = client
            self.request = request
            self.urls = urls
            self.bodyBytesMax = bodyBytesMax
            self.isRepeatable = isRepeatable
            self.done = done
        }

        func tryNext(_ failure: HTTP1ClientFailure) {
            guard let url = urls.first else { return end(.failure(failure)) }
            urls.removeFirst()
            let kept = client.takeIdle(url)
            // The server may have closed the kept connection meanwhile: then the same URL is tried again on a new one.
            if kept != nil, isRepeatable { urls.insert(url, at: 0) }
            let connection = kept ?? HTTP1ClientConnection(client.context, url: url)
            self.connection = connection
            response = nil
            body.removeAll()
            connection.begin(request, self)
        }

        private func end(_ result: Result<Response, HTTP1ClientFailure>) {
            guard let done else { return }
            self.done = nil
            client.running[ObjectIdentifier(self)] = nil
            done(result)
        }

        func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) { self.response = response }

        func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {
            guard body.count + bytes.byteCount <= bodyBytesMax else {
                connection.close()
                return end(.failure(HTTP1ClientFailure(.malformed, "response of more than \(bodyBytesMax) bytes from \(connection.url.text)")))
            }
            body.append(bytes)
        }

        func responseEnded(_ connection: HTTP1ClientConnection) {
            client.keep(connection)
            guard let response else { return }
            end(.success(Response(status: response.status, headers: response.headers, body: Bytes(body.freeze()))))
        }

        func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
            // The status of an error counts even when its body breaks off (an aborted 500, formats.md §7.2).
            if let response, response.status >= 400, failure.kind == .closed {
                return end(.success(Response(status: response.status, headers: response.headers, body: Bytes(body.freeze()))))
            }
            // The other kept connections are probably lost too, and each would take a time-out to show it.
            client.forget([connection.url])
            // The server may have processed the request, even if it closed a kept connection without an answer.
            guard failure.kind == .connect || isRepeatable else { return end(.failure(failure)) }
            tryNext(failure)
        }
    }
}
