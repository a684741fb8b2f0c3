import CEtcdSystem
import EtcdSystem
import Glibc

extension SocketAddress {
    /// Whether a connection to this address ends at a listener that is bound to `listener`.
    package func leads(to listener: SocketAddress) -> Bool {
        if case .unix(let path) = self, case .unix(let own) = listener { return path == own }
        guard isTCP, port == listener.port else { return false }
        // Linux takes a connection to "no address" as one to itself.
        if hostBytes.allSatisfy({ $0 == 0 }) { return loopbackOfFamily.leads(to: listener) }
        if hostBytes == listener.hostBytes { return true }
        // A listener on all addresses has those of this machine.
        return listener.hostBytes.allSatisfy { $0 == 0 } && isOfThisMachine
    }

    private var loopbackOfFamily: SocketAddress {
        hostBytes.count == 4 ? .loopback(port: port ?? 0) : .loopbackIPv6(port: port ?? 0)
    }

    /// The system binds sockets to the machine's own addresses only.
    private var isOfThisMachine: Bool {
        let address: SocketAddress =
            switch self {
            case .ipv4(let host, _): .ipv4(host, port: 0)
            case .ipv6(let host, let scope, _): .ipv6(host, scope: scope, port: 0)
            case .unix: self
            }
        let descriptor = socket(family, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return unsafe address.withKernelAddress { unsafe bind(descriptor, $0, $1) } == 0
    }
}
