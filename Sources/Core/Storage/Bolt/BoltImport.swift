import CEtcdSystem
import EtcdBase
import EtcdWire
import Glibc

/// Copies etcd's bbolt database (a Go member's `db`, a snapshot file, the database part of a leader's snapshot) into a new store,
/// in slices. Runs on the background thread, or at start.
///
/// The new store gets its name only when it is complete and durable. An interrupted import therefore leaves nothing that looks
/// like a store, and the next import begins again.
package struct BoltImport: ~Copyable {
    private let reader: BoltReader
    /// nil once the import is complete and the new store is closed.
    private var target: Target?
    private var buckets: [BoltBucket]
    private var cursor: BoltCursor?
    private var bucket = Bucket.key
    private var nextID: UInt64 = 1
    private var lastRow: Revision?
    private var decodesRows = false
    package private(set) var entries = 0
    /// Bytes of the entries copied so far; less than the file's size.
    package private(set) var bytesRead = 0
    /// What the other entries can take at most.
    package var bytesLeft: Int { max(0, Int(reader.byteCount) - bytesRead) }

    private enum Target {
        case memory(BackendWriter)
        case file(NewStore)
    }

    /// Creates the store at `path`, replacing an existing one, which the process must not have open. `bolt` may end in a
    /// snapshot's sha256, which is not checked here.
    ///
    /// `isGoMembers`: a Go member has written the file lately. If there are v2 keys in it, they are left from before, and are not taken.
    /// The v2 keys of a checkpoint are current.
    /// `decodesRows`: a row that is no KeyValue is an error. Otherwise that shows when the keys of the store are loaded.
    /// `omitsLongRows`: their pages stay holes. The store is good only for its keys and hashes (`Engine.open(withoutLongRows:)`).
    package init(
        _ bolt: String, to path: String, mapBytes: Int, isGoMembers: Bool = false, pace: WritingPace = .full,
        closingBy closer: @escaping FileCloser = closeFile, decodesRows: Bool = false, omitsLongRows: Bool = false
    ) throws(BackendError) {
        // The file may be larger than this member's quota. Its rows need no map while they are written, but the other buckets do.
        let store = try NewStore(path, mapBytes: max(mapBytes, 2 * Self.size(bolt)), pace, closingBy: closer, omitsLongRows: omitsLongRows)
        try self.init(bolt, .file(store))
        self.decodesRows = decodesRows
        if isGoMembers, reader.checkpointMark == nil { buckets.removeAll { Bucket(name: $0.name) == .v2 } }
    }

    /// Completes the store that `rows` has begun while `bolt` was growing.
    package init(_ bolt: String, after rows: BoltRowStream, mapBytes: Int) throws(BackendError) {
        let fileBytes = Self.size(bolt)
        try rows.finish(at: fileBytes)
        rows.store.mapBytes = max(mapBytes, 2 * fileBytes)
        try self.init(bolt, .file(rows.store))
        buckets.removeLast()
        (entries, bytesRead) = (rows.entries, rows.byteCount)
    }

    private static func size(_ path: String) -> Int {
        var status = stat()
        return unsafe stat(path, &status) == 0 ? Int(status.st_size) : 0
    }

    package init(_ bolt: String, to disk: MemoryDisk) throws(BackendError) { try self.init(bolt, .memory(BackendWriter(.memory(disk)))) }

    private init(_ bolt: String, _ target: Target) throws(BackendError) { self.init(try Self.open(bolt), target) }

    private init(_ opened: (BoltReader, [BoltBucket]), _ target: Target) {
        (reader, buckets) = opened
        self.target = target
    }

    private static func open(_ bolt: String) throws(BackendError) -> (BoltReader, [BoltBucket]) {
        do throws(BoltError) {
            let reader = try BoltReader(bolt)
            var buckets = try reader.buckets()
            if let other = buckets.first(where: { Bucket(name: $0.name) == nil }) { throw .unknownBucket(path: bolt, name: other.text) }
            guard let rows = buckets.firstIndex(where: { Bucket(name: $0.name) == .key }) else { throw .missingBucket(path: bolt, name: "key") }
            // The last one is the first to be copied.
            buckets.append(buckets.remove(at: rows))
            return (reader, buckets)
        } catch { throw .bolt(error) }
    }

    /// Copies about `budgetRows` entries, or gives the store its name when it has all of them.
    package mutating func step(budgetRows: Int = 10_000) throws(BackendError) -> JobProgress {
        guard let target else { return .done }
        precondition(budgetRows > 0)
        var slice = Slice(startBytes: bytesRead, budget: budgetRows)
        while !isFull(slice) {
            if var entry = cursor.take() {
                if try copy(&entry, into: &slice, target) { cursor = consume entry }
            } else {
                guard let next = buckets.popLast() else { break }
                bucket = Bucket(name: next.name) ?? .key
                cursor = reader.cursor(over: next)
            }
        }
        entries += slice.count
        guard slice.count > 0 else {
            if case .file(let store) = target { try store.complete() }
            self.target = nil
            return .done
        }
        try commit(&slice, to: target)
        return .more
    }

    /// What one step has read. Rows for a file are not kept here: they go there at once.
    private struct Slice: ~Copyable {
        let startBytes: Int
        let budget: Int
        var count = 0
        var rows: [RowEntry] = []
        var bytes = ByteBuffer()
        /// In the order of the file, which fills the pages one after the other.
        var others: [NewStore.Row] = []
    }

    private static let sliceBytesMax = 16 << 20

    /// What a slice keeps is in memory twice, because LMDB also keeps it until the commit.
    private static let keptBytesMax: Int = 1 << 20

    private func isFull(_ slice: borrowing Slice) -> Bool {
        slice.count >= slice.budget || bytesRead - slice.startBytes >= Self.sliceBytesMax || slice.bytes.count >= Self.keptBytesMax
    }

    /// False at the end of the bucket.
    private mutating func copy(_ entry: inout BoltCursor, into slice: inout Slice, _ target: Target) throws(BackendError) -> Bool {
        while !isFull(slice) {
            let row: (revision: Revision, isTombstone: Bool)?
            do throws(BoltError) {
                guard try entry.next() else { return false }
                guard !entry.isBucket else { throw reader.malformed(entry.page, "bucket \(bucket.name) has a bucket inside") }
                row = bucket == .key ? try nextRow(entry) : nil
            } catch { throw .bolt(error) }
            let value = entry.value
            slice.count += 1
            bytesRead += entry.key.byteCount + value.byteCount
            guard let (revision, isTombstone) = row else {
                let start: Int = slice.bytes.count
                slice.bytes.append(entry.key)
                slice.bytes.append(value)
                slice.others.append(
                    (
                        bucket, ByteRange(offset: start, count: entry.key.byteCount),
                        ByteRange(offset: start + entry.key.byteCount, count: value.byteCount)
                    ))
                continue
            }
            switch target {
            case .file(let store): try store.append(revision, tombstone: isTombstone, value)
            case .memory:
                slice.rows.append(RowEntry(revision: revision, offset: slice.bytes.count, length: Int32(value.byteCount), isTombstone: isTombstone))
                slice.bytes.append(value)
            }
        }
        return true
    }

    private mutating func nextRow(_ entry: borrowing BoltCursor) throws(BoltError) -> (revision: Revision, isTombstone: Bool) {
        do {
            let row = try Self.row(entry.key, entry.value, after: lastRow, decodes: decodesRows)
            lastRow = row.revision
            return row
        } catch { throw reader.malformed(entry.page, error.reason) }
    }

    static func row(
        _ key: RawSpan, _ value: RawSpan, after last: Revision?, decodes: Bool
    ) throws(BoltPage.Malformation) -> (revision: Revision, isTombstone: Bool) {
        guard let row = RevisionKey.decode(key) else { throw .init("a key of bucket key is not a revision") }
        // A live row and a tombstone of the same revision have different keys, which ascend.
        if let last, last >= row.revision { throw .init("revision \(row.revision.main).\(row.revision.sub) occurs twice") }
        guard decodes else { return row }
        do throws(WireError) { _ = try Mvccpb.KeyValue.View(decoding: value) } catch {
            throw .init("the row of revision \(row.revision.main).\(row.revision.sub) is no KeyValue: \(error)")
        }
        return row
    }

    private mutating func commit(_ slice: inout Slice, to target: Target) throws(BackendError) {
        switch target {
        case .file(let store):
            if !slice.others.isEmpty { try store.commit(slice.others, slice.bytes.span) }
        case .memory(let writer):
            defer { nextID += 1 }
            var changes: [BucketChanges] = BucketChanges.none
            for (bucket, key, value) in slice.others {
                changes[Int(bucket.rawValue)].set(slice.bytes.span.subscripted(key).array, .put(slice.bytes.span.subscripted(value).array))
            }
            try writer.commit(
                CommitBatch(
                    id: CommitBatch.ID(rawValue: nextID), appliedIndex: .zero, appliedTerm: .zero, operations: slice.count,
                    rows: RowTable(entries: slice.rows, bytes: slice.bytes.freeze()), changes: changes))
        }
    }
}
