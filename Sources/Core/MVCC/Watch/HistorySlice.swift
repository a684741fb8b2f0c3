import EtcdBase
import EtcdWire
import Storage

/// The rows of one catch-up slice, which a reader's thread reads for watchers that are far behind.
///
/// One thread at a time has it: the hub does not touch it between handing it out and hearing that it has run.
package final class HistorySlice: @unchecked Sendable {
    /// The revisions to scan.
    struct Extent {
        let start: Int64
        let last: Int64
        /// Only these have changes of the watched keys. Nil: any may.
        let revisions: [Int64]?
        let limits: WatchLimits
    }

    let extent: Extent
    let watchers: [UInt32]
    /// A later compaction may have removed rows before they were read.
    let compactRevision: Int64
    /// A copy of the watchers' keys.
    var selectors: WatchSelectors
    private var source: DetachedRows?
    var rows: ChangeSet = .init()
    /// The last revision that was read. Nil: the reader could not read them, and the hub has to.
    private(set) var end: Int64?

    init(_ extent: Extent, watchers: [UInt32], compactRevision: Int64, from source: DetachedRows, seed: UInt64) {
        (self.extent, self.watchers, self.compactRevision, self.source) = (extent, watchers, compactRevision, source)
        selectors = WatchSelectors(seed: seed)
    }

    /// On any thread.
    package func run() {
        guard let backend = try? source.take()?.open() else { return }
        var found: [UInt32] = []
        end = Self.read(extent, from: backend, into: &rows) { key, _ in
            found.removeAll(keepingCapacity: true)
            selectors.match(key, into: &found)
            return !found.isEmpty
        }
    }

    /// Copies the wanted rows, always of whole transactions. Returns the last revision that was read, or nil if the backend is damaged.
    /// `isWanted` also gets the place that the row would have in `rows`.
    static func read(_ extent: Extent, from backend: borrowing Backend, into rows: inout ChangeSet, isWanted: (RawSpan, Int) -> Bool) -> Int64? {
        var (seen, end, lastMain): (Int, Int64, Int64) = (0, extent.last, extent.start)
        for (first, last) in extent.revisions?.map({ ($0, $0) }) ?? [(extent.start, extent.last)] where end == extent.last && first <= end {
            backend.scanOutlines(from: Revision(main: first, sub: 0), through: Revision(main: last, sub: .max)) { revision, isTombstone, row, long in
                if revision.main != lastMain, seen >= extent.limits.sliceRows || rows.bytes.count >= extent.limits.sliceBytes {
                    end = lastMain
                    return false
                }
                guard let view = try? Mvccpb.KeyValue.View(decoding: row) else {
                    backend.noteDamaged(revision)
                    return false
                }
                (lastMain, seen) = (revision.main, seen + 1)
                guard isWanted(row.subscripted(view.key), rows.changes.count) else { return true }
                guard long != nil else {
                    take(revision, isTombstone, row, view, into: &rows)
                    return true
                }
                guard let whole = backend.row(at: revision), let view = try? Mvccpb.KeyValue.View(decoding: whole) else {
                    backend.noteDamaged(revision)
                    return false
                }
                take(revision, isTombstone, whole, view, into: &rows)
                return true
            }
        }
        return backend.isDamaged ? nil : end
    }

    private static func take(_ revision: Revision, _ isTombstone: Bool, _ row: RawSpan, _ view: Mvccpb.KeyValue.View, into rows: inout ChangeSet) {
        let start: Int = rows.bytes.count
        rows.bytes.append(row)
        let isCreate: Bool = !isTombstone && view.createRevision == view.modRevision
        rows.changes.append(
            ChangeSet.Change(
                revision: revision, isDelete: isTombstone, kv: ByteRange(offset: start, count: row.byteCount),
                key: ByteRange(offset: start + Int(view.key.offset), count: view.key.count),
                previous: isCreate ? nil : WatchHub.unknownRevision, oldLease: .zero, newLease: LeaseID(view.lease)))
    }
}
