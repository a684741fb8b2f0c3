import EtcdBase

/// Lets another thread read some rows of a `Backend`, also those that are not committed yet, and scan those up to `lastSealedRevision`.
///
/// It holds no view of the database while it waits. So a compaction may have removed a row by the time that it is opened.
package struct DetachedRows: Sendable {
    private let engine: Engine
    private let batches: [CommitBatch]
    private let overlayStart: Revision

    package init(_ revisions: ArraySlice<Revision>, of backend: borrowing Backend) {
        var entries: [RowEntry] = []
        var bytes = ByteBuffer()
        let openStart: Revision = backend.openStart
        // The open batch still changes, so its rows are copied.
        for revision in openStart == .greatest ? [] : revisions.filter({ $0 >= openStart }).sorted() {
            guard let row = backend.row(at: revision) else { continue }
            entries.append(RowEntry(revision: revision, offset: bytes.count, length: Int32(row.byteCount), isTombstone: false))
            bytes.append(row)
        }
        let open = CommitBatch(
            id: CommitBatch.ID(rawValue: .max), appliedIndex: .zero, appliedTerm: .zero, operations: 0,
            rows: RowTable(entries: entries, bytes: bytes.freeze()), changes: BucketChanges.none)
        (engine, batches, overlayStart) = (backend.engine, backend.sealed + [open], backend.overlayStart)
    }

    /// Only for those rows. The map of the database cannot be enlarged meanwhile.
    package func open() throws(BackendError) -> Backend {
        let damage = BackendDamage()
        var backend = Backend(engine, try engine.makeReader(noting: damage), damage, .zero, .zero)
        backend.sealed = batches
        backend.overlayStart = overlayStart
        return backend
    }
}
