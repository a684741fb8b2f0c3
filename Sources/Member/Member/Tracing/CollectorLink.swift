import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import MemberFlags

/// The connection to a collector of traces. It blocks the one thread that uses it, which has nothing else to do.
final class CollectorLink: ConnectorDelegate, GRPCClientConnectionDelegate, GRPCClientCallHandler {
    enum Failure {
        case none
        /// Later it may work.
        case away(String)
        /// It will not work with the same request.
        case refused(String)

        var text: String {
            switch self {
            case .none: ""
            case .away(let text), .refused(let text): text
            }
        }
    }

    private let settings: EtcdConfiguration.Tracing
    private let loop: EventLoop
    private let resolver: Resolver
    private var connector: Connector?
    private var connection: GRPCClientConnection?
    private var status: GRPCStatus?
    private var lastReason = ""

    init?(_ settings: EtcdConfiguration.Tracing) {
        self.settings = settings
        guard let loop = try? EventLoop() else { return nil }
        self.loop = loop
        resolver = Resolver(loop)
    }

    /// `limit` is asked again while this waits: a member that stops has less time.
    func send(_ request: Bytes, until limit: () -> Instant) -> Failure {
        // The collector may have closed the connection meanwhile.
        loop.turn(until: Clock.now)
        if connection?.canOpenCalls != true { connect(until: limit) }
        guard let connection, connection.canOpenCalls else { return .away(lastReason) }
        status = nil
        let call = GRPCClientCall("/opentelemetry.proto.collector.trace.v1.TraceService/Export", deadline: limit(), self)
        call.send(request)
        call.closeSend()
        guard connection.start(call) else { return .away("the collector takes no more calls on this connection") }
        wait(until: limit) { status == nil }
        guard let status, status.code != 4 else {
            // The collector may have gone without a word, and such a connection stays open for long.
            drop()
            return .away("\(connection.address): no answer in time")
        }
        if status.isOK { return .none }
        // The codes after which the protocol lets a client try again (OTLP, "Failures").
        let isPassing = [1, 8, 10, 11, 14, 15].contains(status.code)
        return isPassing ? .away(status.message) : .refused("code \(status.code): \(status.message)")
    }

    private var server: HostAndPort { HostAndPort(settings.host.isEmpty ? "localhost" : settings.host, settings.port) }

    /// An attempt that outlasts `limit`, such as one with a slow lookup, goes on at the next call.
    private func connect(until limit: () -> Instant) {
        if connector == nil, !isHandshaking {
            drop()
            lastReason = "\(server): no connection in time"
            do throws(Connector.Failure) {
                let place = Connector.Destination.Place(server, through: try ProxyRules.environment.proxyForGRPC(to: server))
                let made = Connector(
                    .init(place, host: settings.host, isSecure: false), dialer: .plain, resolver: resolver, timeout: GRPCClientLimits().dialTimeout)
                connector = made
                made.start(self)
            } catch { lastReason = error.description }
        }
        wait(until: limit) { connector != nil || isHandshaking }
    }

    private var isHandshaking: Bool { connection?.state == .connecting || connection?.state == .handshaking }

    func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress) {
        self.connector = nil
        let made = GRPCClientConnection(
            stream, on: loop, address: address.description, authority: server.authority, isSecure: false, limits: GRPCClientLimits())
        made.delegate = self
        do throws(SystemError) {
            try made.start()
            connection = made
        } catch { lastReason = "\(address): \(error)" }
    }

    func connector(_ connector: Connector, failed failure: Connector.Failure) {
        self.connector = nil
        lastReason = failure.description
    }

    private func drop() {
        connection?.close()
        connection = nil
    }

    private func wait(until limit: () -> Instant, while isWaiting: () -> Bool) {
        while isWaiting(), Clock.now < limit() { loop.turn(until: min(limit(), Clock.now + .milliseconds(100))) }
    }

    func ready(_ connection: GRPCClientConnection) {}
    func draining(_ connection: GRPCClientConnection) {}
    func closed(_ connection: GRPCClientConnection, _ reason: String) { lastReason = "\(connection.address): \(reason)" }

    func received(_ message: Bytes, on call: GRPCClientCall) {}
    func ended(_ status: GRPCStatus, on call: GRPCClientCall) { self.status = status }
}
