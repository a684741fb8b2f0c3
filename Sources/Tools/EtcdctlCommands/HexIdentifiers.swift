import CommandLine

/// `--hex` in JSON: the ids of clusters, members and leases become the texts that commands take as arguments. Many readers of JSON round numbers
/// of 64 bits. It works on finished text, so that no answer can be forgotten. The cases say whose id a field `ID` is.
enum HexIdentifiers {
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
            let number = String(decoding: digits, as: UTF8.self)
            guard let id = UInt64(number) ?? Int64(number).map({ UInt64(bitPattern: $0) }) else { continue }
            result += ":\"\(GoText.hex(id, width: width))\"".utf8
            rest = rest.dropFirst(1 + digits.count)
        }
        return result + rest
    }

    /// The least number of digits, as in the simple format; nil for a field that is no id.
    private func width(of field: String) -> Int? {
        switch field {
        case "cluster_id", "member_id", "memberID", "leader": 1
        case "lease": 16
        case "ID", "id": self == .leases ? 16 : 1
        default: nil
        }
    }
}
