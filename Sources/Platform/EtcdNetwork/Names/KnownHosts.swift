import EtcdSystem
import Synchronization

/// Addresses that this process has from a source which is more current than DNS, such as the API server of Kubernetes. They come first.
package enum KnownHosts {
    private static let addresses: Mutex<[String: SocketAddress]> = Mutex([:])

    /// Takes numeric addresses by host name.
    package static func replace(with hosts: [String: String]) {
        let parsed: [String: SocketAddress] = hosts.compactMapValues { SocketAddress(numericHost: $0, port: 0) }
        addresses.withLock { $0 = parsed }
    }

    static func address(of name: String) -> SocketAddress? { addresses.withLock { $0[name] } }

    static func names(of address: SocketAddress) -> [String] {
        addresses.withLock { known in known.filter { $0.value.hostText == address.hostText }.map(\.key) }
    }
}
