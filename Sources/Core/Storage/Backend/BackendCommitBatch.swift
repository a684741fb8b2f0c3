import EtcdBase

/// Everything written between two seals, and the log position that it reaches; committed in one transaction. Immutable: the
/// replica thread reads it as overlay while the background thread writes it to disk.
package final class CommitBatch: Sendable {
    /// Ascends with each seal of one `Backend`.
    package struct ID: Comparable, Hashable, Sendable {
        package let rawValue: UInt64
        package static func < (a: ID, b: ID) -> Bool { a.rawValue < b.rawValue }
    }

    package let id: ID
    /// The log position whose effects end with this batch; stored with it.
    package let appliedIndex: LogIndex
    package let appliedTerm: Term
    package let operations: Int
    let rows: RowTable
    /// By raw value of the bucket.
    let changes: [BucketChanges]

    init(id: ID, appliedIndex: LogIndex, appliedTerm: Term, operations: Int, rows: RowTable, changes: [BucketChanges]) {
        assert(changes.count == Bucket.allCases.count)
        self.id = id
        self.appliedIndex = appliedIndex
        self.appliedTerm = appliedTerm
        self.operations = operations
        self.rows = rows
        self.changes = changes
    }

    /// Bytes of keys and values.
    package var byteCount: Int { rows.bytes.count + changes.reduce(0) { $0 + $1.byteCount } }
}

/// The latest state of each key of one bucket (not `key`) that was written since the last seal.
struct BucketChanges: Sendable {
    enum Change: Sendable {
        case put([UInt8])
        case delete
    }

    private(set) var latest: [[UInt8]: Change] = [:]
    /// Deletions that come before the changes in `latest`.
    private(set) var removals: [NumberedKeys] = []
    private(set) var byteCount = 0

    static let none = [BucketChanges](repeating: BucketChanges(), count: Bucket.allCases.count)

    /// `latest`, together with the removals.
    var all: [[UInt8]: Change] {
        var all: [[UInt8]: Change] = latest
        for keys in removals { all.merge(keys.numbers.lazy.map { (NumberedKeys.key(keys.prefix, $0), .delete) }) { later, _ in later } }
        return all
    }

    subscript(key: [UInt8]) -> Change? { latest[key] ?? (removals.contains { $0.contains(key) } ? .delete : nil) }

    /// Returns by how much `byteCount` grows.
    mutating func remove(_ keys: NumberedKeys) -> Int {
        for key in latest.keys.filter(keys.contains) { latest[key] = nil }
        removals.append(keys)
        byteCount += keys.numbers.count * NumberedKeys.keyBytes
        return keys.numbers.count * NumberedKeys.keyBytes
    }

    /// Returns by how much `byteCount` grows.
    @discardableResult
    mutating func set(_ key: [UInt8], _ change: Change) -> Int {
        var added = key.count
        if case .put(let value) = change { added += value.count }
        byteCount += added
        latest[key] = change
        return added
    }
}
