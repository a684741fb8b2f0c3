import TextFormats

/// Finds out whether a prefix reaches further than its user may think: `/app` also selects `/apple`, which is its neighbour.
///
/// Decides that this is in doubt only if the prefix ends in a letter or digit, and is the whole name of a key or folder. So `/app-` and a `/ap` that
/// names nothing are taken as they are.
package struct Neighbours {
    package static let slash = UInt8(ascii: "/")

    package let prefix: [UInt8]
    private let endsInName: Bool
    private var isKey = false
    package private(set) var isFolder = false
    private var first: [UInt8]?

    package init(of prefix: [UInt8], among keys: some Sequence<[UInt8]> = []) {
        self.prefix = prefix
        endsInName = Self.endsInName(prefix)
        for key in keys where endsInName { consider(key) }
    }

    package static func endsInName(_ prefix: [UInt8]) -> Bool {
        String(decoding: prefix, as: UTF8.self).last.map { $0.isLetter || $0.isNumber } ?? false
    }

    package mutating func consider(_ key: [UInt8]) {
        guard endsInName, key.starts(with: prefix) else { return }
        if key.count == prefix.count { isKey = true } else if key[prefix.count] == Self.slash { isFolder = true } else { first = first ?? key }
    }

    /// Requires all keys to have been considered.
    package func contains(_ key: [UInt8]) -> Bool {
        (isKey || isFolder) && key.count > prefix.count && key[prefix.count] != Self.slash && key.starts(with: prefix)
    }

    /// The first neighbour that was considered.
    package var example: [UInt8]? { isKey || isFolder ? first : nil }

    /// The beginning of a message.
    package func text(_ neighbour: [UInt8]) -> String {
        "\(GoText.quote(prefix)) also selects keys such as \(GoText.quote(neighbour))"
            + (isFolder ? "; the folder alone is \(GoText.quote(prefix + [Self.slash]))" : "")
    }
}
