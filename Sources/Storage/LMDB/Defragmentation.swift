import Base
import Glibc

/// Returns unused pages to the file system: copies the data in use to a new file, which then replaces the old one. Background thread.
///
/// The rows are copied in slices, between which commits go to the old file as usual. They only add rows at the end, and the last slice takes these
/// and the other buckets. So no compaction may run meanwhile. Readers continue in the old file until they renew, and none of them waits.
///
/// After an error, or when this object goes before it is done, nothing has changed.
package final class Defragmentation {
    private let pace: WritingPace
    private var copy: Copy?
    /// First row of the next slice.
    private var next = Revision.least
    /// Rows in the old file at the last slice.
    private var rowCount: Int?

    private final class Copy {
        let path: String
        var rows: LMDBRowWriter?
        let early: EarlySync

        init(_ path: String, _ pace: WritingPace) throws(BackendError) {
            LMDBEnvironment.remove(path)
            self.path = path
            rows = try LMDBRowWriter(path, pace)
            early = EarlySync(path)
        }

        deinit { LMDBEnvironment.remove(path) }

        var byteCount: Int { rows?.byteCount ?? 0 }
    }

    package init(_ pace: WritingPace) { self.pace = pace }

    /// Copies about `budgetBytes`, and at least twice as many rows as were added since the last slice: so it ends, however much clients write. Not to be
    /// called again after an error.
    package func step(_ writer: BackendWriter, budgetBytes: Int = 2 << 20) throws(BackendError) -> JobProgress {
        guard case .lmdb(let store) = writer.engine else { return .done }
        let old = store.environment
        let (inUse, rowsNow) = try old.sizes(of: [.key])
        // The rest must fit, also when clients have used some of the disk meanwhile.
        try LMDBEnvironment.checkSpace(for: inUse - Int64(copy?.byteCount ?? 0), beside: old.path)
        let copy = if let copy { copy } else { try Copy(old.temporaryPath, pace) }
        self.copy = copy
        var (rowsLeft, bytesLeft) = (2 * (rowsNow - (rowCount ?? rowsNow)), budgetBytes)
        rowCount = rowsNow
        var failure: BackendError?
        let isLast = try writer.readRows(from: next, before: .greatest) { revision, isTombstone, row in
            guard rowsLeft > 0 || bytesLeft > 0 else {
                next = revision
                return false
            }
            rowsLeft -= 1
            bytesLeft -= row.byteCount + RevisionKey.byteCount
            do throws(BackendError) { try copy.rows?.append(revision, tombstone: isTombstone, row) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw failure }
        guard isLast else {
            copy.early.reached(copy.byteCount)
            return .more
        }
        store.replace(by: try complete(copy, of: old))
        self.copy = nil
        return .done
    }

    private func complete(_ copy: Copy, of old: LMDBEnvironment) throws(BackendError) -> LMDBEnvironment {
        try copy.rows.take()?.finish()
        let code = copy.early.end()
        if code != 0 { throw .system(path: copy.path, operation: "syncing", reason: unsafe String(cString: strerror(code))) }
        let successor = try old.openSuccessor()
        let (found, wanted) = (try successor.sizes(of: [.key]).count, try old.sizes(of: [.key]).count)
        guard found == wanted else { throw .corrupt(path: old.path, reason: "bucket key has \(wanted) keys, and \(found) of them can be found") }
        try old.copyValues(of: Bucket.allCases.filter { $0 != .key }, to: successor) { _ in }
        try old.giveName(to: successor)
        return successor
    }
}

extension BackendWriter {
    /// A whole defragmentation at once. Needs free space for a copy of the data in use. `Backend.renew` releases the old file.
    package func defragment() throws(BackendError) {
        let job = Defragmentation(.full)
        while try job.step(self, budgetBytes: 64 << 20) == .more {}
    }
}
