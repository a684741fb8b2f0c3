import EtcdBase
import EtcdNetwork
import EtcdSystem

/// Finds out whether a member accepts connections. Loop's thread.
///
/// Short attempts notice quickly that a nearby member has left or returned. One long attempt runs alongside them, for a distant member.
final class TunnelProbe: ConnectorDelegate {
    private unowned let server: TunnelServer
    private let target: ServiceRecord
    /// The running attempts, by their timeouts.
    private var attempts: [Interval: Connector] = [:]

    init(_ target: ServiceRecord, _ server: TunnelServer) {
        self.target = target
        self.server = server
    }

    var isRunning: Bool { !attempts.isEmpty }

    /// Starts the attempts that are not running.
    func start() {
        for timeout in [TunnelServer.attemptDelay, TunnelServer.connectTimeout] where attempts[timeout] == nil {
            let connector: Connector = server.connector(to: target, timeout: timeout)
            attempts[timeout] = connector
            connector.start(self)
        }
    }

    func cancel() {
        for connector in attempts.values { connector.cancel() }
        attempts = [:]
    }

    func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress) {
        server.note(target, isReachable: true, "")
    }

    func connector(_ connector: Connector, failed failure: Connector.Failure) {
        attempts = attempts.filter { $0.value !== connector }
        server.note(target, isReachable: false, failure.description)
    }
}
