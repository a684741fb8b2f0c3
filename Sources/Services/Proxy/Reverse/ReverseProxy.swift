import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// Passes plain requests on to members, and their answers back as they come.
///
/// Decides which member a request goes to, and keeps connections for the next ones. Leaves each exchange to `ForwardedRequest`. Loop's
/// thread.
final class ReverseProxy {
    /// Of the connections to members.
    struct Connections: Sendable {
        /// For endpoints without a scheme.
        var isTLSDefault = false
        /// The proxy's certificate for members has a name, which they may take for a user.
        var showsName = false
        /// Those in use and those that are kept. The system has some 28,000 ports for connections to one member, and gRPC needs a few.
        var countMax = 16_384
    }

    let directory: MemberDirectory
    let metrics: ReverseMetrics
    let times: ForwardingTimes
    unowned var server: HTTPServer!
    let context: HTTP1ClientContext
    let connections: Connections
    private var idle: [Endpoint: [HTTP1ClientConnection]] = [:]
    private var running: [StreamHandle: ForwardedRequest] = [:]
    /// How many requests run for a client's connection, by its address and port.
    private var runningCounts: [String: Int] = [:]
    private static let idleMaxPerMember = 128

    init(
        _ directory: MemberDirectory, _ loop: EventLoop, _ dialer: Dialer, _ times: ForwardingTimes, _ connections: Connections, metrics: ProxyMetrics
    ) {
        self.directory = directory
        self.times = times
        self.connections = connections
        self.metrics = ReverseMetrics(metrics)
        var limits = HTTP1ClientLimits()
        limits.connectTimeout = times.dial
        context = HTTP1ClientContext(loop, limits: limits, dialer: dialer)
    }

    func forward(_ stream: StreamHandle, _ request: HTTPRequest) {
        metrics.began(request.method)
        let client = server.clientAddress(stream).string
        // Each request in progress has a connection to a member. One client with HTTP/2 must not take them all.
        guard running.count < connections.countMax, runningCounts[client, default: 0] < max(1, connections.countMax / 4) else {
            metrics.lost(request.method, .notSent)
            let text = "{\"message\":\"httpproxy: too many requests wait for members; send fewer at a time\"}"
            return server.respond(stream, status: 503, headers: [("Content-Type", "application/json")], body: Bytes(text))
        }
        let forwarded = ForwardedRequest(self, stream, request, client: client)
        running[stream] = forwarded
        runningCounts[client, default: 0] += 1
        forwarded.begin()
    }

    /// The client has left.
    func closed(_ stream: StreamHandle) { remove(stream)?.cancel() }
    func writable(_ stream: StreamHandle) { running[stream]?.goOn() }
    func ended(_ stream: StreamHandle) { _ = remove(stream) }

    private func remove(_ stream: StreamHandle) -> ForwardedRequest? {
        guard let request = running.removeValue(forKey: stream) else { return nil }
        let left = runningCounts[request.client, default: 1] - 1
        runningCounts[request.client] = left > 0 ? left : nil
        return request
    }

    /// `isNew`: a kept connection has just failed.
    func connection(to endpoint: Endpoint, isNew: Bool) -> HTTP1ClientConnection? {
        while !isNew, let kept = idle[endpoint]?.popLast() { if kept.isIdle { return kept } }
        if running.count + idle.values.reduce(0, { $0 + $1.count }) > connections.countMax {
            if let other = idle.first(where: { !$0.value.isEmpty })?.key { idle[other]?.removeFirst().close() }
        }
        return url(endpoint).map { HTTP1ClientConnection(context, url: $0) }
    }

    func keep(_ connection: HTTP1ClientConnection, for endpoint: Endpoint) {
        guard connection.isIdle else { return }
        guard idle[endpoint, default: []].count < Self.idleMaxPerMember else { return connection.close() }
        idle[endpoint, default: []].append(connection)
    }

    func url(_ endpoint: Endpoint) -> TransportURL? { endpoint.url(isTLSDefault: connections.isTLSDefault) }

    private static let pieceBytesMin: Int = 16 << 10

    /// How much of its response each running request may hold at once, so that all of them fit into the memory.
    var bytesPerRequest: Int { max(Self.pieceBytesMin, server.limits.guaranteed(of: .unreadBytes) / max(1, running.count)) }

    /// What a client does not take stays in the proxy's memory. While that is much, the members' responses are read in small pieces.
    func fitReads() { context.readBytesMax = server.hasMuchUnread ? Self.pieceBytesMin : .max }
}
