import EtcdBase

/// The store as the replica thread sees it: the committed data, overlaid by what is not committed yet.
///
/// Writes go to the *open batch*. `seal` closes it; the sealed batch is handed to the background thread's `BackendWriter`
/// and stays part of the overlay until `committed` reports it. Reads see the newest write at once. etcd commits every
/// 100 ms or 10,000 operations (formats.md §4.4); when to seal is the caller's decision.
///
/// ```
///  revision →   | committed, in the engine | sealed | sealed | open |
///                                          ^ overlayStart    ^ openStart
/// ```
/// A batch that the engine has but whose commit is not yet reported is read from the overlay; both hold the same data.
///
/// Each value on disk has a checksum. A read that meets damage returns nothing, and `fault` keeps the reason. Code that loads state by scanning
/// checks `fault` afterwards, and the replica at the end of each turn: nothing leaves the member that was made of damaged data.
package struct Backend: ~Copyable {
    package let engine: Engine
    var reader: EngineReader
    /// Shared, so that the reason of a failure is known even after the backend was consumed.
    package let damage: BackendDamage
    /// As of the last reported commit.
    private var usage: EngineUsage
    /// Oldest first.
    var sealed: [CommitBatch] = []
    var sealedBytes = 0
    private var sealedOperations: Int = 0

    var openRows: [RowEntry] = []
    var openBytes = ByteBuffer()
    /// Of the last batch's rows. Growing to that size step by step would copy them twice.
    private var expectedBytes = 0
    var openChanges = BucketChanges.none
    /// The sum of their `byteCount`, which each write needs.
    private var openChangeBytes = 0
    /// Writes since the last seal.
    package private(set) var openOperations = 0

    /// Revision of the first row in the overlay and in the open batch; `.greatest` where there is none.
    var overlayStart = Revision.greatest
    var openStart = Revision.greatest
    /// Revision of the last row ever appended.
    private var lastAppended = Revision.least

    /// The log position that the store, overlay included, reflects.
    package private(set) var appliedIndex: LogIndex
    package private(set) var appliedTerm: Term
    private var sealedIndex: LogIndex
    private var nextID: UInt64 = 1

    package init(_ engine: Engine) throws(BackendError) {
        let damage = BackendDamage()
        let reader = try engine.makeReader(noting: damage)
        reader.checkBuckets()
        let index = LogIndex(Self.number(.consistentIndex, in: reader))
        let term = Term(Self.number(.term, in: reader))
        if let fault = damage.fault { throw fault }
        self.init(engine, reader, damage, index, term)
    }

    init(_ engine: Engine, _ reader: consuming EngineReader, _ damage: BackendDamage, _ index: LogIndex, _ term: Term) {
        self.engine = engine
        usage = reader.usage
        self.reader = reader
        self.damage = damage
        appliedIndex = index
        appliedTerm = term
        sealedIndex = index
    }

    /// An empty store in memory.
    package static func inMemory(_ disk: MemoryDisk = MemoryDisk()) -> Backend {
        do { return try Backend(.memory(disk)) } catch { fatalError("a store in memory can't fail: \(error)") }
    }

    /// Opens the store at `path`, or makes an empty one; see `Engine.open`.
    package static func open(path: String, mapBytes: Int) throws(BackendError) -> Backend {
        try Backend(try Engine.open(path: path, mapBytes: mapBytes))
    }

    /// The writing side; for the background thread.
    package func makeWriter() -> BackendWriter { BackendWriter(engine) }

    // MARK: Writes

    /// Adds a row to bucket `key`: `row` is its mvccpb.KeyValue, for a tombstone with the key alone. Requires a revision
    /// above all earlier ones and less than 2 GiB.
    package mutating func append(_ revision: Revision, tombstone: Bool, _ row: RawSpan) {
        precondition(lastAppended < revision && row.byteCount <= Int32.max)
        lastAppended = revision
        if openRows.isEmpty {
            openBytes.reserve(expectedBytes)
            openStart = revision
            if sealed.isEmpty || overlayStart == .greatest { overlayStart = revision }
        }
        openRows.append(
            RowEntry(revision: revision, offset: openBytes.count, length: Int32(truncatingIfNeeded: row.byteCount), isTombstone: tombstone))
        openBytes.append(row)
        openOperations &+= 1
    }

    /// Makes room for so many more rows at once, if the open batch would have to grow anyway.
    package mutating func reserve(rows: Int) {
        if rows > openRows.count { openRows.reserveCapacity(openRows.count + rows) }
    }

    /// Stores a value. Requires a bucket other than `key` and a key that is not empty.
    package mutating func put(_ bucket: Bucket, key: RawSpan, value: RawSpan) {
        put(bucket, key: key.array, value: value.array)
    }

    package mutating func put(_ bucket: Bucket, key: [UInt8], value: [UInt8]) {
        precondition(bucket != .key && !key.isEmpty)
        openChangeBytes += openChanges[Int(bucket.rawValue)].set(key, .put(value))
        openOperations &+= 1
    }

    /// Removes a key, if it is there. Requires a bucket other than `key` and a key that is not empty.
    package mutating func delete(_ bucket: Bucket, key: RawSpan) {
        precondition(bucket != .key && key.byteCount > 0)
        openChangeBytes += openChanges[Int(bucket.rawValue)].set(key.array, .delete)
        openOperations &+= 1
    }

    /// Removes those of the keys that are there.
    package mutating func delete(_ bucket: Bucket, _ keys: NumberedKeys) {
        precondition(bucket != .key)
        // A removal looks at all changes of the open batch, which pays only for many keys.
        guard keys.numbers.count >= 256 else {
            for number in keys.numbers { delete(bucket, key: NumberedKeys.key(keys.prefix, number).rawSpan) }
            return
        }
        openChangeBytes += openChanges[Int(bucket.rawValue)].remove(keys)
        openOperations &+= keys.numbers.count
    }

    /// The log position that the writes up to now reflect; committed together with them.
    package mutating func setAppliedIndex(_ index: LogIndex, term: Term) {
        assert(appliedIndex <= index)
        appliedIndex = index
        appliedTerm = term
    }

    /// For a restore, which begins a new log: sets the position back to the last of that log's initial entries.
    package mutating func setFoundingIndex(_ index: LogIndex, term: Term) {
        appliedIndex = index
        appliedTerm = term
    }

    /// Records that a compaction to `revision` must run, in the batch of the entry that requested it. If the process ends before
    /// the compaction is done, the next start finds the record (formats.md §4.5).
    package mutating func scheduleCompaction(to revision: Int64) {
        put(.meta, key: MetaKey.scheduledCompactRevision.bytes, value: RevisionKey(Revision(main: revision, sub: 0)).array)
    }

    // MARK: Batches

    /// Approximate number of bytes written since the last seal.
    package var openByteCount: Int { openBytes.count + openChangeBytes }

    /// No row of this main revision, or of an earlier one, is in the open batch.
    package var lastSealedRevision: Int64 { openStart.main - 1 }

    /// Sealed batches whose commit is not yet reported.
    package var pendingBatches: Int { sealed.count }

    /// Closes the open batch; nil when nothing was written and the applied index has not moved.
    package mutating func seal() -> CommitBatch? {
        guard openOperations > 0 || appliedIndex != sealedIndex else { return nil }
        let operations = openOperations
        if appliedIndex != sealedIndex {
            put(.meta, key: MetaKey.consistentIndex.bytes, value: Self.bytes(appliedIndex.rawValue))
            put(.meta, key: MetaKey.term.bytes, value: Self.bytes(appliedTerm.rawValue))
            sealedIndex = appliedIndex
        }
        let expected = min(openRows.count, 1 << 16)
        expectedBytes = min(openBytes.count + openBytes.count / 8, 8 << 20)
        let batch = CommitBatch(
            id: CommitBatch.ID(rawValue: nextID), appliedIndex: appliedIndex, appliedTerm: appliedTerm, operations: operations,
            rows: RowTable(entries: openRows, bytes: openBytes.freeze()), changes: openChanges)
        nextID += 1
        openRows = []
        openRows.reserveCapacity(expected)
        openChanges = BucketChanges.none
        openChangeBytes = 0
        openOperations = 0
        openStart = .greatest
        sealed.append(batch)
        sealedBytes += batch.byteCount
        sealedOperations += operations
        return batch
    }

    /// Reports that the batch and all before it are in the engine: removes them from the overlay and renews the view of the
    /// committed data.
    package mutating func committed(_ id: CommitBatch.ID) {
        let done = sealed.prefix { $0.id <= id }
        for batch in done {
            sealedBytes -= batch.byteCount
            sealedOperations -= batch.operations
        }
        sealed.removeFirst(done.count)
        overlayStart = sealed.lazy.compactMap { $0.rows.first }.first ?? openStart
        renew()
    }

    /// Renews the view of the committed data, also after a defragmentation has replaced the file. To be called every 100 ms while
    /// the background thread compacts without committing batches, and when it is done: pages that this view still refers to can't
    /// be reused, and the file would grow.
    package mutating func renew() {
        reader.renew()
        usage = reader.usage
    }

    package var uncommittedBytes: Int { sealedBytes + openByteCount }

    /// About the memory of what is not committed yet. Each operation also has an entry in its batch's table.
    package var overlayBytes: Int { uncommittedBytes + 64 * (sealedOperations + openOperations) }

    /// The store's size on disk, including what is not committed yet.
    package var sizeBytes: Int64 { usage.size + Int64(uncommittedBytes) }

    /// What counts for the quota, so that data which fits it in etcd does so here. Free pages do not count, since writes of
    /// the same kind use them again: long rows and LMDB each have their own.
    package var dataBytes: Int64 { max(0, sizeInUseBytes - usage.overhead) }

    /// The part of `sizeBytes` that holds data.
    package var sizeInUseBytes: Int64 { usage.inUse + Int64(uncommittedBytes) }

    /// Views of the database that are open now, here and on the background thread.
    package var openReaders: Int { reader.openReaders }

    private static func bytes(_ number: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: number >> UInt64(56 - 8 * $0)) }
    }

    static func number(_ key: MetaKey, in reader: borrowing EngineReader) -> UInt64 {
        let value = reader.value(.meta, key: key.bytes.rawSpan) ?? []
        return value.count == 8 ? value.reduce(0) { $0 << 8 | UInt64($1) } : 0
    }
}
