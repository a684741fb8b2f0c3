import EtcdBase
import Glibc

/// A bbolt file that follows the store, at the cost of what has changed. Background thread.
///
/// Pages are only appended: new rows, the right edge of their tree, and the small buckets. Then a meta page makes them count. So a crash leaves the
/// state before, and so does a copy that is made meanwhile. The file has no free list, which bbolt then derives from the trees.
///
/// No row is ever removed. The file says instead that the store's last compaction is scheduled, and etcd carries it out at its start. That requires
/// `append` to see every row before a compaction deletes it: without a tombstone, its key would come back.
package final class BoltCheckpoint {
    /// Stands before the mark, in the unused rest of a meta page.
    static let magic: UInt64 = 0x7470_6B63_6568_6373

    private final class Output: BoltOutput {
        var file: NewFile
        private var length: Int

        var isCut: Bool { (0..<length).contains(lseek(file.descriptor, 0, SEEK_END)) }

        /// Nil if it cannot be read.
        func word(at offset: Int) -> UInt64? {
            var word: UInt64 = 0
            return unsafe pread(file.descriptor, &word, 8, offset) == 8 ? UInt64(littleEndian: word) : nil
        }

        init(_ path: String, from page: UInt64, keepsContent: Bool) throws(BackendError) {
            length = Int(page) * BoltFormat.pageBytes
            file = try NewFile(path, keepsContent: keepsContent)
            // Keeps etcd's own writers out, and lets readers in.
            guard flock(file.descriptor, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK else { throw .locked(path: path) }
        }

        func write(_ bytes: RawSpan) throws(BackendError) {
            try file.append(bytes, at: length)
            length += bytes.byteCount
        }

        func end() {}

        func sync() throws(BackendError) { guard fdatasync(file.descriptor) == 0 else { throw LMDBFile.failure(file.path, "syncing") } }
    }

    private let output: Output
    private var pages: BoltPageWriter
    private var rows: BoltTreeWriter = BoltTreeWriter()
    private var next: Revision = .least
    /// Of the meta page in effect; nil while there is none.
    private var transaction: UInt64?
    /// The last compaction of which the file has no rows.
    private let finishedCompaction: [UInt8]?

    private init(_ output: Output, from page: UInt64, finishedCompaction: [UInt8]?) {
        (self.output, self.finishedCompaction) = (output, finishedCompaction)
        pages = BoltPageWriter(output, from: page)
    }

    /// Replaces a file at `path`. No compaction may run until `append` is done.
    package static func create(_ path: String, of store: BackendWriter) throws(BackendError) -> BoltCheckpoint {
        let finished: [UInt8]? = try store.value(.meta, key: MetaKey.finishedCompactRevision.bytes)
        return BoltCheckpoint(try Output(path, from: 2, keepsContent: false), from: 2, finishedCompaction: finished)
    }

    /// Continues a file that has an earlier state of this store, whoever has written it. Nil if that is not possible, or not worth it.
    package static func open(_ path: String, of store: BackendWriter) throws(BackendError) -> BoltCheckpoint? {
        guard let reader = try? BoltReader(path), reader.pageBytes == BoltFormat.pageBytes, reader.usedByteCount <= reader.byteCount,
            let bucket = try? reader.buckets().first(where: { $0.text == Bucket.key.name }), let branches = try? reader.lastBranches(of: bucket),
            !branches.isEmpty, let lastKey = try? reader.lastKey(of: bucket), let last = RevisionKey.decode(lastKey.rawSpan)?.revision
        else { return nil }
        func revision(_ row: [UInt8]?) -> Int64 { row.flatMap { RevisionKey.decode($0.rawSpan)?.revision.main } ?? 0 }
        let compacted: Int64 = revision(try store.value(.meta, key: MetaKey.scheduledCompactRevision.bytes))
        let finished: [UInt8]? = try? reader.value(.finishedCompactRevision)
        // The store must have all later rows, and must not be behind the file.
        guard compacted <= max(last.main, revision(finished)), revision(finished) <= compacted,
            try store.scan({ last.main <= max(compacted, $0.lastRow?.main ?? 0) })
        else { return nil }
        let end: UInt64 = UInt64(reader.usedByteCount) / UInt64(BoltFormat.pageBytes)
        let checkpoint: BoltCheckpoint = BoltCheckpoint(try Output(path, from: end, keepsContent: true), from: end, finishedCompaction: finished)
        checkpoint.rows = BoltTreeWriter(continuing: branches)
        (checkpoint.next, checkpoint.transaction) = (Revision(main: last.main, sub: last.sub + 1), reader.transaction)
        return checkpoint
    }

    package var byteCount: Int64 { Int64(pages.nextPage) * Int64(BoltFormat.pageBytes) }

    /// Whether another program has removed, replaced, cut or overwritten the file.
    package func wasChanged(at path: String) -> Bool {
        if [.missing, .replaced].contains(FilePlace(of: output.file.descriptor, path: path)) || output.isCut { return true }
        // The number of the transaction stands 64 bytes into one of the two meta pages.
        guard let transaction else { return false }
        return [0, BoltFormat.pageBytes].allSatisfy { output.word(at: $0 + 64) ?? transaction != transaction }
    }

    /// Writes about `bytesMax` of the rows that the file lacks. They count from the next `commit` on.
    @discardableResult
    package func append(from store: BackendWriter, bytesMax: Int = .max) throws(BackendError) -> JobProgress {
        var (bytes, failure): (Int, BackendError?) = (0, nil)
        let isAll: Bool = try store.readRows(from: next, before: .greatest) { row, isTombstone, value in
            var key: RevisionKey = RevisionKey(row, tombstone: isTombstone)
            do throws(BackendError) { try key.withSpan { key throws(BackendError) in try rows.add(key, value, to: &pages) } } catch {
                failure = error
            }
            (next, bytes) = (Revision(main: row.main, sub: row.sub + 1), bytes + value.byteCount)
            return failure == nil && bytes < bytesMax
        }
        if let failure { throw failure }
        return isAll ? .done : .more
    }

    /// Makes the file show the store's present state, durably. `mark`: see `BoltReader.checkpointMark`.
    package func commit(_ store: BackendWriter, mark: UInt64) throws(BackendError) {
        try append(from: store)
        let copies: [BucketCopy] = try store.copyBuckets(hasV2Keys: false).buckets
        var root: BoltTreeWriter = BoltTreeWriter()
        for bucket in Bucket.allCases where bucket != .v2 {
            var tree: BoltTreeWriter = BoltTreeWriter()
            for (key, stored) in copies.first(where: { $0.bucket == bucket })?.contents ?? [] {
                guard let value = bucket == .meta && key == MetaKey.finishedCompactRevision.bytes ? finishedCompaction : stored else { continue }
                try tree.add(key.rawSpan, value.rawSpan, to: &pages)
            }
            let value: [UInt8] = bucket == .key ? try BoltExport.complete(&rows, in: &pages) : try BoltExport.complete(&tree, in: &pages)
            try root.add(Array(bucket.name.utf8).rawSpan, value.rawSpan, isBucket: true, to: &pages)
        }
        let layout: BoltLayout = BoltLayout(root: try root.finish(in: &pages), pages: pages.nextPage)
        try pages.flush()
        try output.sync()
        for number in transaction.map({ [$0 + 1] }) ?? [0, 1] {
            let meta: ByteBuffer = layout.meta(transaction: number, freelist: .max)
            var page: ByteBuffer = ByteBuffer(capacity: BoltFormat.pageBytes)
            page.appendBoltHeader(id: number % 2, flags: BoltFormat.metaFlag, count: 0)
            page.append(meta.span)
            for word in [Self.magic, mark] { page.append(littleEndian: word) }
            page.append(zeros: BoltFormat.pageBytes - page.count)
            try output.file.write(page.span, at: Int(number % 2) * BoltFormat.pageBytes)
            transaction = number
        }
        try output.sync()
    }
}

extension BackendWriter {
    /// Those of the store that hold data; 0 if it has no file.
    package func bytesInUse() throws(BackendError) -> Int64 {
        guard case .lmdb(let store) = engine else { return 0 }
        return try store.environment.sizes(of: []).inUse
    }

    /// The v2 API was written to in a cluster of 3.6 or later, whose upstream members have no place for that.
    package func hasV2KeysWithoutPlace() throws(BackendError) -> Bool {
        try scan { $0.value(.meta, key: MetaKey.storageVersion.bytes.rawSpan) != nil && !$0.scan(.v2) { _, _ in false } }
    }
}
