import EtcdBase

/// A bbolt file that follows the store, at the cost of what has changed. Its owner decides when. Background thread.
///
/// As in bbolt, changes go to free pages, and then a meta page makes them count. So a crash leaves the state before. The rows that a compaction deletes
/// go later, leaf by leaf. Until then the file says that the compaction is scheduled, and etcd carries it out at its start. That requires `append` to
/// see every row before a compaction deletes it: without a tombstone, its key would come back.
package final class BoltCheckpoint {
    /// Stands before the mark and the digest, in the unused rest of a meta page.
    static let magic: UInt64 = 0x7470_6B63_6568_6373

    private let file: CheckpointFile
    private var rows: CheckpointRows
    /// What each commit writes anew: the small buckets, and the upper branches of the rows.
    private var otherPages: [BoltExtent] = []
    /// The last compaction of which the file has no rows.
    private var finishedCompaction: [UInt8]?
    /// Of the leaves that were replaced before and after the last commit. Their pages cannot be used again yet.
    private var replacedBytes: (before: Int, since: Int) = (0, 0)

    /// Another program has touched the file, and the pages from this row on are not verified yet.
    private var unverified: Revision?

    private init(_ file: CheckpointFile, _ rows: CheckpointRows) {
        self.file = file
        self.rows = rows
    }

    /// Replaces a file at `path`.
    package static func create(_ path: String) throws(BackendError) -> BoltCheckpoint {
        let file = try CheckpointFile(path)
        return BoltCheckpoint(file, CheckpointRows(in: file))
    }

    /// Continues a file that has an earlier state of this store, whoever has written it. Reads all of it. Nil if it is damaged or cannot be continued.
    package static func open(_ path: String, of store: BackendWriter) throws(BackendError) -> BoltCheckpoint? {
        guard let reader = try? BoltReader(unverified: path), let found = try? CheckpointSurvey(reader) else { return nil }
        func revision(_ row: [UInt8]?) -> Int64 { row.flatMap { RevisionKey.decode($0.rawSpan)?.revision.main } ?? 0 }
        let compacted: Int64 = revision(try store.value(.meta, key: MetaKey.scheduledCompactRevision.bytes))
        let finished: [UInt8]? = try? reader.value(.finishedCompactRevision)
        let last: Revision = found.lastRow
        let storeHasAllLaterRows: Bool = compacted <= max(last.main, revision(finished))
        let storeHasReachedFile: Bool = try store.scan { last.main <= max(compacted, $0.lastRow?.main ?? 0) && revision(finished) <= compacted }
        guard storeHasAllLaterRows, storeHasReachedFile else { return nil }
        let file = try CheckpointFile(path, continuing: reader)
        guard file.adopt(found.allPages), reader.checkpointDigest ?? file.digest == file.digest else { return nil }
        var rows = CheckpointRows(in: file, branches: found.branches, next: Revision(main: last.main, sub: last.sub + 1))
        guard try store.scan({ rows.noteDeletions(in: $0) }) else { return nil }
        let checkpoint = BoltCheckpoint(file, rows)
        checkpoint.otherPages = found.otherPages
        checkpoint.finishedCompaction = finished
        checkpoint.replacedBytes.since = Int(checkpoint.byteCount - checkpoint.usedBytes)
        return checkpoint
    }

    /// What etcd would hold against its quota.
    package var byteCount: Int64 { Int64(file.pageCount * BoltFormat.pageBytes) }
    package var usedBytes: Int64 { Int64(file.usedPages * BoltFormat.pageBytes) }
    /// Those of them that are no rows: mostly leases.
    package var otherBytes: Int { otherPages.count * BoltFormat.pageBytes }
    /// How many bytes of replaced pages are worth two commits.
    package var batchBytes: Int { max(min(Int(usedBytes) / 64, 16 << 20), 256 << 10, 2 * otherBytes) }

    /// What etcd would write before its compaction frees the first page: two batches of 1,000 rows, each of which may be on a leaf of its own.
    package var pendingCompactionBytes: Int64 { Int64(rows.outdatedBytes / max(1, rows.outdatedLeaves) * min(2000, rows.outdatedLeaves)) }

    package var isOpenElsewhere: Bool { file.isOpenElsewhere }

    /// Whether another program has removed, replaced, cut or overwritten the file.
    /// After any other sign of a change, such as a `chmod`, `verifySlice` has to decide.
    package func wasChanged(at path: String) -> Bool {
        if file.noteChange() { unverified = .least }
        return file.wasChanged(at: path)
    }

    package var awaitsVerification: Bool { unverified != nil }

    /// False if a page is not as it was written.
    package func verifySlice() -> Bool {
        guard let row = unverified else { return true }
        let (extents, next): ([BoltExtent], Revision?) = rows.pages(around: row)
        unverified = next
        return (row == .least ? otherPages + extents : extents).allSatisfy(file.isIntact)
    }

    // MARK: Following the store

    /// Writes the rows that the file lacks. They count from the next `commit` on.
    package func append(from store: BackendWriter) throws(BackendError) {
        _ = try store.scan { reader in
            rows.append(from: reader)
            return true
        }
        try file.flush()
    }

    /// To be called at once for all rows that the store deletes.
    package func noteDeleted(_ deleted: [Revision]) { for row in deleted { rows.noteDeleted(row) } }

    package var hasOutdatedLeaves: Bool { rows.outdatedLeaves > 0 }

    package func rewriteOutdated(from store: BackendWriter, bytesMax: Int) throws(BackendError) {
        _ = try store.scan { reader in
            replacedBytes.since += rows.rewriteOutdated(from: reader, bytesMax: bytesMax)
            return true
        }
        try file.flush()
    }

    /// Makes the file show the store's present state, durably. `mark`: see `BoltReader.checkpointMark`.
    package func commit(_ store: BackendWriter, mark: UInt64) throws(BackendError) {
        try append(from: store)
        let finishedKey: [UInt8] = MetaKey.finishedCompactRevision.bytes
        if !hasOutdatedLeaves { finishedCompaction = try store.value(.meta, key: finishedKey) }
        // Below cluster version 3.6 the `.snap` file has the v2 keys. From then on, a database that is rebuilt from this file needs them here.
        let hasV2Keys: Bool = try store.hasV2KeysWithoutPlace()
        var pages = BoltPageWriter(placingIn: file)
        var root = BoltTreeWriter()
        for bucket in Bucket.allCases where hasV2Keys || bucket != .v2 {
            var tree = BoltTreeWriter()
            if bucket == .key {
                try rows.addBranches(to: &tree, in: &pages)
            } else {
                try store.readBucket(bucket) { key, value throws(BackendError) in
                    guard bucket == .meta, key.array == finishedKey else { return try tree.add(key, value, to: &pages) }
                    if let finished = finishedCompaction { try tree.add(key, finished.rawSpan, to: &pages) }
                }
            }
            let value: [UInt8] = try BoltExport.complete(&tree, in: &pages)
            try root.add(Array(bucket.name.utf8).rawSpan, value.rawSpan, isBucket: true, to: &pages)
        }
        let rootPage: UInt64 = try root.finish(in: &pages)
        for extent in exchange(&otherPages, with: pages.placed) { file.retire(extent) }
        try file.commit(root: rootPage, mark: mark)
        replacedBytes = (replacedBytes.since, 0)
    }

    // MARK: Reclaiming space

    /// A commit is needed before space can be used again, or given back.
    package var awaitsCommit: Bool {
        let waitingBytes: Int = replacedBytes.before + replacedBytes.since
        let hasShrunk: Bool = (file.pageCount - file.free.end) * BoltFormat.pageBytes > batchBytes
        return hasShrunk || waitingBytes > (hasOutdatedLeaves ? batchBytes : 0)
    }

    /// Lets the pages of earlier states be overwritten, except for so many bytes of the latest. A copy that needs one of the others fails its digest.
    package func releasePages(keeping bytes: Int) { file.release(keeping: bytes / BoltFormat.pageBytes) }

    /// Marks the leaves at the end of the file as outdated: as many as half of the free pages can take.
    package func beginShrinking() {
        rows.vacate(from: file.free.end - file.free.count / 2)
        replacedBytes.since += otherBytes
    }

    package var isTooLong: Bool { file.isTooLong }

    /// Gives a piece behind the last page back to the file system.
    package func cutEnd() throws(BackendError) { try file.cutEnd() }
}

extension BackendWriter {
    /// The bytes of the store's file, and those that hold data.
    package func sizes() throws(BackendError) -> (file: Int64, inUse: Int64) {
        let usage: EngineUsage = try engine.makeReader(noting: BackendDamage()).usage
        return (usage.size, usage.inUse)
    }

    /// The v2 API was written to in a cluster of 3.6 or later, whose upstream members have no place for that.
    package func hasV2KeysWithoutPlace() throws(BackendError) -> Bool {
        try scan { $0.value(.meta, key: MetaKey.storageVersion.bytes.rawSpan) != nil && !$0.scan(.v2) { _, _ in false } }
    }
}
