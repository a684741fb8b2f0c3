import DataFiles
import EtcdBase
import EtcdSystem
import Safeguards
import Storage

/// `--keep-bbolt`: decides when `member/snap/db` is renewed, shrunk and given up. Made by the starting thread, then the background thread's.
///
/// Upstream etcd starts on the directory as long as no `.snap` file is newer than that checkpoint. So the commit before a `.snap` file renews it.
package final class KeptBbolt {
    /// Why there is no checkpoint any more.
    package private(set) var endedBecause: String?
    /// Nil also while the member has no database.
    private var checkpoint: BoltCheckpoint?
    /// When `tend` has more to do.
    package private(set) var deadline: Instant = .distantFuture
    /// The time of the first commit that the checkpoint lacks.
    package private(set) var behindSince: Instant?
    /// Of those commits, and of the ones whose rows are not even written.
    private var behindBytes: Int64 = 0
    private var unwrittenBytes: Int = 0
    /// The size at which the last round of shrinking began. Another follows only if that has helped, or rows were deleted.
    private var shrunkFrom: Int64 = .max
    /// What the disk has beyond `freeBytesMin`, as of the last `check`.
    private var spareBytes: Int64 = .max
    /// Nil: none.
    package var quotaBytes: Int64?
    private let directory: String
    private let mark: UInt64
    private let isForRollback: Bool
    private let logger: Logger

    private static let interval: Interval = .seconds(5)
    private static let sliceBytes: Int = 256 << 10
    /// Well above what `SpaceGuard` needs, so that the checkpoint goes before any alarm comes.
    private static let freeBytesMin: Int64 = 6 * SpaceGuard.reserveBytes

    init(in directory: String, mark: UInt64, quotaBytes: Int64?, isForRollback: Bool, logger: Logger) {
        self.isForRollback = isForRollback
        (self.directory, self.mark, self.quotaBytes, self.logger) = (directory, mark, quotaBytes, logger)
    }

    private var path: String { DataPaths.goDatabase(in: directory) }
    private var temporary: String { directory + "/tmp-db" }

    /// Nil without a checkpoint.
    package var sizes: CheckpointSizes? {
        guard let checkpoint else { return nil }
        // Not every free page is next to as many others as etcd needs.
        let reusable: Int64 = (checkpoint.byteCount - checkpoint.usedBytes) / 2
        // A few new leases split all of their full pages.
        let splits: Int64 = 2 * Int64(checkpoint.otherBytes)
        let growth: Int64 = behindBytes + Int64(unwrittenBytes) + checkpoint.pendingCompactionBytes + splits - reusable
        return CheckpointSizes(bytesAfterStart: checkpoint.byteCount + max(0, growth), spareDiskBytes: spareBytes)
    }

    // MARK: Following the store

    /// At the start, and after a leader's database was installed. Requires that a file which is there has a state of this store.
    package func follow(_ store: BackendWriter) throws(BackendError) {
        guard store.file != nil else { return }
        try attempt {
            checkpoint = nil
            shrunkFrom = .max
            try check(store)
            checkpoint = try BoltCheckpoint.open(path, of: store) ?? writeAnew(store)
            try renew(store)
            deadline = Clock.now
        }
    }

    private func writeAnew(_ store: BackendWriter) throws -> BoltCheckpoint {
        guard try store.sizes().inUse < spareBytes else { throw Obstacle.noRoom }
        let file: BoltCheckpoint = try BoltCheckpoint.create(temporary)
        try file.commit(store, mark: mark)
        var old: FileDescriptor? = try? FileDescriptor(path, .write)
        old?.returnsSpaceSlowly = true
        try Files.rename(temporary, to: path)
        try Files.syncDirectory(directory)
        _ = consume old
        return file
    }

    /// After each commit of the store, and before the replica hears of it.
    package func committed(_ batch: CommitBatch, to store: BackendWriter) throws(BackendError) {
        guard let checkpoint else { return }
        behindSince = behindSince ?? Clock.now
        behindBytes += Int64(batch.byteCount + batch.operations * CheckpointSizes.operationBytes)
        unwrittenBytes += batch.byteCount
        guard unwrittenBytes >= Self.sliceBytes else { return }
        try attempt {
            try check(store)
            let before: Int64 = checkpoint.byteCount
            try checkpoint.append(from: store)
            unwrittenBytes = 0
            // Backpressure: the file must not grow faster than compacted rows leave it. To drop a row may take writing three.
            let growth = Int(checkpoint.byteCount - before)
            if growth > 0 { try reclaim(checkpoint, store, bytesMax: 4 * growth) }
        }
    }

    /// Before a `.snap` file, a compaction, and the member's end.
    package func catchUp(with store: BackendWriter) throws(BackendError) {
        if checkpoint != nil { try attempt { try renew(store) } }
    }

    package func noteDeleted(_ rows: [Revision]) {
        guard !rows.isEmpty else { return }
        checkpoint?.noteDeleted(rows)
        shrunkFrom = .max
    }

    /// At least once a second, and at the `deadline`.
    package func tend(_ store: BackendWriter, hasLeader: Bool) throws(BackendError) {
        guard let checkpoint else { return }
        try attempt {
            try check(store)
            let isLate: Bool = behindSince.map { !hasLeader || $0 + Self.interval <= Clock.now } ?? false
            // etcd needs room for what it replays.
            let isFarBehind: Bool = behindBytes > max(((quotaBytes ?? .max) - checkpoint.byteCount) / 8, Int64(checkpoint.batchBytes))
            if isLate || isFarBehind { try renew(store) }
            let start: Instant = Clock.now
            guard deadline <= start || deadline == .distantFuture else { return }
            guard checkpoint.verifySlice() else { throw try putChangedFileAside() }
            let hasMore: Bool = try reclaim(checkpoint, store, bytesMax: Self.sliceBytes) || checkpoint.awaitsVerification
            // The pause leaves the disk to the log.
            deadline = hasMore ? Clock.now + min((Clock.now - start).scaled(by: 3), .milliseconds(50)) : .distantFuture
        }
    }

    private func renew(_ store: BackendWriter) throws {
        try check(store)
        try checkpoint?.commit(store, mark: mark)
        behindSince = nil
        behindBytes = 0
        unwrittenBytes = 0
    }

    // MARK: Reclaiming space

    /// One slice. Returns whether more is to be done.
    @discardableResult
    private func reclaim(_ checkpoint: BoltCheckpoint, _ store: BackendWriter, bytesMax: Int) throws -> Bool {
        if checkpoint.hasOutdatedLeaves { try checkpoint.rewriteOutdated(from: store, bytesMax: bytesMax) }
        if checkpoint.awaitsCommit { try renew(store) }
        let isShortOfRoom: Bool = checkpoint.byteCount > (quotaBytes ?? .max) / 8 * 7 || spareBytes < checkpoint.byteCount / 4
        let isBeingCopied: Bool = checkpoint.isOpenElsewhere
        // A copy needs the pages of the state with which it began.
        guard !isBeingCopied || isShortOfRoom else {
            checkpoint.releasePages(keeping: max(Int(checkpoint.usedBytes), 64 << 20))
            return checkpoint.hasOutdatedLeaves || checkpoint.awaitsCommit
        }
        let isOversized: Bool = try isOversized(checkpoint, store, isShortOfRoom: isShortOfRoom)
        // Some tools open the file anew for each part.
        checkpoint.releasePages(keeping: isOversized ? 0 : checkpoint.batchBytes)
        if checkpoint.hasOutdatedLeaves || checkpoint.awaitsCommit { return true }
        if !isOversized { shrunkFrom = .max }
        if isOversized, checkpoint.byteCount < shrunkFrom {
            shrunkFrom = checkpoint.byteCount
            checkpoint.beginShrinking()
            return true
        }
        guard checkpoint.isTooLong, !isBeingCopied else { return false }
        try checkpoint.cutEnd()
        return true
    }

    /// Like etcd's file, the store's keeps its free pages for later writes until it is defragmented. The checkpoint may have the same share of them.
    private func isOversized(_ checkpoint: BoltCheckpoint, _ store: BackendWriter, isShortOfRoom: Bool) throws -> Bool {
        let sizes: (file: Int64, inUse: Int64) = try store.sizes()
        let factor: Double = isShortOfRoom ? 1 : Double(sizes.file) / Double(max(1, sizes.inUse))
        return checkpoint.byteCount > Int64(Double(checkpoint.usedBytes) * factor) + Int64(4 * checkpoint.batchBytes)
    }

    // MARK: Giving up

    /// For a job that needs so much free space. The checkpoint goes if that makes the difference.
    package func giveWay(to bytes: Int64) throws(BackendError) {
        lookAtDisk()
        guard let checkpoint, case let lack = bytes - spareBytes, lack > 0, lack - Self.freeBytesMin < checkpoint.byteCount else { return }
        try attempt { throw Obstacle.noRoom }
    }

    private func lookAtDisk() { spareBytes = (SpaceGuard(directory).room(in: directory) ?? .max) - Self.freeBytesMin }

    private enum Obstacle: String, Error, CustomStringConvertible {
        case noRoom = "the disk has no room for member/snap/db"
        case v2Keys = "the v2 API was written to, which upstream etcd lacks from 3.6 on"
        case changed = "another program has removed or changed member/snap/db"

        var description: String { rawValue }
    }

    private func check(_ store: BackendWriter) throws {
        lookAtDisk()
        if spareBytes < 0 { throw Obstacle.noRoom }
        if isForRollback, try store.hasV2KeysWithoutPlace() { throw Obstacle.v2Keys }
        if checkpoint?.wasChanged(at: path) == true { throw try putChangedFileAside() }
    }

    /// It may be somebody's only copy of a backup.
    private func putChangedFileAside() throws -> Obstacle {
        if let aside = try LostDatabaseFiles.putAside(path) { logger.warn("the changed file is kept", ["path": .string(aside)]) }
        return .changed
    }

    /// A checkpoint that cannot follow is removed, so that nobody takes it for the present data. If that fails too, the member has to exit.
    private func attempt(_ body: () throws -> Void) throws(BackendError) {
        guard endedBecause == nil else { return }
        do { return try body() } catch {
            if let damage = error as? BackendError, case .corrupt = damage { throw damage }
            endedBecause = "\(error)"
        }
        (checkpoint, behindSince) = (nil, nil)
        do throws(FileError) {
            for file in [path, temporary] { try Files.removeTree(file) }
            try Files.syncDirectory(directory)
        } catch { throw .system(path: path, operation: "removing", reason: error.reason) }
        let loss: String =
            isForRollback
            ? "the bbolt checkpoint is no longer maintained and was removed, so a rollback to upstream etcd needs etcdutl migrate"
            : "member/snap/db is no longer maintained and was removed. No data is lost, but scripts that look for the file will not find it"
        logger.error(
            loss + ". To get it back, fix the cause, and restart the member", ["reason": .string(endedBecause ?? ""), "path": .string(path)])
    }
}
