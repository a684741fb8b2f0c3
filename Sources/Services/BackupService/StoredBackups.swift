import CommandLine
import EtcdBase
import EtcdSystem
import Service
import TextFormats

/// `etcd-backup fetch`, and what it shares with `list`.
enum StoredBackups {
    private static let clusterFlag = CommandFlag(
        "cluster", nil, .string, "",
        "IDs of the clusters whose backups may be used, separated by commas; \"only\" fails if several clusters have backups in the same place")

    static let identityFlag = CommandFlag("identity", nil, .string, "", "age private key file, for encrypted backups")

    private static let fetchFlags =
        StorageSettings.flags + [
            CommandFlag(
                "at", nil, .string, "",
                "use the newest backup or recorded state as of this time, which needs a zone: 2026-12-21Z, "
                    + "2026-12-21T10:00+01:00, \"3h ago\"; or revision:5123, or a backup's name"),
            clusterFlag, identityFlag,
            CommandFlag("recording", nil, .string, "", "use the state from the recording with this ID; needed only if a revision was used twice"),
            CommandFlag(
                "compact-to", nil, .int, "-1",
                "compact recorded changes to this revision; 0 keeps their history, -1 follows the cluster's compactions"),
        ]

    static let fetch = Command(
        "fetch", arguments: "<filename>", "Copy a backup to a file, or with - to standard output, for `etcdutl snapshot restore`",
        text: """
            The copy gets its final name, replacing any existing file, only when it is complete and verified. Symbolic links are
            followed, and a FIFO or device is written to directly. The copy is never compressed or encrypted.

            Without --at, the newest backup is fetched. A date from before a restore selects a backup of the earlier cluster.
            If the cluster has recently started again without its data, the command fails and lists the choices.

            If etcd-backup --continuous has recorded changes, the copy holds the state at exactly the requested second or revision.
            Without --at, it holds the newest recorded state. A time that falls in a gap in the recording is rejected.

            If the copy may be missing data, this is reported on standard error, in lines that begin with "Warning:".
            """,
        examples: """
            etcd-backup fetch --to /backup newest.db
            etcd-backup fetch --to /backup --at 2026-12-21T10:00Z restore.db
            etcd-backup fetch --to s3://bucket/prefix --at "3h ago" restore.db
            etcd-backup fetch --to /backup --at revision:5123 --identity key.txt restore.db
            """,
        flags: fetchFlags
    ) { input in
        guard input.arguments.count == 1 else {
            return ServiceProgram.refuse(UsageError("name one file for the copy; a date, a revision or a backup is selected with --at"))
        }
        // Signals have to end the wait for the reader of a FIFO.
        Signals.unblock()
        let place: OutputPlace
        do throws(OutputFailure) { place = try OutputPlace(input.arguments[0]) } catch { return ServiceProgram.refuse(UsageError("\(error)")) }
        return reporting(input) { flags, settings, storage throws(BackupFailure) in
            let path = input.arguments[0]
            let (moment, doubts) = try moment(flags, file: path, settings)
            let fetch = try BackupFetch(flags, at: moment, storage)
            let made: BackupFetch.Made
            let bytes: Int
            switch place {
            case .file(let file): (made, bytes) = try save(fetch, as: file)
            case .pipe(let pipe): (made, bytes) = try send(fetch, to: pipe, through: settings.workDirectory)
            }
            let notes = made.notes.map { $0 + "\n" }.joined()
            if place.isStandardOutput {
                StandardStreams.error(notes)
            } else {
                StandardStreams.output(
                    "\(made.source) copied to \(path): revision \(made.revision), \(GoText.size(UInt64(clamping: bytes)))\n\(notes)")
            }
            for warning in doubts + made.warnings { StandardStreams.errorLine("Warning: \(warning)") }
        }
    }

    /// What `--at` means, and warnings if the user may have meant something else. A file with a backup's name gets that backup.
    private static func moment(_ flags: CommandFlags, file: String, _ settings: StorageSettings) throws(BackupFailure) -> (String, [String]) {
        func backup(at path: String) -> String? { path.split(separator: "/").last.flatMap { Backup(name: String($0), bytes: 0) }?.name }
        if case .folder(let folder) = settings.place, backup(at: file) != nil, Files.stamp(Files.directory(of: file)) == Files.stamp(folder) {
            throw BackupFailure(.storage, "\(file) is the place of a backup; select the backup with --at, and give another file for the copy")
        }
        let text = flags.text("at").withoutOuterWhitespace
        guard text.isEmpty else { return (["latest", "newest"].contains(text.lowercased()) ? "" : backup(at: text) ?? text, []) }
        if let name = backup(at: file) { return (name, []) }
        if flags.isSet("at") { return ("", ["--at is empty, so this is the newest state"]) }
        let now = Clock.wallNanoseconds / 1_000_000_000
        let isPoint = (try? RestorePoint.revision(in: file)) != nil || (try? Moment(file, now: now, assumesUTC: true)) != nil
        return ("", isPoint ? ["\(GoText.quote(file)) names the copy, which has the newest state; a date or a revision is named with --at"] : [])
    }

    private typealias Made = (BackupFetch.Made, bytes: Int)

    private static func save(_ fetch: BackupFetch, as path: String) throws(BackupFailure) -> Made {
        let part: PartFile
        do throws(OutputFailure) { part = try PartFile(for: path) } catch { throw BackupFailure(.storage, error.description) }
        let copy = try BackupFailure.reporting { () throws(FileError) in try BackupCopy(part.path) }
        let made = try fetch.fill(copy, scratch: Files.directory(of: path))
        return try BackupFailure.reporting { () throws(FileError) in
            try part.publish()
            return (made, try copy.file.size())
        }
    }

    /// Nothing is sent before all of it was checked. So there is a copy for a while.
    private static func send(_ fetch: BackupFetch, to pipe: OutputPipe, through directory: String) throws(BackupFailure) -> Made {
        let copy = try BackupCopy.unnamed(in: directory)
        let made = try fetch.fill(copy, scratch: directory)
        return try BackupFailure.reporting { () throws(FileError) in
            try copy.file.readPieces { piece throws(FileError) in try pipe.append(piece) }
            try pipe.finish()
            return (made, try copy.file.size())
        }
    }

    static func reporting(
        _ input: CommandInput, _ body: (CommandFlags, StorageSettings, any BackupStorage) throws(BackupFailure) -> Void
    ) -> Int32 {
        do throws(UsageError) {
            let environment = try (input.flags.isSet("to") ? nil : BackupUnit())?.environment ?? ProcessEnvironment.all
            let flags = try BackupSettings.completed(input.flags, fetchFlags + BackupListing.flags, environment)
            let settings = try StorageSettings(flags, environment: environment, isEncrypted: !flags.text("identity").isEmpty)
            // These commands have no loop that would take signals.
            Signals.unblock()
            do throws(BackupFailure) { try body(flags, settings, try settings.open(logger: Logger(level: .error))) } catch {
                throw UsageError(error.description)
            }
            return 0
        } catch { return ServiceProgram.refuse(error) }
    }
}
