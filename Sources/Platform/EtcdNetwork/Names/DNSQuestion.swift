import EtcdBase

/// What a DNS server is asked, and the message that asks it (RFC 1035 §4.1).
package struct DNSQuestion: Hashable, Sendable {
    /// The types A, PTR, AAAA and SRV.
    package enum Kind: UInt16, Sendable {
        case ipv4 = 1
        case name = 12
        case ipv6 = 28
        case service = 33
    }

    /// Complete, without a dot at its end.
    package let name: String
    package let kind: Kind

    /// The longest answer that crosses every IPv6 network in one packet.
    private static let datagramBytes: Int32 = 1232

    package init(_ name: String, _ kind: Kind) {
        precondition(Self.isName(name))
        self.name = name
        self.kind = kind
    }

    /// Whether it can be a host's or a service's name: labels of letters, digits, hyphens and underscores within the lengths of RFC 1035 §2.3.4.
    static func isName(_ text: String) -> Bool {
        // Such names are never asked of DNS (RFC 7686 §2).
        text.utf8.count <= 253 && !text.lowercased().hasSuffix(".onion")
            && text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
                (1...63).contains(label.utf8.count) && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
            }
    }

    /// The name under which the names of an address are found (RFC 1035 §3.5, RFC 3596 §2.5).
    static func reverseName(_ address: [UInt8]) -> String {
        guard address.count == 16 else { return address.reversed().map { "\($0)." }.joined() + "in-addr.arpa" }
        return address.reversed().map { "\(String($0 & 15, radix: 16)).\(String($0 >> 4, radix: 16))." }.joined() + "ip6.arpa"
    }

    /// `usesEDNS`: tells the server that answers over UDP may have more than 512 bytes (RFC 6891).
    package func message(id: UInt16, usesEDNS: Bool) -> [UInt8] {
        DNSMessage.asking(self, id: id, datagramBytes: usesEDNS ? Self.datagramBytes : 0)
    }
}

extension UInt16 {
    var networkBytes: [UInt8] { [UInt8(self >> 8), UInt8(self & 255)] }
}
