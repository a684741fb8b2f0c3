import EtcdSystem
import Synchronization

/// Counts the connections of each host behind one listener. Any thread may use it.
///
/// The addresses of an IPv6 network of 64 bits count as one host: a single machine can use them all.
package final class ConnectionHosts: Sendable {
    /// The connections share the object, so that a look at the number takes no lock.
    package final class Host: Sendable {
        fileprivate let address: [UInt8]
        fileprivate let count = Atomic(0)

        fileprivate init(_ address: [UInt8]) { self.address = address }

        package var connections: Int { count.load(ordering: .relaxed) }
    }

    private let hosts = Mutex<[[UInt8]: Host]>([:])

    package init() {}

    /// The host has one more connection. Connections without an address, such as those of Unix sockets, have one host.
    package func join(_ address: SocketAddress?) -> Host {
        let key = Self.key(address)
        return hosts.withLock { hosts in
            let host = hosts[key] ?? Host(key)
            host.count.wrappingAdd(1, ordering: .relaxed)
            hosts[key] = host
            return host
        }
    }

    /// Of the host of `address`.
    package func connections(of address: SocketAddress?) -> Int {
        let key = Self.key(address)
        return hosts.withLock { $0[key]?.connections ?? 0 }
    }

    private static func key(_ address: SocketAddress?) -> [UInt8] { Array((address?.hostBytes ?? []).prefix(8)) }

    package func leave(_ host: Host) {
        hosts.withLock { hosts in
            host.count.wrappingSubtract(1, ordering: .relaxed)
            if host.connections == 0 { hosts[host.address] = nil }
        }
    }
}
