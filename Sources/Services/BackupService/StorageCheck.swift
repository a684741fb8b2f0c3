import CommandLine

/// `etcd-backup list --verify`: reads every stored file as `fetch` would, and finds the changes that no backup leads to.
struct StorageCheck {
    struct Problem {
        var text: String
        /// The backup that it concerns, or that the changes follow.
        var backup: Backup?
        var recordings: Set<UInt64>
    }

    /// Knows which files are damaged.
    private(set) var catalogue: Catalogue
    private(set) var problems: [Problem] = []
    /// Encrypted backups for which there is no key.
    private(set) var unread: [Backup] = []
    /// The names of the backups and files of changes that are in an archive storage class.
    private(set) var archived: Set<String> = []

    /// `scratch` is a directory with room for a snapshot.
    init(_ listed: Catalogue, in storage: any BackupStorage, _ reader: BackupReader, scratch: String, now: Int64) throws(BackupFailure) {
        catalogue = listed
        try checkBackups(storage, reader, scratch)
        try checkChanges(storage, reader)
        problems += Self.holes(in: catalogue, now: now).filter { hole in problems.allSatisfy { $0.recordings.isDisjoint(with: hole.recordings) } }
    }

    func hasSkipped(_ backup: Backup) -> Bool { unread.contains(backup) || archived.contains(backup.name) }

    private mutating func checkBackups(_ storage: any BackupStorage, _ reader: BackupReader, _ scratch: String) throws(BackupFailure) {
        unread = catalogue.backups.filter { !reader.canOpen($0.name) }
        for backup in catalogue.backups where reader.canOpen(backup.name) {
            let copy = try BackupCopy.unnamed(in: scratch)
            defer { withExtendedLifetime(copy) {} }
            do throws(BackupFailure) {
                try reader.load(backup, into: copy, scratch: scratch)
                try reader.checkContent(of: backup, in: copy)
            } catch {
                if error.isArchived {
                    archived.insert(backup.name)
                    continue
                }
                // The service may have removed it meanwhile.
                guard try storage.list().contains(backup) else { continue }
                guard error.reason == .verification else { throw error }
                catalogue.damaged.insert(backup.name)
                let recordings = Set(catalogue.files.filter { $0.names(backup) }.map(\.recording))
                problems.append(Problem(text: error.description, backup: backup, recordings: recordings))
            }
        }
    }

    private mutating func checkChanges(_ storage: any BackupStorage, _ reader: BackupReader) throws(BackupFailure) {
        var bar = ProgressBar("checking changes")
        defer { bar.interrupt() }
        for (index, file) in catalogue.files.enumerated() {
            bar.update(index, of: catalogue.files.count)
            do throws(BackupFailure) { _ = try reader.read(file) } catch {
                if error.isArchived {
                    archived.insert(file.name)
                    continue
                }
                guard error.reason == .verification else {
                    // A running recorder removes the files that it has merged.
                    if try storage.listChanges().contains(file) { throw error }
                    continue
                }
                catalogue.files[index].isWhole = false
                problems.append(Self.problem(error.description, with: file, in: catalogue))
            }
        }
    }

    /// One for each recording that lacks a file. Retention leaves a hole only after the end of a history.
    static func holes(in catalogue: Catalogue, now: Int64) -> [Problem] {
        let (periods, breaks) = (Dictionary(grouping: catalogue.periods, by: \.recording), catalogue.breaks(by: now))
        return catalogue.files.ends.compactMap { end in
            let own = periods[end.recording] ?? []
            let split = zip(own, own.dropFirst()).first { earlier, later in
                !breaks.contains { earlier.first.seconds < $0.seconds && $0.seconds <= later.first.seconds }
            }
            let text: String
            if let (earlier, later) = split {
                text = "the changes between revisions \(earlier.lastRevision) and \(later.first.revision) are missing"
            } else if let last = own.last, last.lastRevision < end.last {
                text = "a file of changes after revision \(last.lastRevision) is missing, so those up to \(end.last) cannot be restored"
            } else if own.isEmpty, end.snapshotSeconds != 0, end.last > end.snapshotRevision, !mayBeUploading(end, now: now) {
                text = "the backup of revision \(end.snapshotRevision) is missing, so the changes up to \(end.last) cannot be restored"
            } else {
                return nil
            }
            return problem(text, with: end, in: catalogue)
        }
    }

    /// A file names its snapshot before that is stored.
    private static func mayBeUploading(_ end: ChangeFile, now: Int64) -> Bool { now - end.snapshotSeconds < 3600 && now - end.until / 1000 < 60 }

    private static func problem(_ text: String, with file: ChangeFile, in catalogue: Catalogue) -> Problem {
        let own = catalogue.backups.of(file.cluster)
        return Problem(
            text: text, backup: own.first { file.names($0) } ?? own.newest(at: file.until / 1000) ?? own.first, recordings: [file.recording])
    }
}
