import Archives
import CommandLine
import EtcdBase
import EtcdPlatform
import Offline

/// Makes the snapshot that `etcd-backup fetch` was asked for: unpacks a backup, checks it, and adds recorded changes. Leaves the choice of both to
/// `RestorePoint`, and chooses again if a file of changes turns out to be damaged, or was merged meanwhile.
final class BackupFetch {
    private let storage: any BackupStorage
    private let choice: BackupChoice
    private let flags: CommandFlags
    private let unpacking: Unpacking
    /// What the user should know about the result, in whole lines.
    private(set) var notes = ""
    /// The names of files of changes that cannot be used.
    private var damaged: [String] = []

    /// Changes that were seen later than this after they may have been made are reported.
    private static let lateMilliseconds: Int64 = 5000
    private static let attemptsMax = 10

    init(_ flags: CommandFlags, _ storage: any BackupStorage) throws(BackupFailure) {
        (self.flags, self.storage) = (flags, storage)
        choice = BackupChoice(moment: flags.text("at"), cluster: flags.text("cluster"), place: storage.place)
        if try RestorePoint.revision(in: choice.moment) == nil { _ = try choice.parsedMoment() }
        let identity = flags.text("identity")
        do throws(ArchiveError) { unpacking = Unpacking(identities: identity.isEmpty ? [] : try AgeIdentity.load(path: identity)) } catch {
            throw BackupFailure(.storage, "--identity: \(error)")
        }
    }

    func choose() throws(BackupFailure) -> RestorePoint {
        let (backups, listed) = try storage.listAll()
        var files = listed
        for index in files.indices where !damaged.isEmpty && damaged.contains(files[index].name) { files[index].isWhole = false }
        do throws(BackupFailure) { return try RestorePoint(choice, recording: flags.text("recording"), backups, files) } catch {
            throw BackupFailure(error.reason, damaged.map { "\($0) is damaged; " }.joined() + error.description)
        }
    }

    /// Returns what the copy was made of, and its revision. `scratch` is a directory for files that go with this process.
    func fill(_ copy: BackupCopy, from first: RestorePoint, scratch: String) throws(BackupFailure) -> (source: String, revision: Int64) {
        var point = first
        for _ in 0..<Self.attemptsMax {
            guard let period = point.period else {
                try fetch(point.snapshot, into: copy, scratch)
                if let moment = try? choice.parsedMoment() {
                    notes = "--at \(GoText.quote(choice.moment)) is \(moment); the newest backup by then is of \(point.snapshot.time)\n"
                }
                return (point.snapshot.name, point.snapshot.revision)
            }
            let spool = try BackupCopy.unnamed(in: scratch)
            defer { withExtendedLifetime(spool) {} }
            if let changes = try collect(point, period, spool) {
                try write(point, period, changes, into: copy, scratch)
                return ("\(point.snapshot.name) with \(changes.revision - point.snapshot.revision) later revisions", changes.revision)
            }
            point = try choose()
        }
        throw BackupFailure(.storage, "too many files of changes in \(storage.place) are damaged or gone; see etcd-backup list --periods --verify")
    }

    private func fetch(_ backup: Backup, into copy: BackupCopy, _ scratch: String) throws(BackupFailure) {
        try checkIdentity(for: backup.name)
        if backup.suffix.isEmpty {
            try storage.fetch(backup, into: copy)
        } else {
            let packed = try BackupCopy.unnamed(in: scratch)
            defer { withExtendedLifetime(packed) {} }
            try storage.fetch(backup, into: packed)
            var bar = ProgressBar("unpacking")
            defer { bar.interrupt() }
            do throws(ArchiveError) {
                try unpacking.unpack(file: packed.path, into: copy.file) { bar.update($0, of: $1) { GoText.size(UInt64($0)) } }
            } catch {
                throw BackupFailure(.verification, "\(backup.name) cannot be unpacked: " + error.description.replacing(packed.path, with: "it"))
            }
            try BackupFailure.reporting { () throws(FileError) in try copy.file.sync() }
        }
        do throws(ToolError) { try SnapshotInput.checkDigest(of: copy.file) { _ in true } } catch {
            throw BackupFailure(.verification, "\(backup.name) in \(storage.place) has been damaged since it was made: \(error); fetch another one")
        }
    }

    private func checkIdentity(for name: String) throws(BackupFailure) {
        guard name.hasSuffix(".age"), flags.text("identity").isEmpty else { return }
        throw BackupFailure(.storage, "\(name) is encrypted; name the file with its private key with --identity or ETCD_BACKUP_IDENTITY")
    }

    /// Nil if the choice has to be made again.
    private func collect(_ point: RestorePoint, _ period: RestorablePeriod, _ spool: BackupCopy) throws(BackupFailure) -> ChangeReplay? {
        let base = point.snapshot.revision
        let changes: ChangeReplay
        do throws(ToolError) { changes = try ChangeReplay(after: base, through: point.revision, seenBy: point.milliseconds, spool: spool.path) } catch
        {
            throw BackupFailure(.storage, error.description)
        }
        changes.compactions = period.files.map(\.compactRevision)
        let files = period.files.filter { $0.last > base || $0.after == base }
        var bar = ProgressBar("reading changes")
        defer { bar.interrupt() }
        for (number, file) in files.enumerated() {
            bar.update(number, of: files.count)
            // The TTL of a lease may have come a moment too late for the file with its key.
            if changes.following != nil || changes.revision == point.revision {
                _ = try? add(file, to: changes)
                break
            }
            guard try add(file, to: changes) else { return nil }
        }
        return changes
    }

    /// False if the file is damaged or gone.
    private func add(_ file: ChangeFile, to changes: ChangeReplay) throws(BackupFailure) -> Bool {
        try checkIdentity(for: file.name)
        let stored: Bytes
        do throws(BackupFailure) { stored = try storage.read(file) } catch {
            if try storage.listChanges().contains(file) { throw error }
            return false
        }
        guard file.matches(stored) else {
            damaged.append(file.name)
            return false
        }
        do {
            let bytes = try unpacking.unpack(stored.array, bytesMax: ChangeRecords.fileBytesMax)
            try changes.add(bytes.rawSpan, file.header)
        } catch { throw BackupFailure(.verification, "\(file.name) in \(storage.place) cannot be used: \(error)") }
        return true
    }

    private func write(
        _ point: RestorePoint, _ period: RestorablePeriod, _ changes: ChangeReplay, into copy: BackupCopy, _ scratch: String
    ) throws(BackupFailure) {
        let asked = flags.int("compact-to")
        guard asked <= changes.revision else { throw BackupFailure(.storage, "--compact-to is \(asked): must be \(changes.revision) at most") }
        let snapshot = try BackupCopy.unnamed(in: scratch)
        defer { withExtendedLifetime(snapshot) {} }
        try fetch(point.snapshot, into: snapshot, scratch)
        var bar = ProgressBar("writing rows")
        defer { bar.interrupt() }
        let result: ReplayedSnapshot
        do throws(ToolError) {
            result = try ReplayedSnapshot(snapshot.path, changes, compactedTo: asked < 0 ? changes.compaction : asked, to: copy.path) {
                bar.update($0, of: $1)
            }
        } catch { throw BackupFailure(.storage, "the changes cannot be added to \(point.snapshot.name): \(error)") }
        note(point, period, changes, result)
    }

    private func note(_ point: RestorePoint, _ period: RestorablePeriod, _ changes: ChangeReplay, _ result: ReplayedSnapshot) {
        func time(_ milliseconds: Int64) -> String { WallTime.shortest(max(0, min(milliseconds / 1000, 9_000_000_000)) * 1_000_000_000) }
        if let moment = try? choice.parsedMoment() { notes += "--at \(GoText.quote(choice.moment)) is \(moment)\n" }
        if point.isBeyondRecording { notes += "changes are recorded up to \(period.endTime)\n" }
        if let next = changes.following, next.notBefore < point.milliseconds, saturatingDifference(next.seen, next.notBefore) > Self.lateMilliseconds,
            point.revision == .max
        {
            notes += "the recorder saw nothing from \(time(next.notBefore)) to \(time(next.seen)), so this is the state before that; "
            notes += "--at revision:\(next.revision) and later ones give the changes of that time\n"
        }
        if result.compactRevision > 0 { notes += "compacted to revision \(result.compactRevision)\n" }
        notes += "users, roles, v2 keys and leases without keys are as of \(point.snapshot.time)\n"
        guard !result.unknownLeases.isEmpty else { return }
        let ids = result.unknownLeases.prefix(10).map { String(UInt64(bitPattern: $0), radix: 16) }.joined(separator: ", ")
        notes +=
            "leases whose TTL could not be recorded get \(ReplayedSnapshot.unknownLeaseSeconds) s: \(ids) (\(result.unknownLeases.count) in all)\n"
    }
}
