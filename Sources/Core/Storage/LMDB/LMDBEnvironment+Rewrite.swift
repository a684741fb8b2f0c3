import CEtcdSystem
import CLMDB
import EtcdBase
import Glibc

/// Writing a store anew, beside its file. A defragmentation does that, and a member that opens a store of the first format, which has no checksums,
/// or one with pages of another size.
extension LMDBEnvironment {
    /// The same data in the present format, in a file that has taken this one's name. `report` gets the percentage that is done. After an error
    /// nothing has changed.
    func converted(_ report: (_ percent: Int) -> Void) throws(BackendError) -> LMDBEnvironment {
        Self.remove(temporaryPath)
        defer { Self.remove(temporaryPath) }
        let (inUse, count) = try sizes(of: Bucket.allCases)
        try Self.checkSpace(for: inUse + Int64(count * LMDBSum.byteCount), beside: path)
        let successor = try openSuccessor()
        try copyValues(of: Bucket.allCases, to: successor, report)
        try giveName(to: successor)
        return successor
    }

    /// The bytes that the whole store has in use, and the number of keys in these buckets.
    func sizes(of buckets: [Bucket]) throws(BackendError) -> (inUse: Int64, count: Int) {
        let reader = try LMDBReader(self, noting: BackendDamage())
        return (reader.usage.inUse, buckets.reduce(0) { $0 + reader.count(of: $1) })
    }

    /// Where the new file is written. Leftover files of this name are removed when the data directory is opened.
    var temporaryPath: String { (path.lastIndex(of: "/").map { String(path[...$0]) } ?? "") + "tmp-lmdb" }

    /// Opens or makes the new file. It has its own reader table, which keeps the two apart until the old one is closed.
    func openSuccessor() throws(BackendError) -> LMDBEnvironment {
        try LMDBEnvironment(path: temporaryPath, mapBytes: mapBytes, besideBolt: true, shownAs: path, isChecked: true, closingBy: closer)
    }

    /// Makes the new file durable, and puts it in place of this one. Its next `sync` makes the name durable.
    func giveName(to successor: LMDBEnvironment) throws(BackendError) {
        try successor.sync()
        // The data file is renamed last, because after that the old one can't be restored.
        guard unsafe rename(temporaryPath + "-lock", path + "-lock") == 0, unsafe rename(temporaryPath, path) == 0 else {
            throw .system(path: path, operation: "replacing", reason: unsafe String(cString: strerror(errno)))
        }
    }

    static func remove(_ path: String) {
        _ = unsafe unlink(path)
        _ = unsafe unlink(path + "-lock")
    }

    /// To free a long file at one go would hold up the syncs of others. `closer` may take its time.
    static func remove(_ path: String, closingBy closer: FileCloser) {
        let descriptor = unsafe open(path, O_WRONLY | O_CLOEXEC)
        remove(path)
        if descriptor >= 0 { closer(descriptor) }
    }

    /// LMDB would call a write for which there is no space an input/output error, like that of a broken disk.
    static func checkSpace(for bytes: Int64, beside path: String) throws(BackendError) {
        let free = unsafe csystem_free_bytes(path)
        guard free >= 0, free < bytes else { return }
        throw .system(
            path: path, operation: "writing the database anew",
            reason: "the new file needs \(bytes) bytes in addition to the old file, and the disk has \(free) free; free some space and try again")
    }

    /// LMDB keeps what a transaction writes in memory until it is committed.
    private static let transactionBytesMax = 1 << 20

    /// Requires that `copy` has nothing in these buckets. It is not synced.
    func copyValues(of buckets: [Bucket], to copy: LMDBEnvironment, _ report: (_ percent: Int) -> Void) throws(BackendError) {
        let damage = BackendDamage()
        let reader = try LMDBReader(self, noting: damage)
        let total = max(1, try sizes(of: buckets).count)
        copy.setSyncing(false)
        defer { copy.setSyncing(true) }
        var (count, reported) = (0, 0)
        report(0)
        for bucket in buckets {
            var writer: LMDBWriter? = try LMDBWriter(copy)
            var bytes = 0
            _ = try reader.scanStored(bucket) { key, value throws(BackendError) in
                try writer?.append(bucket, key, value)
                count += 1
                bytes += key.byteCount + value.byteCount
                guard bytes > Self.transactionBytesMax else { return true }
                try writer.take()?.commit()
                writer = try LMDBWriter(copy)
                bytes = 0
                let percent = count * 100 / total
                if percent >= reported + 10 {
                    reported = percent
                    report(percent)
                }
                return true
            }
            try writer.take()?.commit()
        }
        if let fault = damage.fault { throw fault }
    }
}
