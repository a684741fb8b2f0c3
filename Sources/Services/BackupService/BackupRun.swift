import Archives
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import Offline
import Restoration

/// Makes one backup: downloads a snapshot, restores it on trial, and gives it to the storage only if it holds all that was acknowledged before, and
/// another member has the same data. A member whose snapshot fails is left out, and the next one is asked.
struct BackupRun {
    let settings: BackupSettings
    let comparison: BackupComparison
    let logger: Logger
    /// Is called with a verified backup and its `SteadyState.users` before the storage gets it.
    var willStore: (Backup, Int64) -> Void = { _, _ in }

    func make(in storage: any BackupStorage) throws(BackupFailure) -> Backup {
        let work = try WorkDirectory(of: settings.storage)
        defer { work.clear() }
        let source = SnapshotSource(configuration: settings.client, logger: logger)
        let members = source.members()
        var failure: BackupFailure?
        for (place, member) in members.enumerated() {
            do throws(BackupFailure) {
                // The member itself comes last, because it agrees with its own damage.
                let others = Array(members[(place + 1)...] + members[...place])
                return try make(from: member, isLast: place == members.count - 1, comparedWith: others, source, work, storage)
            } catch {
                guard members.count > 1, error.reason == .cluster || error.reason == .verification else { throw error }
                logger.warn("a member gave no backup", ["endpoint": .string(member.text), "error": .string(error.description)])
                // Damage says more than a member that is down.
                if failure?.reason != .verification { failure = error }
                work.clear()
            }
        }
        throw failure ?? SnapshotSource.noEndpoint
    }

    private func make(
        from member: Endpoint, isLast: Bool, comparedWith others: [Endpoint], _ source: SnapshotSource, _ work: borrowing WorkDirectory,
        _ storage: any BackupStorage
    ) throws(BackupFailure) -> Backup {
        let began = Clock.now
        let seconds = Clock.wallNanoseconds / 1_000_000_000
        let before = try source.download(from: member, to: work.snapshot, isLast: isLast)
        let cluster = ClusterID(before.clusterID)
        // Before the trial takes the room.
        comparison.readLast(of: cluster, scratch: settings.workDirectory)
        try source.refuseOldSite(member, at: before.revision, after: comparison.last?.backup)
        var trial = try tryOut(work.snapshot, in: work.trial)
        guard trial.revision >= before.revision else {
            throw BackupFailure(
                .verification,
                "the snapshot of \(member) ends at revision \(trial.revision), and the cluster was at \(before.revision) before: it is not "
                    + "kept. It came from a lagging member, perhaps through a proxy; specify the members directly with --endpoints")
        }
        let witness = try compare(&trial, of: member, with: others, source, cluster, bytes: size(work.snapshot))
        var backup = Backup(seconds: seconds, cluster: cluster, revision: trial.revision, bytes: 0)
        let outline: SnapshotOutline = try comparison.outline(of: backup, snapshot: work.snapshot)
        let file = try pack(in: work, label: outline.label)
        (backup.bytes, backup.suffix) = (try size(file), settings.packing.suffix)
        try comparison.admit(backup, outline)
        willStore(backup, outline.users)
        try storage.store(file, as: backup)
        logger.info(
            "made a verified backup",
            [
                "name": .string(backup.name), "to": .string(storage.place), "revision": .int(backup.revision), "keys": .int(Int64(trial.keys)),
                "endpoint": .string(member.text), "compared-with": .string(witness?.text ?? "none: the cluster has compacted the revision"),
                "size-bytes": .int(Int64(backup.bytes)), "took": .interval(Clock.now - began),
            ])
        return backup
    }

    /// Returns the file to store. Comes after the verification: what is encrypted cannot be read here again.
    private func pack(in work: borrowing WorkDirectory, label: [String]) throws(BackupFailure) -> String {
        guard !settings.packing.isPlain else { return work.snapshot }
        do throws(ArchiveError) { try settings.packing.pack(file: work.snapshot, to: work.packed, label: label) } catch {
            let isFull = (try? Files.freeBytes(settings.workDirectory)) ?? .max < Int64(try size(work.snapshot))
            throw BackupFailure(isFull ? .space : .storage, "the snapshot cannot be packed: \(error)")
        }
        return work.packed
    }

    private func tryOut(_ snapshot: String, in directory: String) throws(BackupFailure) -> TrialRestore {
        let needed = 2 * Int64(try size(snapshot)) + (128 << 20)
        let room = (try? Files.freeBytes(settings.workDirectory)) ?? .max
        do throws(ToolError) { return try TrialRestore(snapshot, in: directory) } catch {
            // The store reports a full disk as one that cannot be written.
            guard room >= needed else {
                throw BackupFailure(.space, "there is not enough space for a trial restore: \(error); free space, or choose another --work-dir")
            }
            throw BackupFailure(.verification, "the snapshot cannot be restored, so it is not kept: \(error)")
        }
    }

    /// Returns the member that has the same data. Nil if none can tell, because the cluster has compacted the revision meanwhile.
    private func compare(
        _ trial: inout TrialRestore, of member: Endpoint, with others: [Endpoint], _ source: SnapshotSource, _ cluster: ClusterID, bytes: Int
    ) throws(BackupFailure) -> Endpoint? {
        guard let (witness, answer) = try source.hash(at: trial.revision, in: cluster, of: others, bytes: bytes) else { return nil }
        let computed: UInt32?
        do throws(ToolError) { computed = try trial.hash(compactedTo: answer.compactRevision) } catch {
            throw BackupFailure(.verification, "the restored snapshot of \(member) cannot be read, so it is not kept: \(error)")
        }
        guard let hash = computed else { return nil }
        guard hash == answer.hash else {
            throw BackupFailure(
                .verification,
                "the snapshot of \(member) differs from the data of \(witness) at revision \(trial.revision), so it is not kept. "
                    + "`etcdctl endpoint hashkv --cluster` shows which member differs from the others: replace it")
        }
        return witness
    }

    private func size(_ path: String) throws(BackupFailure) -> Int {
        try BackupFailure.reporting { () throws(FileError) in
            let file = try FileDescriptor(path)
            try file.sync()
            return try file.size()
        }
    }
}
