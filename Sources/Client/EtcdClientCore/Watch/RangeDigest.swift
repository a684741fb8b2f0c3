import EtcdWire

/// Tells whether two states of a range are equal, with two numbers for each key in place of the key and its value.
struct RangeDigest: Equatable {
    private var rows: [Int: Int] = [:]

    init(_ keys: [Mvccpb.KeyValue] = []) {
        rows.reserveCapacity(keys.count)
        for row in keys { put(row) }
    }

    mutating func apply(_ event: Mvccpb.Event) {
        guard let row = event.kv else { return }
        if event.type == .delete { rows[Self.hash(row.key)] = nil } else { put(row) }
    }

    private mutating func put(_ row: Mvccpb.KeyValue) {
        rows[Self.hash(row.key)] = Self.hash(row.value, [row.createRevision, row.modRevision, row.version, row.lease])
    }

    private static func hash(_ bytes: [UInt8], _ numbers: [Int64] = []) -> Int {
        var hasher: Hasher = Hasher()
        unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        for number in numbers { hasher.combine(number) }
        return hasher.finalize()
    }
}
