/// A pattern for whole keys: `*` stands for any bytes but `/`, `**` for any bytes, and `\` makes the next byte an ordinary one.
package struct KeyPattern {
    private enum Part: Equatable {
        case byte(UInt8)
        case name
        case path
    }

    private var parts: [Part] = []
    /// What all matching keys begin with.
    package private(set) var prefix: [UInt8] = []

    init(_ text: [UInt8]) {
        var rest = text[...]
        while let byte = rest.popFirst() {
            if byte != UInt8(ascii: "*") {
                let meant = byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte
                if prefix.count == parts.count { prefix.append(meant) }
                parts.append(.byte(meant))
            } else if parts.last == .name {
                parts[parts.count - 1] = .path
            } else {
                parts.append(.name)
            }
        }
    }

    /// The pattern that matches only this key.
    package static func escaping(_ key: [UInt8]) -> [UInt8] { key.flatMap { #"*\"#.utf8.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] } }

    /// Takes time in proportion to the key's length times the pattern's.
    package func matches(_ key: [UInt8]) -> Bool {
        guard key.starts(with: prefix) else { return false }
        // For each length, whether the parts so far match that many bytes after the prefix.
        var reached = [true] + [Bool](repeating: false, count: key.count - prefix.count)
        let lengths = 1..<reached.count
        for part in parts[prefix.count...] {
            if case .byte(let byte) = part {
                for length in lengths.reversed() { reached[length] = reached[length - 1] && key[prefix.count + length - 1] == byte }
                reached[0] = false
            } else {
                for length in lengths where reached[length - 1] && (part == .path || key[prefix.count + length - 1] != UInt8(ascii: "/")) {
                    reached[length] = true
                }
            }
        }
        return reached[reached.count - 1]
    }
}
