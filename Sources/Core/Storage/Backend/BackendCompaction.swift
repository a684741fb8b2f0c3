import EtcdBase

/// Deletes the rows that a compaction drops, and computes the compaction's hash in the same pass (formats.md §4.5 and §5.1), in
/// slices. Background thread.
///
/// The key index decides which rows are dropped. The batch of the entry that requested the compaction must be committed before
/// the first slice. After a restart an unfinished compaction runs again from its beginning; the rows that it had deleted no
/// longer appear.
package struct BackendCompaction: Sendable {
    package let revision: Int64
    /// Revision of the compaction before this one; −1 if there was none.
    private let previous: Int64
    private let dropped: [Revision]
    private let keepsNothing: Bool

    /// First row of the next slice.
    private var next = Revision.least
    /// First of `dropped` at or after `next`.
    private var nextDropped = 0
    private var isScheduled = false
    /// The checksum over the rows read. Complete when done, and only if no earlier run of this compaction had deleted rows.
    package private(set) var hash = HashRows.seed
    package private(set) var deletedRows = 0

    /// `dropped` ascends, all ≤ revision. `keepsNothing`: no key was alive at `revision`.
    package init(revision: Int64, previous: Int64, dropped: [Revision], keepsNothing: Bool) {
        precondition(previous < revision)
        assert(zip(dropped, dropped.dropFirst()).allSatisfy { $0 < $1 } && (dropped.last?.main ?? 0) <= revision)
        self.revision = revision
        self.previous = previous
        self.dropped = dropped
        self.keepsNothing = keepsNothing
    }

    /// Processes about `budgetRows` rows (etcd: 1000) and commits once if there was anything to delete. After an error the slice
    /// may be repeated. `exports`: of those that are under way.
    package mutating func step(_ writer: BackendWriter, budgetRows: Int = 1000, keepingFor exports: [CompactedRows] = []) throws(BackendError)
        -> JobProgress
    {
        precondition(budgetRows > 0)
        try schedule(writer)
        var slice = self
        var doomed: [EngineDeletion] = []
        var rest = budgetRows
        defer { for export in exports { export.endChunk() } }
        let isLast = try writer.readRows(from: next, before: Revision(main: revision + 1, sub: 0)) { row, isTombstone, bytes in
            guard rest > 0 else {
                slice.next = row
                return false
            }
            rest -= 1
            guard slice.visit(row, isTombstone, bytes) else { return true }
            doomed.append(EngineDeletion(revision: row, isTombstone: isTombstone))
            for export in exports { export.add(row, isTombstone, bytes) }
            // Commits wait while these are written to a file, so a long row counts as many.
            rest -= exports.count * (bytes.byteCount / 8192)
            return true
        }
        if !doomed.isEmpty || isLast { try writer.write(deleting: doomed, finished: isLast ? revision : nil) }
        self = slice
        deletedRows += doomed.count
        return isLast ? .done : .more
    }

    /// Adds the row to the hash unless it does not count; returns true if the row is to be deleted.
    private mutating func visit(_ row: Revision, _ isTombstone: Bool, _ bytes: RawSpan) -> Bool {
        while nextDropped < dropped.count, dropped[nextDropped] < row { nextDropped += 1 }
        let isDropped = nextDropped < dropped.count && dropped[nextDropped] == row
        let isLeftOut = row.main <= previous && ((isDropped && !keepsNothing) || (isTombstone && row.main == previous))
        if !isLeftOut { hash = HashRows.sum(hash, row, isTombstone, bytes) }
        return isDropped
    }

    /// A compaction that a log entry requested is already recorded (`Backend.scheduleCompaction`); this records one that a caller
    /// starts without an entry.
    private mutating func schedule(_ writer: BackendWriter) throws(BackendError) {
        guard !isScheduled else { return }
        let stored = try writer.value(.meta, key: MetaKey.scheduledCompactRevision.bytes).flatMap { RevisionKey.decode($0.rawSpan)?.revision }
        if (stored?.main ?? 0) < revision {
            try writer.put(.meta, key: MetaKey.scheduledCompactRevision.bytes, value: RevisionKey(Revision(main: revision, sub: 0)).array)
        }
        isScheduled = true
    }
}
