import EtcdSystem

/// The IP address by which a client is known. An IPv4-mapped address is the IPv4 address, and a zone does not count.
struct HostAddress: Equatable {
    /// Four or 16, in network order.
    let bytes: [UInt8]
    /// The one spelling that connections have.
    let text: String

    /// An address alone: no name, port, zone or brackets.
    init?(_ text: some Collection<UInt8>) {
        guard text.count <= 45, text.allSatisfy("0123456789abcdefABCDEF.:".utf8.contains),
            let address = SocketAddress(numericHost: String(decoding: text, as: UTF8.self), port: 0)
        else { return nil }
        bytes = address.hostBytes
        self.text = Self.host(of: Array(address.description.utf8))
    }

    /// The host in `10.0.0.1:80`, `[::1]:80` or `[fe80::1%2]:80`.
    static func host(of address: [UInt8]) -> String {
        guard address.first == UInt8(ascii: "[") else { return String(decoding: address.prefix { $0 != UInt8(ascii: ":") }, as: UTF8.self) }
        return String(decoding: address.dropFirst().prefix { $0 != UInt8(ascii: "]") && $0 != UInt8(ascii: "%") }, as: UTF8.self)
    }
}
