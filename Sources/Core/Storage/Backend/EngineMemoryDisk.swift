import EtcdBase
import Synchronization

/// The store without a disk, for tests and the simulator. Committed data survives the `Backend`s that read it: to simulate a
/// crash, drop the `Backend` and make another one over the same disk.
package final class MemoryDisk: Sendable {
    private let state: Mutex<MemoryState>

    package init() { state = Mutex(MemoryState()) }

    /// Another store with the same contents, as of the last commit.
    package func copy() -> MemoryDisk {
        let copy = MemoryDisk()
        let contents = snapshot()
        copy.change { $0 = contents }
        return copy
    }

    /// As of the last commit; later commits do not change it.
    func snapshot() -> MemoryState { state.withLock { $0 } }

    func change(_ body: (inout MemoryState) -> Void) { state.withLock { body(&$0) } }
}

/// The committed contents of a `MemoryDisk`.
struct MemoryState: Sendable {
    /// Ascending; none of them is empty.
    private(set) var tables: [RowTable] = []
    /// By raw value of the bucket; that of `key` stays empty.
    private(set) var buckets = [[[UInt8]: [UInt8]]](repeating: [:], count: Bucket.allCases.count)
    private(set) var byteCount = 0

    /// Tables with fewer rows than this are joined with later ones, so that many small commits don't make many tables.
    private static let joinBelow = 512

    mutating func apply(_ batch: CommitBatch) {
        append(batch.rows)
        for bucket in Bucket.allCases {
            for (key, change) in batch.changes[Int(bucket.rawValue)].all {
                switch change {
                case .put(let value): put(bucket, key: key, value: value)
                case .delete: delete(bucket, key: key)
                }
            }
        }
    }

    mutating func put(_ bucket: Bucket, key: [UInt8], value: [UInt8]) {
        delete(bucket, key: key)
        buckets[Int(bucket.rawValue)][key] = value
        byteCount += key.count + value.count
    }

    mutating func delete(_ bucket: Bucket, key: [UInt8]) {
        guard let old = buckets[Int(bucket.rawValue)].removeValue(forKey: key) else { return }
        byteCount -= key.count + old.count
    }

    mutating func append(_ rows: RowTable) {
        guard let first = rows.first else { return }
        byteCount += rows.bytes.count + rows.entries.count * RevisionKey.byteCount
        if let last = tables.last?.last { precondition(last < first, "rows must ascend") }
        // Joining only with tables that are not much larger copies each row a few times in all, not at every commit.
        var count = rows.entries.count
        var place = tables.count
        while place > 0, tables[place - 1].entries.count < min(Self.joinBelow, 2 * count) {
            place -= 1
            count += tables[place].entries.count
        }
        let joined = place < tables.count ? Self.joined(tables[place...] + [rows]) { _ in true } : rows
        tables.removeSubrange(place...)
        tables.append(joined)
    }

    /// Removes rows; `revisions` ascends.
    mutating func remove(_ revisions: [Revision]) {
        var rest = revisions[...]
        var kept: [RowTable] = []
        for table in tables {
            guard let last = table.last, let next = rest.first, next <= last else {
                kept.append(table)
                continue
            }
            let shorter = Self.joined([table]) { revision in
                while let next = rest.first, next < revision { rest.removeFirst() }
                return rest.first != revision
            }
            byteCount -= table.bytes.count - shorter.bytes.count
            byteCount -= (table.entries.count - shorter.entries.count) * RevisionKey.byteCount
            if !shorter.entries.isEmpty { kept.append(shorter) }
        }
        tables = kept
    }

    private static func joined(_ tables: some Collection<RowTable>, keeping isKept: (Revision) -> Bool) -> RowTable {
        var entries: [RowEntry] = []
        var bytes = ByteBuffer(capacity: tables.reduce(0) { $0 + $1.bytes.count })
        for table in tables {
            for var entry in table.entries where isKept(entry.revision) {
                let start = bytes.count
                bytes.append(table.span(entry))
                entry.offset = start
                entries.append(entry)
            }
        }
        return RowTable(entries: entries, bytes: bytes.freeze())
    }
}

extension MemoryState {
    /// The table that would hold `revision`.
    func table(of revision: Revision) -> Int? {
        var low = 0
        var high = tables.count
        while low < high {
            let middle = (low + high) / 2
            if (tables[middle].last ?? .greatest) < revision { low = middle + 1 } else { high = middle }
        }
        return low < tables.count ? low : nil
    }
}
