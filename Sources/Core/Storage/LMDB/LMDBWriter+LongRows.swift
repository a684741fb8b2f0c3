import CEtcdSystem
import CLMDB
import EtcdBase
import Glibc
import Synchronization

/// Long rows go straight into the file, into pages that no state of the store uses. LMDB's commit then syncs them together with its own.
extension LMDBWriter {
    /// What a transaction has done to the pages of long rows.
    struct PageChanges {
        var taken: [Range<Int>] = []
        var freed: [Range<Int>] = []
        var overheadBytes: Int = 0

        var isEmpty: Bool { taken.isEmpty && freed.isEmpty }
    }

    /// The file grows by a sixty-fourth, and by at most so many pages. That keeps LMDB's own pages together, which a start has to read.
    private static let growthPagesMax = 4096

    /// Writes the row to pages of its own, and makes its `head`. False: it has to stay with LMDB.
    mutating func write(_ row: RawSpan, value: ByteRange, under key: RawSpan) throws(BackendError) -> Bool {
        let count = LongRow.pageCount(ofBytes: row.byteCount)
        let first = try takePages(count)
        pages.taken.append(first..<first + count)
        guard !LongRow.imitatesLeaf(row, at: first) else {
            pages.freed.append(first..<first + count)
            return false
        }
        pages.overheadBytes += LongRow.overheadBytes(ofRow: row.byteCount, value: value.count)
        LongRow.makeHead(key, row, value: value, firstPage: first, in: &head)
        let (descriptor, offset) = (environment.descriptor, Int64(first * LMDBFormat.pageBytes))
        guard unsafe row.withUnsafeBytes({ unsafe csystem_write_pages(descriptor, $0.baseAddress, $0.count, offset) }) == 0 else {
            throw LMDBFile.failure(environment.path, "writing")
        }
        return true
    }

    private func takePages(_ count: Int) throws(BackendError) -> Int {
        let environment = environment
        let (found, waiting) = environment.rowPages.withLock { ($0.take(count), $0.firstWaiting) }
        if let found { return found }
        let latest = unsafe UInt64(mdb_txn_id(transaction)) - 1
        if let waiting, case let seen = min(latest, unsafe clmdb_oldest_reader(environment.environment)), waiting <= seen {
            // A power loss can undo the last commit, and so bring back the rows that it has deleted.
            if environment.durableTransaction.load(ordering: .relaxed) < waiting { try environment.syncCommits() }
            let unneeded = min(seen, environment.durableTransaction.load(ordering: .relaxed))
            environment.rowPages.withLock { $0.release(through: unneeded) }
            return try takePages(count)
        }
        return try grow(by: count)
    }

    /// Returns the first new page. Those that follow the first `count` are free.
    private func grow(by count: Int) throws(BackendError) -> Int {
        let (path, descriptor) = (environment.path, environment.descriptor)
        let first = unsafe clmdb_next_page(transaction)
        guard first > 0 else { throw .system(path: path, operation: "writing", reason: "the LMDB library is not built as expected") }
        let room = environment.mapBytes / LMDBFormat.pageBytes - first - 1
        guard count <= room else { throw .full(path: path, mapBytes: environment.mapBytes) }
        let end = first + max(count, min(first / 64, Self.growthPagesMax, room / 2))
        // A commit that was cut short may have left leaves there, which a salvage would take for the store's.
        let hasRest = lseek(descriptor, 0, SEEK_END) > first * LMDBFormat.pageBytes
        // Only pages of LMDB's free list may lie behind the file's end.
        for pages in hasRest ? [first, end] : [end] where ftruncate(descriptor, pages * LMDBFormat.pageBytes) != 0 {
            throw LMDBFile.failure(path, "writing")
        }
        unsafe clmdb_skip_pages(transaction, end - first)
        environment.rowPages.withLock { $0.add(new: first + count..<end) }
        return first
    }

    /// Before the commit. A store of the format before becomes one of the present format here.
    func storePageCount() throws(BackendError) {
        let before = unsafe LMDBEnvironment.rowPageCount(transaction)
        let count = before + pages.taken.reduce(0) { $0 + $1.count } - pages.freed.reduce(0) { $0 + $1.count }
        for (key, value) in LMDBEnvironment.settings(rowPageCount: count) {
            let code = unsafe LMDBEnvironment.put(value, under: key, transaction)
            if code != 0 { throw environment.failure(code, "writing the format") }
        }
    }
}
