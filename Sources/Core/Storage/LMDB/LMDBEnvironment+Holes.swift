import CEtcdSystem
import CLMDB
import EtcdBase
import Glibc
import Synchronization

extension BackendWriter {
    /// Returns the store's free pages to the file system by punching holes, if they take `gainBytesMin` there. Unlike a defragmentation, this needs no room.
    package func punchFreePages(gainBytesMin: Int64) throws(BackendError) {
        guard case .lmdb(let store) = engine else { return }
        let environment: LMDBEnvironment = store.environment
        var status: stat = stat()
        guard unsafe fstat(environment.descriptor, &status) == 0, try Int64(status.st_blocks) * 512 - environment.sizes(of: []).inUse >= gainBytesMin
        else { return }
        for pages in try environment.unneededPages() {
            csystem_drop_range(environment.descriptor, Int64(pages.lowerBound * LMDBFormat.pageBytes), Int64(pages.upperBound * LMDBFormat.pageBytes))
        }
    }
}

extension LMDBEnvironment {
    /// Those that the next commit could overwrite: no reader needs them, and no start after a power loss.
    fileprivate func unneededPages() throws(BackendError) -> [Range<Int>] {
        try syncCommits()
        let oldest: UInt64 = min(durableTransaction.load(ordering: .relaxed), unsafe clmdb_oldest_reader(environment))
        var runs: [Range<Int>] = rowPages.withLock { pages in
            pages.release(through: oldest)
            return pages.freeRuns()
        }
        for page in try LMDBReader(self, noting: BackendDamage()).pages(freedBefore: oldest).sorted() {
            if let last = runs.last, last.upperBound == page {
                runs[runs.count - 1] = last.lowerBound..<page + 1
            } else {
                runs.append(page..<page + 1)
            }
        }
        return runs
    }
}

extension LMDBReader {
    /// LMDB's free list is database 0. A record has a transaction as its key, and as its value a count and so many page numbers.
    fileprivate func pages(freedBefore oldest: UInt64) -> [Int] {
        var cursor: OpaquePointer?
        guard unsafe mdb_cursor_open(transaction, 0, &cursor) == 0 else { return [] }
        defer { unsafe mdb_cursor_close(cursor) }
        var (key, value): (MDB_val, MDB_val) = unsafe (MDB_val(), MDB_val())
        var pages: [Int] = []
        while unsafe mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0, unsafe span(key).loadLittleEndian64(at: 0) < oldest {
            let list: RawSpan = unsafe span(value)
            for index in 0..<Int(list.loadLittleEndian64(at: 0)) { pages.append(Int(list.loadLittleEndian64(at: 8 + 8 * index))) }
        }
        return pages
    }
}
