import EtcdBase

/// The writing side of the store: background thread only.
///
/// Batches are committed in the order in which they were sealed. Long jobs (compaction, hashes, the snapshot file) run in
/// slices between commits. Only snapshot files are written beside another job (`CompactedRows`).
package struct BackendWriter: Sendable {
    let engine: Engine

    package init(_ engine: Engine) { self.engine = engine }

    /// Stores the batch in one transaction. After an error no part of it is stored.
    package func commit(_ batch: CommitBatch) throws(BackendError) {
        switch engine {
        case .lmdb(let store):
            var writer = try LMDBWriter(store.environment)
            let rows = batch.rows
            for entry in rows.entries {
                try writer.append(entry.revision, tombstone: entry.isTombstone, rows.span(entry))
            }
            for bucket in Bucket.allCases {
                for keys in batch.changes[Int(bucket.rawValue)].removals { try writer.delete(bucket, keys) }
                for (key, change) in batch.changes[Int(bucket.rawValue)].latest {
                    switch change {
                    case .put(let value): try writer.put(bucket, key: key, value: value)
                    case .delete: try writer.delete(bucket, key: key)
                    }
                }
            }
            try writer.commit()
        case .memory(let disk): disk.change { $0.apply(batch) }
        }
    }

    /// Makes all commits so far survive a power loss. Required before the log entries that could replay them are deleted.
    /// (Commits survive the end of the process in any case, and a power loss undoes at most the last one.)
    package func sync() throws(BackendError) {
        switch engine {
        case .lmdb(let store): try store.environment.sync()
        case .memory: break
        }
    }

    /// Where the store's file is. Nil if it has none.
    package var file: (path: String, place: FilePlace)? {
        guard case .lmdb(let store) = engine else { return nil }
        let environment = store.environment
        return (environment.path, environment.place)
    }

    /// Opening the store has left rows unread, so that a `RowScrub` should follow.
    package var hasUnverifiedRows: Bool { engine.hasUnverifiedRows }

    /// Removes the store's pages from this process's resident memory.
    package func trimResident() { engine.trimResident() }
}
