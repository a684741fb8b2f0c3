/// A name in the DNS, as certificates are compared with it: label by label, and without regard to the case of ASCII letters.
struct HostName: Equatable {
    private let labels: [ArraySlice<UInt8>]

    private static let star: ArraySlice<UInt8> = [UInt8(ascii: "*")]

    init(_ text: some StringProtocol) {
        let lowercase = text.utf8.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
        labels = lowercase.isEmpty ? [] : lowercase.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    }

    private init(labels: some Sequence<ArraySlice<UInt8>>) { self.labels = Array(labels) }

    static func isLetterOrDigit(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
    }

    /// Whether this name of a certificate stands for `host`. `*` as the first label stands for exactly one label, and a dot at the end of
    /// the host is ignored. Texts that are no host names, such as `system:node`, only stand for themselves.
    func matches(_ host: HostName) -> Bool {
        let relative = host.labels.last?.isEmpty == true ? HostName(labels: host.labels.dropLast()) : host
        let fixed = isWildcard ? parent : self
        guard relative.isOrdinary, fixed.isOrdinary else { return self == host && labels.contains { !$0.isEmpty } }
        return fixed == (isWildcard ? relative.parent : relative)
    }

    private var isWildcard: Bool { labels.first == Self.star }
    private var parent: HostName { HostName(labels: labels.dropFirst()) }

    private var isOrdinary: Bool {
        !labels.isEmpty
            && labels.allSatisfy { label in
                !label.isEmpty && label.first != UInt8(ascii: "-") && label.allSatisfy { Self.isLetterOrDigit($0) || "-_".utf8.contains($0) }
            }
    }

    // MARK: Name constraints (RFC 5280 §4.2.1.10)

    /// No label is empty, and all characters are visible.
    var isDomain: Bool { labels.allSatisfy { !$0.isEmpty && $0.allSatisfy { (33...126).contains($0) } } }

    /// A domain, perhaps after a dot.
    var isSubtree: Bool { (isBelowOnly ? parent : self).isDomain }

    /// A subtree that begins with a dot holds the names below its domain, but not the domain itself.
    private var isBelowOnly: Bool { labels.first?.isEmpty == true }

    /// Whether `name` lies in this subtree. The empty one holds all names.
    func contains(_ name: HostName) -> Bool {
        name.labels.count >= labels.count && name.labels.reversed().starts(with: labels.dropFirst(isBelowOnly ? 1 : 0).reversed())
    }

    /// Whether any host that `name` stands for lies in this subtree.
    func overlaps(_ name: HostName) -> Bool { contains(name) || name.isWildcard && labels.count > 1 && parent == name.parent }
}
