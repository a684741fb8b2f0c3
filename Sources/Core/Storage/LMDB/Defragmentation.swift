import EtcdBase
import Glibc
import Synchronization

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
    /// What the old file had in use at the last slice.
    private var lastInUse: Int64?
    /// Stays free on the disk for the commits that go on meanwhile. Up to 8 MiB of it are taken by pages that are still on their way to the file.
    private static let reserveBytes: Int64 = 24 << 20

    private final class Copy {
        let path: String
        var rows: LMDBRowWriter?
        let early: EarlySync
        private let closer: FileCloser

        init(of old: LMDBEnvironment, _ pace: WritingPace) throws(BackendError) {
            (path, closer) = (old.temporaryPath, old.closer)
            LMDBEnvironment.remove(path)
            rows = try LMDBRowWriter(path, pace)
            early = EarlySync(path)
        }

        deinit {
            rows = nil
            LMDBEnvironment.remove(path, closingBy: closer)
        }

        var byteCount: Int { rows?.byteCount ?? 0 }
    }

    package init(_ pace: WritingPace) { self.pace = pace }

    /// Copies about `budgetBytes`, and at least twice as much as was added since the last slice: so it ends, however much clients write. Not to be
    /// called again after an error.
    package func step(_ writer: BackendWriter, budgetBytes: Int = 2 << 20) throws(BackendError) -> JobProgress {
        guard case .lmdb(let store) = writer.engine else { return .done }
        let old = store.environment
        let inUse = try old.sizes(of: []).inUse
        // The rest must fit, also when clients have used some of the disk meanwhile. A store that was emptied because the disk is full needs little.
        let reserve = pace == .polite ? min(inUse, Self.reserveBytes) : 0
        try LMDBEnvironment.checkSpace(for: max(0, inUse - Int64(copy?.byteCount ?? 0)) + reserve, beside: old.path)
        let copy = if let copy { copy } else { try Copy(of: old, pace) }
        self.copy = copy
        var bytesLeft = max(budgetBytes, 2 * Int(inUse - (lastInUse ?? inUse)))
        lastInUse = inUse
        var failure: BackendError?
        let isLast = try writer.readRows(from: next, before: .greatest) { revision, isTombstone, row in
            guard bytesLeft > 0 else {
                next = revision
                return false
            }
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
        let overheadBytes: Int = copy.rows?.rowOverheadBytes ?? 0
        try copy.rows.take()?.finish()
        let code = copy.early.end()
        if code != 0 { throw .system(path: copy.path, operation: "syncing", reason: unsafe String(cString: strerror(code))) }
        let successor = try old.openSuccessor()
        successor.rowOverheadBytes.store(overheadBytes, ordering: .relaxed)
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
