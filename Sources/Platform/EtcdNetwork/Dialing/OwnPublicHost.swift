import EtcdSystem
import Synchronization

/// The host by which others reach this machine through NAT. Many routers do not send a machine's connections back to it, so all dialers of the
/// process connect to a local address instead. Certificates are still verified for the public host.
package struct OwnPublicHost: Sendable {
    private let host: String
    private let ports: [UInt16]
    private let local: SocketAddress

    private static let current: Mutex<OwnPublicHost?> = .init(nil)

    package static func declare(_ host: String, ports: [UInt16], listeningOn local: SocketAddress) {
        current.withLock { $0 = OwnPublicHost(host: host, ports: ports, local: local.isWildcard ? .loopback(port: 0) : local) }
    }

    static func address(for target: Dialer.Target) -> SocketAddress {
        guard let own = current.withLock({ $0 }), own.host == target.host, let port = target.address.port, own.ports.contains(port) else {
            return target.address
        }
        return own.local.with(port: port)
    }
}
