import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// Reads one value from a server's /metrics.
final class MetricsProbe: HTTP1ClientHandler {
    private var body = ByteBuffer()
    private var outcome: Result<Void, HTTP1ClientFailure>?

    /// The value of `metric` at `url`; throws if it can't be read.
    static func read(_ metric: String, at url: TransportURL, _ dialer: Dialer) throws(HTTP1ClientFailure) -> Double {
        let loop: EventLoop
        do throws(SystemError) { loop = try EventLoop() } catch { throw HTTP1ClientFailure(.connect, error.description) }
        let probe = MetricsProbe()
        let context = HTTP1ClientContext(loop, dialer: dialer)
        let connection = HTTP1ClientConnection(context, url: url)
        var request = HTTP1ClientRequest("GET", "/metrics")
        request.limitSilence(to: .seconds(10))
        connection.begin(request, probe)
        while probe.outcome == nil { loop.turn() }
        connection.close()
        if case .failure(let failure)? = probe.outcome { throw failure }
        for line in String(decoding: probe.body.span.array, as: UTF8.self).split(separator: "\n") {
            let parts = line.split(separator: " ")
            if parts.count == 2, parts[0] == metric, let value = Double(parts[1]) { return value }
        }
        throw HTTP1ClientFailure(.malformed, "it has no \(metric)")
    }

    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) {
        if response.status != 200 { outcome = .failure(HTTP1ClientFailure(.malformed, "HTTP status \(response.status)")) }
    }
    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) { body.append(bytes) }
    func responseEnded(_ connection: HTTP1ClientConnection) { outcome = outcome ?? .success(()) }
    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) { outcome = outcome ?? .failure(failure) }
}
