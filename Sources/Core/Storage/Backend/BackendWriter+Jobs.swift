import EtcdBase

/// A row to be deleted.
struct EngineDeletion: Sendable {
    let revision: Revision
    let isTombstone: Bool
}

/// The reads and writes of long jobs. Each call uses its own transaction.
extension BackendWriter {
    /// Committed rows from `start` before `end`, until `body` returns false; then the result is false.
    func readRows(
        from start: Revision, before end: Revision, _ body: (Revision, _ tombstone: Bool, RawSpan) -> Bool
    ) throws(BackendError) -> Bool {
        try scan { $0.scanRows(from: start, before: end, .whole) { row, isTombstone, bytes, _ in body(row, isTombstone, bytes) } }
    }

    /// The same with the lengths alone. They are not compared with the rows' checksums.
    func readRowLengths(
        from start: Revision, before end: Revision, _ body: (Revision, _ tombstone: Bool, _ length: Int) -> Bool
    ) throws(BackendError) {
        _ = try scan { $0.scanRows(from: start, before: end, .length) { row, isTombstone, bytes, _ in body(row, isTombstone, bytes.byteCount) } }
    }

    /// For `body` to read rows in order. Throws the damage that it has met.
    func scan(_ body: (borrowing EngineReader) -> Bool) throws(BackendError) -> Bool {
        let damage = BackendDamage()
        let reader = try engine.makeReader(noting: damage)
        reader.expectScan(true)
        let result = body(reader)
        reader.expectScan(false)
        if let fault = damage.fault { throw fault }
        return result
    }

    /// The contents of a bucket other than `key` as etcd has them, ascending. Only this thread commits, so the calls of one slice see the same state.
    func readBucket(_ bucket: Bucket, _ body: (RawSpan, RawSpan) throws(BackendError) -> Void) throws(BackendError) {
        let ownKeys = bucket == .meta ? [MetaKey.entryMark.bytes, MetaKey.revisionTimes.bytes] : []
        let damage = BackendDamage()
        let reader = try engine.makeReader(noting: damage)
        var failure: BackendError?
        _ = reader.scan(bucket) { key, value in
            if !ownKeys.isEmpty, ownKeys.contains(key.array) { return true }
            do throws(BackendError) { try body(key, value) } catch { failure = error }
            return failure == nil
        }
        if let fault = damage.fault ?? failure { throw fault }
    }

    func lastRow() throws(BackendError) -> Revision? {
        let damage = BackendDamage()
        let last = try engine.makeReader(noting: damage).lastRow
        if let fault = damage.fault { throw fault }
        return last
    }

    func value(_ bucket: Bucket, key: [UInt8]) throws(BackendError) -> [UInt8]? {
        let damage = BackendDamage()
        let reader = try engine.makeReader(noting: damage)
        let value = reader.value(bucket, key: key.rawSpan)
        if let fault = damage.fault { throw fault }
        return value
    }

    func put(_ bucket: Bucket, key: [UInt8], value: [UInt8]) throws(BackendError) {
        switch engine {
        case .lmdb(let store):
            var writer = try LMDBWriter(store.environment)
            try writer.put(bucket, key: key, value: value)
            try writer.commit()
        case .memory(let disk): disk.change { $0.put(bucket, key: key, value: value) }
        }
    }

    /// Deletes rows, which ascend. `revision`: also records that the compaction to it is finished.
    func write(deleting doomed: [EngineDeletion], finished revision: Int64?) throws(BackendError) {
        let key = MetaKey.finishedCompactRevision.bytes
        let value = revision.map { RevisionKey(Revision(main: $0, sub: 0)).array }
        switch engine {
        case .lmdb(let store):
            var writer = try LMDBWriter(store.environment)
            for row in doomed { try writer.delete(row.revision, tombstone: row.isTombstone) }
            if let value { try writer.put(.meta, key: key, value: value) }
            try writer.commit()
        case .memory(let disk):
            disk.change { state in
                state.remove(doomed.map(\.revision))
                if let value { state.put(.meta, key: key, value: value) }
            }
        }
    }
}
