import CEtcdSystem
import EtcdBase
import EtcdSystem

/// Which of a name's addresses is tried first, by the rules 1, 5 and 6 of RFC 6724 §6. Equal ones stay in the order of the answer.
enum AddressOrder {
    /// The rows of the policy table (RFC 6724 §2.1) that are in use, from the highest precedence to the lowest.
    private enum Kind: Int {
        case loopbackIPv6, ipv6, ipv4, uniqueLocal

        init(_ address: SocketAddress) {
            let bytes = address.hostBytes
            self = bytes.count == 4 ? .ipv4 : address.isLoopback ? .loopbackIPv6 : bytes[0] & 0xFE == 0xFC ? .uniqueLocal : .ipv6
        }
    }

    static func sorted(_ addresses: [SocketAddress]) -> [SocketAddress] {
        guard addresses.count > 1 else { return addresses }
        let ranked = addresses.enumerated().map { position, address in
            let own = source(for: address)
            let reach = own.map { Kind($0) == Kind(address) ? 0 : 1 } ?? 2
            return (rank: (reach, Kind(address).rawValue, position), address: address)
        }
        return ranked.ordered { $0.rank < $1.rank }.map(\.address)
    }

    /// The own address from which the system would connect; nil without a route. Nothing is sent.
    private static func source(for address: SocketAddress) -> SocketAddress? {
        guard let descriptor = try? Socket.datagrams(to: address) else { return nil }
        defer { close(descriptor) }
        return Socket.localAddress(descriptor)
    }
}
