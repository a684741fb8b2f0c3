import DataFiles
import EtcdBase
import EtcdPlatform
import Storage

/// `--keep-bbolt`: decides when `member/snap/db` is renewed, rewritten and given up. Made by the starting thread, then the background thread's.
///
/// Upstream etcd starts on the directory as long as no `.snap` file is newer than that checkpoint. So the commit before a `.snap` file renews it.
final class KeptBbolt {
    /// Why there is no checkpoint any more.
    private(set) var endedBecause: String?
    /// Nil also while the member has no database.
    private var checkpoint: BoltCheckpoint?
    /// The same without compacted rows and outdated pages, while it is written. No compaction may run meanwhile.
    private var successor: BoltCheckpoint?
    private var nextSlice: Instant = Instant(nanoseconds: 0)
    /// The time of the first commit that the checkpoint lacks.
    private(set) var behindSince: Instant?
    /// The size of a new file for each byte that the store has in use, as of the last one.
    private var ratio: Double = 1
    private let directory: String
    private let mark: UInt64
    private let quotaBytes: Int64
    private let logger: Logger

    private static let interval: Interval = .seconds(5)
    /// Well above what `SpaceGuard` needs, so that the checkpoint goes before any alarm comes.
    private static let freeBytesMin: Int64 = 6 * SpaceGuard.reserveBytes

    init(in directory: String, mark: UInt64, quotaBytes: Int64, logger: Logger) {
        (self.directory, self.mark, self.quotaBytes, self.logger) = (directory, mark, quotaBytes, logger)
    }

    private var path: String { directory + "/db" }
    private var temporary: String { directory + "/tmp-db" }
    private var spareBytes: Int64 { (SpaceGuard(directory).room(in: directory) ?? .max) - Self.freeBytesMin }
    var isRewriting: Bool { successor != nil }
    var deadline: Instant { isRewriting ? nextSlice : .distantFuture }

    /// At the start, and after a leader's database was installed. Requires that a file which is there has a state of this store.
    func follow(_ store: BackendWriter) throws(BackendError) {
        guard store.file != nil else { return }
        try attempt {
            dropSuccessor()
            checkpoint = nil
            try check(store)
            checkpoint = try BoltCheckpoint.open(path, of: store)
            if checkpoint == nil {
                guard try store.bytesInUse() < spareBytes else { throw Obstacle.noRoom }
                try replace(by: BoltCheckpoint.create(temporary, of: store), store)
            }
            try renew(store)
        }
    }

    /// After each commit of the store, and before the replica hears of it.
    func committed(_ store: BackendWriter, renews: Bool) throws(BackendError) {
        guard let checkpoint else { return }
        behindSince = behindSince ?? Clock.now
        try attempt {
            try check(store)
            let before: Int64 = checkpoint.byteCount
            if renews { try renew(store) } else { try checkpoint.append(from: store) }
            // So a rewrite ends, however much clients write.
            try successor?.append(from: store, bytesMax: Int(checkpoint.byteCount - before))
        }
    }

    /// At least once a second, and at the `deadline`. `isIdle`: no compaction runs or waits.
    func tend(_ store: BackendWriter, hasLeader: Bool, isIdle: Bool) throws(BackendError) {
        guard let fileBytes = checkpoint?.byteCount else { return }
        try attempt {
            try check(store)
            if let behindSince, !hasLeader || behindSince + Self.interval <= Clock.now { try renew(store) }
            if let successor {
                guard case let start = Clock.now, nextSlice <= start else { return }
                if try successor.append(from: store, bytesMax: 256 << 10) == .done { try replace(by: successor, store) }
                // The pause leaves the disk to the log. It is shorter while a compaction waits.
                nextSlice = Clock.now + min((Clock.now - start).scaled(by: isIdle ? 3 : 1), .milliseconds(50))
            } else if isIdle, case let needed = Int64(Double(try store.bytesInUse()) * ratio), needed < spareBytes - Self.freeBytesMin {
                // etcd holds the whole file against its quota.
                let waste: Int64 = min(2 * needed + (16 << 20), quotaBytes / 4 * 3 - needed)
                guard fileBytes - needed > max(waste, needed / 16, 256 << 10) else { return }
                successor = try BoltCheckpoint.create(temporary, of: store)
            }
        }
    }

    /// For a job that needs so much free space. The checkpoint goes if that makes the difference.
    func giveWay(to bytes: Int64) throws(BackendError) {
        guard let checkpoint, case let lack = bytes - spareBytes, lack > 0, lack - Self.freeBytesMin < checkpoint.byteCount else { return }
        try attempt { throw Obstacle.noRoom }
    }

    func dropSuccessor() {
        successor = nil
        try? Files.removeLarge(temporary)
    }

    private func renew(_ store: BackendWriter) throws {
        try check(store)
        try checkpoint?.commit(store, mark: mark)
        behindSince = nil
    }

    private func replace(by file: BoltCheckpoint, _ store: BackendWriter) throws {
        try file.commit(store, mark: mark)
        var old: FileDescriptor? = try? FileDescriptor(path, .write)
        old?.returnsSpaceSlowly = true
        try Files.rename(temporary, to: path)
        try Files.syncDirectory(directory)
        (checkpoint, successor, behindSince) = (file, nil, nil)
        ratio = Double(file.byteCount) / Double(max(1, try store.bytesInUse()))
        _ = consume old
    }

    // MARK: Giving up

    private enum Obstacle: String, Error, CustomStringConvertible {
        case noRoom = "the disk has no room for member/snap/db"
        case v2Keys = "the v2 API was written to, which upstream etcd lacks from 3.6 on"
        case changed = "another program has removed or changed member/snap/db"

        var description: String { rawValue }
    }

    private func check(_ store: BackendWriter) throws {
        if spareBytes < 0 { throw Obstacle.noRoom }
        if try store.hasV2KeysWithoutPlace() { throw Obstacle.v2Keys }
        guard checkpoint?.wasChanged(at: path) == true else { return }
        // It may be somebody's only copy of a backup.
        if let aside = try LostDatabaseFiles.putAside(path) { logger.warn("the changed file is kept", ["path": .string(aside)]) }
        throw Obstacle.changed
    }

    /// A checkpoint that cannot follow is removed, so that nobody takes it for the present data. If that fails too, the member has to exit.
    private func attempt(_ body: () throws -> Void) throws(BackendError) {
        guard endedBecause == nil else { return }
        do { return try body() } catch {
            if let damage = error as? BackendError, case .corrupt = damage { throw damage }
            endedBecause = "\(error)"
        }
        (checkpoint, successor, behindSince) = (nil, nil, nil)
        do throws(FileError) {
            for file in [path, temporary] { try Files.removeTree(file) }
            try Files.syncDirectory(directory)
        } catch { throw .system(path: path, operation: "removing", reason: error.reason) }
        logger.error(
            "the bbolt checkpoint is given up and removed, so a rollback to upstream etcd needs etcdutl migrate. To get it back, remove the cause, and "
                + "restart the member", ["reason": .string(endedBecause ?? ""), "path": .string(path)])
    }
}
