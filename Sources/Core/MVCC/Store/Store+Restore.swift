import EtcdBase
import Storage

extension Store {
    package static let fixedHashSeed: UInt64 = 0x9E37_79B9_7F4A_7C15

    /// Rebuilds the index from the backend's rows. Calls back for each live key with a lease, in the order of the keys.
    ///
    /// The current revision is the greatest of all rows and of the last compactions, finished or scheduled (formats.md §4.3): the newest
    /// rows may have been tombstones that a compaction deleted (etcd #17780). An unfinished compaction starts again. `hashSeed` should be
    /// different for each process. Without `loadsKeys` no row is read, and the store seems to have no keys: that serves to check the other buckets.
    package init(
        backend: consuming Backend, hashSeed: UInt64 = Store.fixedHashSeed, loadsKeys: Bool = true,
        attach: (LeaseID, RawSpan) -> Void = { _, _ in }
    ) throws(StoreError) {
        let loader = loadsKeys ? Store.loader(of: backend, hashSeed: hashSeed) : IndexLoader()
        if let damaged = loader.damaged { throw .damaged(damaged) }
        self.init(backend, loaded: loader, attach)
    }

    private init(_ backend: consuming Backend, loaded loader: IndexLoader, _ attach: (LeaseID, RawSpan) -> Void) {
        let finished = Store.revision(backend.value(.meta, key: Bytes("finishedCompactRev").span))
        let scheduled = Store.revision(backend.value(.meta, key: Bytes("scheduledCompactRev").span))
        currentRevision = max(loader.greatest, finished ?? 1, scheduled ?? 1)
        compactRevision = finished ?? -1
        // A compaction that was not finished may have deleted rows already.
        prunedRevision = max(finished ?? -1, scheduled ?? -1)
        index = loader.finish(attach)
        self.backend = backend
        if let scheduled, scheduled > compactRevision { startCompaction(to: scheduled, remembersHash: false) }
    }

    /// The loader with which the engine was opened, if it has all rows. Otherwise they are scanned, which also says what is wrong with them.
    private static func loader(of backend: borrowing Backend, hashSeed: UInt64) -> IndexLoader {
        if let loader = backend.engine.takeReceiver() as? IndexLoader, loader.rowCount == backend.committedRowCount, !backend.hasUncommittedRows {
            return loader
        }
        let loader = IndexLoader(hashSeed: hashSeed)
        loader.expect(rowCount: backend.committedRowCount)
        loader.receive { take in backend.scanRows { take($0, $1, $2, nil) } }
        return loader
    }

    /// The main revision in a key of 17 bytes (formats.md §4.3).
    private static func revision(_ bytes: [UInt8]?) -> Int64? {
        guard let bytes, bytes.count >= 8 else { return nil }
        return unsafe Int64(bitPattern: bytes.span.bytes.loadBigEndian64(at: 0))
    }
}
