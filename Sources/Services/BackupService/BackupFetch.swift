import CommandLine
import EtcdBase
import EtcdSystem
import Offline
import TextFormats

/// Makes the snapshot that `etcd-backup fetch` was asked for: unpacks a backup, checks it, and adds recorded changes. Leaves the choice of both to
/// `RestorePoint`, and chooses again if a file turns out to be damaged, or was merged or removed meanwhile.
final class BackupFetch {
    struct Made {
        /// What the copy was made of.
        var source: String
        var revision: Int64
        /// What the user should know about it.
        var notes: [String] = []
        /// What it may lack of that which was asked for.
        var warnings: [String] = []
        var hasExactUsers = true
    }

    private let storage: any BackupStorage
    private let reader: BackupReader
    private let choice: BackupChoice
    private let recording: String
    private let compaction: Int64
    /// What is wrong with the files that cannot be used, by their names.
    private var damaged: [String: String] = [:]

    private static let attemptsMax = 20
    /// A busy cluster has a revision on its way at the end of every second. One that comes no later than this is no sign of a pause.
    private static let (watchDelayMilliseconds, readPauseMillisecondsMax): (Int64, Int64) = (20, 500)

    init(_ flags: CommandFlags, at moment: String, _ storage: any BackupStorage) throws(BackupFailure) {
        (self.storage, recording, compaction) = (storage, flags.text("recording"), flags.int("compact-to"))
        choice = BackupChoice(moment: moment, cluster: flags.text("cluster"), place: storage.place)
        if try RestorePoint.revision(in: moment) == nil { _ = try choice.parsedMoment() }
        guard compaction >= -1 else { throw BackupFailure(.storage, "--compact-to is \(compaction): must be a revision, 0 or -1") }
        reader = try BackupReader(storage, identity: flags.text("identity"))
    }

    /// Never empty. See `RestorePoint.all`.
    private func choose(without undone: Set<ClusterID>) throws(BackupFailure) -> [RestorePoint] {
        var catalogue = try storage.catalogue().without(undone)
        catalogue.damaged = Set(damaged.keys)
        for index in catalogue.files.indices where !damaged.isEmpty && damaged[catalogue.files[index].name] != nil {
            catalogue.files[index].isWhole = false
        }
        do throws(BackupFailure) { return try RestorePoint.all(choice, recording: recording, in: catalogue) } catch {
            throw BackupFailure(error.reason, (damaged.values.ordered() + [error.description]).joined(separator: "; "))
        }
    }

    /// `scratch` is a directory for files that go with this process.
    func fill(_ copy: BackupCopy, scratch: String) throws(BackupFailure) -> Made {
        let catalogue: Catalogue = try storage.catalogue()
        let undone: Set<ClusterID> = undoneRestores(in: catalogue, scratch)
        let first: [RestorePoint] = try choose(without: undone)
        let wantsNewest: Bool = first[0].moment.map { $0.seconds >= choice.now } ?? choice.moment.isEmpty
        if wantsNewest, recording.isEmpty {
            try EmptyStartCheck(catalogue: catalogue.without(undone), choice: choice, reader: reader, scratch: scratch).run(for: first[0])
        }
        for attempt in 0..<Self.attemptsMax {
            guard var made = try fill(copy, fromBestOf: attempt == 0 ? first : try choose(without: undone), scratch) else { continue }
            made.warnings += damaged.values.ordered().map { "\($0); the copy was made without it" }
            return made
        }
        throw BackupFailure(.storage, "too many files in \(storage.place) are damaged or gone; see etcd-backup list --verify")
    }

    /// The clusters that a restore has made, and that `put-back` had replaced by the requested time. Unlike beside a staging copy, the original
    /// cluster wrote nothing meanwhile, and continues in a new data directory.
    private func undoneRestores(in catalogue: Catalogue, _ scratch: String) -> Set<ClusterID> {
        guard choice.cluster.isEmpty, recording.isEmpty, Backup(name: choice.moment, bytes: 0) == nil,
            let end = choice.moment.isEmpty ? choice.now : (try? choice.parsedMoment())?.seconds, let newest = catalogue.backups.newest(at: end)
        else { return [] }
        let own: Catalogue = catalogue.of(newest.cluster)
        return Set(catalogue.backups.map(\.cluster)).subtracting([newest.cluster]).filter { cluster in
            let other: Catalogue = catalogue.of(cluster)
            let times: [Int64] = other.backups.map(\.seconds) + other.files.map { $0.until / 1000 }
            guard let first = other.backups.first, let last = times.max(), let before = own.backups.newest(at: first.seconds),
                let after = own.backups.first(where: { $0.seconds > first.seconds }), last <= after.seconds, after.seconds <= end,
                !own.files.contains(where: { $0.until / 1000 > first.seconds && $0.until / 1000 < last }),
                let origin = reader.outline(of: before, scratch: scratch)?.origin, let later = reader.outline(of: after, scratch: scratch)?.origin
            else { return false }
            return origin != later && reader.outline(of: first, scratch: scratch).map(HistoryCheck.wasRestored) == true
        }
    }

    /// Several points are no ambiguity if they have the same keys, as those of two recorders have. Nil if the choice has to be made again.
    private func fill(_ copy: BackupCopy, fromBestOf points: [RestorePoint], _ scratch: String) throws(BackupFailure) -> Made? {
        guard var best = try fill(copy, from: points[0], scratch) else { return nil }
        var others = Array(points.dropFirst())
        if let rival = points[0].rival, !best.hasExactUsers, reader.canOpen(rival.name), damaged[rival.name] == nil {
            others = [points[0]]
            others[0].snapshot = rival
        }
        guard !others.isEmpty else { return best }
        let (wanted, other) = (try keys(of: copy), try BackupCopy.unnamed(in: scratch))
        for point in others {
            guard let made = try fill(other, from: point, scratch) else { return nil }
            guard try keys(of: other) == wanted else {
                if points.count == 1 { break }
                throw RestorePoint.ambiguity(of: points, at: best.revision)
            }
            guard made.warnings.count < best.warnings.count || points.count == 1 else { continue }
            try copy.empty()
            try BackupFailure.reporting { () throws(FileError) in try copy.fill(from: other.path) }
            best = made
        }
        return best
    }

    private func keys(of copy: BackupCopy) throws(BackupFailure) -> [Int64: KeyDigest.Sum] {
        do throws(ToolError) { return try SnapshotOutline(copy.path).keys } catch { throw BackupFailure(.verification, error.description) }
    }

    private func fill(_ copy: BackupCopy, from point: RestorePoint, _ scratch: String) throws(BackupFailure) -> Made? {
        var made = Made(source: point.snapshot.name, revision: point.snapshot.revision, warnings: point.warnings)
        if let moment = point.moment { made.notes = ["--at \(GoText.quote(choice.moment)) is \(moment)"] }
        guard point.period != nil || compaction > 0 else { return try load(point.snapshot, into: copy, scratch) ? made : nil }
        let (spool, snapshot) = (try BackupCopy.unnamed(in: scratch), try BackupCopy.unnamed(in: scratch))
        defer { withExtendedLifetime((spool, snapshot)) {} }
        guard let changes = try collect(point, spool) else { return nil }
        if let later = point.fromLaterSnapshot(upTo: changes.revision), reader.canOpen(later.snapshot.name) {
            return try fill(copy, from: later, scratch)
        }
        guard compaction <= changes.revision else {
            throw BackupFailure(.storage, "--compact-to is \(compaction): must be \(changes.revision) at most")
        }
        guard try load(point.snapshot, into: snapshot, scratch) else { return nil }
        var bar = ProgressBar("writing rows")
        defer { bar.interrupt() }
        let result: ReplayedSnapshot
        do throws(ToolError) {
            let limit = compaction < 0 ? changes.compaction : compaction
            result = try ReplayedSnapshot(snapshot.path, changes, for: point.goal, compactedTo: limit, to: copy.path) { bar.update($0, of: $1) }
        } catch { throw BackupFailure(.storage, "the changes cannot be added to \(point.snapshot.name): \(error)") }
        (made.source, made.revision) = ("\(made.source) with \(changes.revision - made.revision) later revisions", changes.revision)
        describe(&made, point, changes, result)
        return made
    }

    /// False if the backup is damaged or gone.
    private func load(_ backup: Backup, into copy: BackupCopy, _ scratch: String) throws(BackupFailure) -> Bool {
        try reader.checkIdentity(for: backup.name)
        do throws(BackupFailure) { try reader.load(backup, into: copy, scratch: scratch) } catch {
            if error.reason == .verification { damaged[backup.name] = error.description } else if try storage.list().contains(backup) { throw error }
            return false
        }
        return true
    }

    /// Nil if the choice has to be made again.
    private func collect(_ point: RestorePoint, _ spool: BackupCopy) throws(BackupFailure) -> ChangeReplay? {
        let base = point.snapshot.revision
        let changes: ChangeReplay
        do throws(ToolError) { changes = try ChangeReplay(after: base, through: point.revision, seenBy: point.milliseconds, spool: spool.path) } catch
        {
            throw BackupFailure(.storage, error.description)
        }
        let all = point.period?.files ?? []
        changes.compactions = all.map(\.compactRevision)
        let files = all.filter { $0.last > base || $0.after == base }
        var bar = ProgressBar("reading changes")
        defer { bar.interrupt() }
        for (number, file) in files.enumerated() {
            bar.update(number, of: files.count)
            // The TTL of a lease, or the check of users and leases, may have come a moment too late for the file with the last revision.
            if changes.following != nil || changes.revision == point.revision {
                for next in files[number...].prefix(2) { if let bytes = try? reader.read(next) { try? changes.add(bytes.rawSpan, next.header) } }
                break
            }
            guard try add(file, to: changes) else { return nil }
        }
        return changes
    }

    /// False if the file is damaged or gone.
    private func add(_ file: ChangeFile, to changes: ChangeReplay) throws(BackupFailure) -> Bool {
        try reader.checkIdentity(for: file.name)
        let bytes: [UInt8]
        do throws(BackupFailure) { bytes = try reader.read(file) ?? [] } catch {
            if error.reason == .verification {
                damaged[file.name] = error.description
            } else if try storage.listChanges().contains(file) {
                throw error
            }
            return false
        }
        do throws(ToolError) { try changes.add(bytes.rawSpan, file.header) } catch {
            throw BackupFailure(.verification, "\(file.name) in \(storage.place) cannot be used: \(error)")
        }
        return true
    }

    private func describe(_ made: inout Made, _ point: RestorePoint, _ changes: ChangeReplay, _ result: ReplayedSnapshot) {
        func time(_ milliseconds: Int64) -> String { WallTime.shortest(max(0, min(milliseconds, 9_000_000_000_000)) * 1_000_000) }
        if let period = point.period, point.goal == .newest { made.notes.append("changes are recorded up to \(period.endTime)") }
        if let next = changes.following, next.notBefore <= point.milliseconds, point.revision == .max {
            if next.seen - Self.watchDelayMilliseconds <= point.milliseconds, next.seen - Self.readPauseMillisecondsMax <= next.notBefore {
                made.notes.append("revision \(next.revision) was seen just after that second, and is left out")
            } else {
                made.warnings.append(
                    "the recorder saw nothing from \(time(next.notBefore)) to \(time(next.seen)), so this is the state before that pause; "
                        + "--at revision:\(next.revision) and later revisions include the changes made during the pause")
            }
        }
        if result.compactRevision > 0 { made.notes.append("compacted to revision \(result.compactRevision)") }
        made.notes.append("v2 keys, members and alarms are as of \(point.snapshot.time)")
        made.hasExactUsers = result.finding.hasExactUsers && !point.skipsSnapshotAfterInterruption(at: changes.revision, changes.states)
        if let seen = result.finding.lastSeenMilliseconds {
            made.warnings.append("users, roles and leases without keys were last checked at \(time(seen)), before the last revisions of this copy")
        } else {
            if !made.hasExactUsers {
                made.warnings.append("users and roles are as of \(point.snapshot.time), and may have changed by the point that was asked for")
            }
            if !result.finding.hasExactLeases {
                made.warnings.append("leases without keys were not recorded at that point, so they come from an earlier point")
            }
        }
        guard !result.unknownLeases.isEmpty else { return }
        let ids = result.unknownLeases.prefix(10).map { String(UInt64(bitPattern: $0), radix: 16) }.joined(separator: ", ")
        made.notes.append(
            "leases whose TTL could not be recorded get \(ReplayedSnapshot.unknownLeaseSeconds) s: \(ids) (\(result.unknownLeases.count) in all)")
    }
}
