import EtcdBase

/// HashKV (formats.md §5.1) in slices: the checksum over all rows with main ≤ revision except those that the index excludes. No
/// compaction may run meanwhile. Background thread; what is hashed must be committed before the first slice.
package struct HashRows: Sendable {
    private let revision: Int64
    private let skipped: [Revision]
    private let extent: RowExtent
    private var next = Revision.least
    private var nextSkipped = 0
    /// Complete when done.
    package private(set) var hash = HashRows.seed

    /// The checksum of the bucket's name.
    static let seed = CRC32C.checksum(Array(Bucket.key.name.utf8).rawSpan)

    /// `skipped` ascends. Without `readsValues` a `LongRow` counts by its stored checksum: the same hash, but damage of its pages is not found.
    package init(revision: Int64, skipped: [Revision], readsValues: Bool = true) {
        assert(zip(skipped, skipped.dropFirst()).allSatisfy { $0 <= $1 })
        self.revision = revision
        self.skipped = skipped
        extent = readsValues ? .verified : .outline
    }

    package mutating func step(_ writer: BackendWriter, budgetRows: Int = 10_000) throws(BackendError) -> JobProgress {
        precondition(budgetRows > 0)
        var slice = self
        var rest = budgetRows
        let end = revision == .max ? Revision.greatest : Revision(main: revision + 1, sub: 0)
        let isLast = try writer.scan { reader in
            reader.scanRows(from: next, before: end, extent) { row, isTombstone, bytes, long in
                guard rest > 0 else {
                    slice.next = row
                    return false
                }
                rest -= Self.cost(of: bytes)
                while slice.nextSkipped < slice.skipped.count, slice.skipped[slice.nextSkipped] < row { slice.nextSkipped += 1 }
                let isSkipped = slice.nextSkipped < slice.skipped.count && slice.skipped[slice.nextSkipped] == row
                if !isSkipped { slice.hash = HashRows.sum(slice.hash, row, isTombstone, bytes, long) }
                return true
            }
        }
        self = slice
        return isLast ? .done : .more
    }

    /// Commits wait for a slice, so a long row counts as many.
    static func cost(of row: RawSpan) -> Int { 1 + row.byteCount / 1024 }

    /// With `long`, the bytes are not used.
    static func sum(_ hash: UInt32, _ row: Revision, _ isTombstone: Bool, _ bytes: RawSpan, _ long: LongRow? = nil) -> UInt32 {
        var key = RevisionKey(row, tombstone: isTombstone)
        if let long { return CRC32C.Part(sum: long.sum, byteCount: key.byteCount + long.byteCount).checksum(continuing: hash) }
        let withKey = key.withSpan { CRC32C.checksum(continuing: hash, $0) }
        return CRC32C.checksum(continuing: withKey, bytes)
    }
}
