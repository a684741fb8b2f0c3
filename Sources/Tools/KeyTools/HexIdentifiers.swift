import EtcdBase
import TextFormats

/// `--hex` in JSON and fields: the ids of clusters, members and leases become the texts that commands take as arguments. Many readers of JSON round numbers
/// of 64 bits. It works on finished text, so that no answer can be forgotten. The cases say whose id a field `ID` is.
package enum HexIdentifiers {
    case members, leases

    /// `json` has no white space between its parts.
    func rewrite(_ json: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        var rest = json[...]
        while let start = rest.firstIndex(of: UInt8(ascii: "\"")) {
            var end = start + 1
            while json[end] != UInt8(ascii: "\"") { end += json[end] == UInt8(ascii: "\\") ? 2 : 1 }
            result += rest[...end]
            rest = json[(end + 1)...]
            guard rest.first == UInt8(ascii: ":"), let width = width(of: String(decoding: json[(start + 1)..<end], as: UTF8.self)) else { continue }
            let digits = rest.dropFirst().prefix { $0 == UInt8(ascii: "-") || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            guard let id = Self.id(String(decoding: digits, as: UTF8.self)) else { continue }
            result += ":\"\(GoText.hex(id, width: width))\"".utf8
            rest = rest.dropFirst(1 + digits.count)
        }
        return result + rest
    }

    /// `fields` has a line `"Name" : value` for each. There etcd's tool leaves the leader's id decimal.
    func rewrite(fields: String) -> String {
        fields.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            let words = line.split(separator: " ")
            guard words.count == 3, let width = width(of: String(words[0].dropFirst().dropLast())), let id = Self.id(String(words[2])) else {
                return String(line)
            }
            return "\(words[0]) : \(GoText.hex(id, width: width))"
        }.joined(separator: "\n")
    }

    /// A negative id may have a sign, or be its two's complement, which is what `hex` prints.
    package static func lease(_ text: String) throws(GoTextError) -> Int64 {
        if let bits = try? GoText.uint(text, radix: 16) { return Int64(bitPattern: bits) }
        return try GoText.int(text, radix: 16)
    }

    private static func id(_ number: String) -> UInt64? { UInt64(number) ?? Int64(number).map { UInt64(bitPattern: $0) } }

    /// The least number of digits, as in the simple format; nil for a field that is no id.
    private func width(of field: String) -> Int? {
        switch field {
        case "cluster_id", "member_id", "memberID", "leader", "ClusterID", "MemberID": 1
        case "lease", "Lease", "PrevLease": 16
        case "ID", "id": self == .leases ? 16 : 1
        default: nil
        }
    }
}
