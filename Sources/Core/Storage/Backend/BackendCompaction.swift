import EtcdBase
import Synchronization

/// Deletes the rows that a compaction drops, and computes the compaction's hash in the same pass (formats.md §4.5 and §5.1), in
/// slices. Background thread.
///
/// It reads no value of a `LongRow`, and no row of a range that the compaction before has left and this one leaves too (`KeptRows`).
///
/// The key index decides which rows are dropped. The batch of the entry that requested the compaction must be committed before
/// the first slice. After a restart an unfinished compaction runs again from its beginning; the rows that it had deleted no
/// longer appear.
package struct BackendCompaction: Sendable {
    package let revision: Int64
    /// Revision of the compaction before this one; −1 if there was none.
    private let previous: Int64
    /// Those that no slice has passed yet.
    private var dropped: PackedRevisions
    private let keepsNothing: Bool

    /// First row of the next slice.
    private var next = Revision.least
    private var isScheduled = false
    /// The ranges from `next` on in which no row is dropped.
    private var untouched: ArraySlice<KeptRows> = []
    /// The rows that stay, since the last range has ended.
    private var open = KeptRows(from: .least)
    /// The checksum over the rows read. Complete when done, and only if no earlier run of this compaction had deleted rows.
    package private(set) var hash = HashRows.seed
    package private(set) var deletedRows = 0
    /// By the last slice.
    package private(set) var lastDeleted: [Revision] = []

    /// All of `dropped` are ≤ revision. `keepsNothing`: no key was alive at `revision`.
    package init(revision: Int64, previous: Int64, dropped: PackedRevisions, keepsNothing: Bool) {
        precondition(previous < revision)
        assert(dropped.allSatisfy { $0.main <= revision })
        self.revision = revision
        self.previous = previous
        self.dropped = dropped
        self.keepsNothing = keepsNothing
    }

    /// What one slice has found.
    private struct Slice {
        /// In sixteenths of a row that is deleted.
        var budget: Int
        var doomed: [EngineDeletion] = []
        var kept: [KeptRows] = []
    }

    private static let deletionCost = 16

    /// Deletes at most `budgetRows` rows (etcd: 1000) and commits once if there was anything to delete. After an error the slice
    /// may be repeated. `exports`: of those that are under way.
    package mutating func step(_ writer: BackendWriter, budgetRows: Int = 1000, keepingFor exports: [CompactedRows] = []) throws(BackendError)
        -> JobProgress
    {
        precondition(budgetRows > 0)
        try schedule(writer)
        var after = self
        var slice = Slice(budget: min(budgetRows, .max / Self.deletionCost) * Self.deletionCost)
        defer { for export in exports { export.endChunk() } }
        let isLast = try writer.scan { after.advance(&slice, $0, exports) }
        if !slice.doomed.isEmpty || isLast { try writer.write(deleting: slice.doomed, finished: isLast ? revision : nil) }
        if case .lmdb(let store) = writer.engine { store.keptRows.withLock { $0 += slice.kept } }
        self = after
        deletedRows += slice.doomed.count
        lastDeleted = slice.doomed.map(\.revision)
        return isLast ? .done : .more
    }

    /// Returns true at the end.
    private mutating func advance(_ slice: inout Slice, _ reader: borrowing EngineReader, _ exports: [CompactedRows]) -> Bool {
        let end = Revision(main: revision + 1, sub: 0)
        while next < end {
            guard slice.budget > 0 else { return false }
            if let known = untouched.first, known.range.lowerBound == next {
                untouched.removeFirst()
                if open.count + known.count > KeptRows.countMax || open.hasTombstone { endRange(&slice) }
                hash = known.part.checksum(continuing: hash)
                open.add(known)
                next = known.range.upperBound
                slice.budget -= 1
                continue
            }
            let stop = untouched.first?.range.lowerBound ?? end
            let isAll = reader.scanRows(from: next, before: stop, .outline) { row, isTombstone, bytes, long in
                next = row
                guard slice.budget > 0 else { return false }
                if open.count == KeptRows.countMax { endRange(&slice) }
                slice.budget -= 1
                guard visit(row, isTombstone, bytes, long) else { return true }
                slice.doomed.append(EngineDeletion(revision: row, isTombstone: isTombstone))
                slice.budget -= Self.deletionCost - 1
                for export in exports where export.wanted.contains(row) {
                    if long == nil { export.add(row, isTombstone, bytes) } else if let whole = reader.row(at: row) { export.add(row, false, whole) }
                }
                // Commits wait while these are written to a file, so a long row counts as many.
                slice.budget -= exports.count * ((long?.byteCount ?? bytes.byteCount) / 8192) * Self.deletionCost
                return true
            }
            guard isAll else { return false }
            next = stop
        }
        endRange(&slice)
        return true
    }

    private mutating func endRange(_ slice: inout Slice) {
        open.range = open.range.lowerBound..<next
        if !open.hasTombstone, !open.range.isEmpty { slice.kept.append(open) }
        open = KeptRows(from: next)
    }

    /// Adds the row to the hash unless it does not count; returns true if the row is to be deleted.
    private mutating func visit(_ row: Revision, _ isTombstone: Bool, _ bytes: RawSpan, _ long: LongRow?) -> Bool {
        dropped.remove(before: row)
        let isDropped = dropped.first == row
        let isLeftOut = row.main <= previous && ((isDropped && !keepsNothing) || (isTombstone && row.main == previous))
        if !isLeftOut { hash = HashRows.sum(hash, row, isTombstone, bytes, long) }
        if !isDropped { open.add(row, isTombstone, bytes, long) }
        return isDropped
    }

    /// The store has none until this compaction adds its own, so that none is outdated if it fails.
    private mutating func takeUntouchedRanges(of writer: BackendWriter) {
        guard case .lmdb(let store) = writer.engine else { return }
        var ahead: PackedRevisions = dropped
        let ranges = store.keptRows.withLock { exchange(&$0, with: []) }.filter { kept in
            ahead.remove(before: kept.range.lowerBound)
            let isTouched = ahead.first.map { $0 < kept.range.upperBound } ?? false
            return !isTouched && kept.range.upperBound <= Revision(main: revision + 1, sub: 0)
        }
        untouched = ranges[...]
    }

    /// A compaction that a log entry requested is already recorded (`Backend.scheduleCompaction`); this records one that a caller
    /// starts without an entry.
    private mutating func schedule(_ writer: BackendWriter) throws(BackendError) {
        guard !isScheduled else { return }
        let stored = try writer.value(.meta, key: MetaKey.scheduledCompactRevision.bytes).flatMap { RevisionKey.decode($0.rawSpan)?.revision }
        if (stored?.main ?? 0) < revision {
            try writer.put(.meta, key: MetaKey.scheduledCompactRevision.bytes, value: RevisionKey(Revision(main: revision, sub: 0)).array)
        }
        takeUntouchedRanges(of: writer)
        isScheduled = true
    }
}
