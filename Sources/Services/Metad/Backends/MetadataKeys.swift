import EtcdClientCore

/// Decides which keys of the cluster are data, mappings and rules (Tests/Contract/metad.md).
struct MetadataKeys {
    /// Has the mappings and rules of all groups. It is never data.
    static let reserved = MetadataPath("/_metad".utf8)

    private let data: [UInt8]
    private let mapping: [UInt8]
    private let rules: [UInt8]

    init(prefix: MetadataPath, group: MetadataPath) {
        data = prefix.bytes
        mapping = Self.reserved.bytes + "/mapping".utf8 + group.bytes
        rules = Self.reserved.bytes + "/rule".utf8 + group.bytes
    }

    /// Without a last slash.
    func prefix(of space: MetadataSpace) -> [UInt8] {
        switch space {
        case .data: data
        case .mapping: mapping
        case .rules: rules
        }
    }

    /// The ranges to follow. Without a prefix, that of the data contains the others.
    var ranges: [RawKeyRange] { (data.isEmpty ? [data] : [data, mapping, rules]).map { .prefix($0 + [MetadataPath.slash]) } }

    static func isReserved(_ key: [UInt8]) -> Bool { isBelow(key, reservedBytes) || key == reservedBytes }

    private static let reservedBytes = reserved.bytes

    private static func isBelow(_ key: [UInt8], _ prefix: [UInt8]) -> Bool {
        key.count > prefix.count && key[prefix.count] == MetadataPath.slash && key.starts(with: prefix)
    }

    /// Nil for a key of another group.
    func change(of key: [UInt8], _ kind: MetadataChange.Kind) -> MetadataChange? {
        let spaces: [MetadataSpace] = Self.isReserved(key) ? [.mapping, .rules] : [.data]
        guard let space = spaces.first(where: { Self.isBelow(key, prefix(of: $0)) }) else { return nil }
        return MetadataChange(space: space, key: Array(key.dropFirst(prefix(of: space).count)), kind: kind)
    }

    /// The keys at and below `path`, in ascending order.
    func ranges(of path: MetadataPath, in space: MetadataSpace) -> [RawKeyRange] {
        let key = prefix(of: space) + path.bytes
        let below = RawKeyRange.prefix(key + [MetadataPath.slash])
        guard key.isEmpty else { return path.names.isEmpty ? [below] : [.range(key, key + [0]), below] }
        let own = RawKeyRange.prefix(Self.reservedBytes + [MetadataPath.slash])
        return [.range(below.key, Self.reservedBytes), .range(Self.reservedBytes + [0], own.key), .range(own.end, below.end)]
    }
}
