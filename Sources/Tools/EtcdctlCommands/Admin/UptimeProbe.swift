import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Measures how long a member has kept running, by holding a connection to it. Loop's thread.
///
/// A member accepts connections while it reads its data, and answers only afterwards, so no response is required. If the member exits, the
/// connection closes and the next one is refused. A member that only rejects the request, for example for its certificate, accepts the next one.
final class UptimeProbe: HTTP1ClientHandler, TimerHandler {
    private(set) var uptime: Interval = .zero
    private let context: HTTP1ClientContext
    private let url: TransportURL
    private var connection: HTTP1ClientConnection?
    private var runningSince: Instant?
    private var connectedAt: Instant = Clock.now
    private var timer: TimerID = .none

    /// Shorter than Docker's first pause before a restart, which is 100 ms.
    private static let interval: Interval = .milliseconds(80)

    /// Docker gives the address of a member that has exited to the next container, so the name is looked up again after this time.
    private static let connectionLifetime: Interval = .seconds(4)

    init(_ url: TransportURL, context: HTTP1ClientContext) {
        self.url = url
        self.context = context
        timer = context.loop.schedule(Clock.now, self)
    }

    func close() {
        context.loop.cancel(timer)
        connection?.close()
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        timer = context.loop.schedule(now + Self.interval, self)
        guard let connection, !connection.isClosed, now - connectedAt < Self.connectionLifetime else { return connect() }
        if !connection.serverAddress.isEmpty { noteRunning() }
    }

    private func connect() {
        var request = HTTP1ClientRequest("GET", "/version")
        request.lookupTimeout = .seconds(1)
        request.connectTimeout = .seconds(2)
        connection?.close()
        connectedAt = Clock.now
        connection = HTTP1ClientConnection(context, url: url)
        connection?.begin(request, self)
    }

    private func noteRunning() {
        let since: Instant = runningSince ?? Clock.now
        runningSince = since
        uptime = Clock.now - since
    }

    func responseBegan(_ connection: HTTP1ClientConnection, _ response: HTTP1ClientResponse) { noteRunning() }
    func responseBody(_ connection: HTTP1ClientConnection, _ bytes: RawSpan) {}
    func responseEnded(_ connection: HTTP1ClientConnection) {}

    func failed(_ connection: HTTP1ClientConnection, _ failure: HTTP1ClientFailure) {
        switch failure.kind {
        case .closed, .malformed: noteRunning()
        case .connect, .slowLookup, .timedOut:
            runningSince = nil
            uptime = .zero
        }
    }
}
