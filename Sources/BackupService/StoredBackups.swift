import CommandLine
import EtcdBase
import EtcdPlatform
import Offline
import Service

/// `etcd-backup list` and `fetch`: what the storage holds.
enum StoredBackups {
    static let list = Command(
        "list", "Show the backups, the oldest first", examples: "etcd-backup list --to /backup -w json",
        flags: StorageSettings.flags + [
            CommandFlag("write-out", "w", .string, "table", "format of the output: table, json, or simple for the names alone")
        ]
    ) { input in
        reporting(input) { flags, _, storage throws(BackupFailure) in
            let text = try text(storage.list(), flags.text("write-out"))
            StandardStreams.output(text)
        }
    }

    private static let clusterFlag = CommandFlag(
        "cluster", nil, .string, "", "take a backup of the cluster with this id; needed only if several clusters keep theirs in the same place")

    static let fetch = Command(
        "fetch", arguments: "<filename>", "Copy a backup to a file, or with - to standard output, for `etcdutl snapshot restore`",
        text: """
            The copy gets its name, and replaces an earlier file, only when it is complete and was checked. A link is followed; a FIFO or a
            device is written to.

            Without --at it takes the newest backup. A date from before a restore leads to a backup of the earlier cluster.
            """,
        examples: """
            etcd-backup fetch --to /backup newest.db
            etcd-backup fetch --to /backup --at 2026-12-21T10:00 restore.db
            etcd-backup fetch --to s3://bucket/prefix --at "3h ago" restore.db
            """,
        flags: StorageSettings.flags + [
            CommandFlag(
                "at", nil, .string, "",
                "take the newest backup that was begun by then, in UTC unless it has a zone: 2026-12-21, 2026-12-21T10:00+01:00, \"3h ago\""),
            clusterFlag,
        ]
    ) { input in
        guard input.arguments.count == 1 else { return ServiceProgram.refuse(UsageError("name one file for the copy")) }
        // Signals have to end the wait for the reader of a FIFO.
        Signals.unblock()
        let place: OutputPlace
        do throws(OutputFailure) { place = try OutputPlace(input.arguments[0]) } catch { return ServiceProgram.refuse(UsageError("\(error)")) }
        return reporting(input) { flags, settings, storage throws(BackupFailure) in
            let path = input.arguments[0]
            let choice = BackupChoice(moment: flags.text("at"), cluster: flags.text("cluster"), place: storage.place)
            let moment = try choice.parsedMoment()
            let backup = try choice.choose(from: storage.list())
            let note = moment.map { "--at \(GoText.quote(choice.moment)) is \($0); the newest backup by then is of \(backup.time)\n" } ?? ""
            switch place {
            case .file(let file): try save(backup, storage, as: file)
            case .pipe(let pipe): try send(backup, storage, to: pipe, through: settings.workDirectory)
            }
            guard !place.isStandardOutput else { return StandardStreams.error(note) }
            StandardStreams.output("\(backup.name) copied to \(path): revision \(backup.revision), \(GoText.size(UInt64(clamping: backup.bytes)))\n")
            StandardStreams.output(note)
        }
    }

    private static func save(_ backup: Backup, _ storage: any BackupStorage, as path: String) throws(BackupFailure) {
        let part: PartFile
        do throws(OutputFailure) { part = try PartFile(for: path) } catch { throw BackupFailure(.storage, error.description) }
        let copy = try BackupFailure.reporting { () throws(FileError) in try BackupCopy(part.path) }
        try fill(copy, with: backup, from: storage)
        try BackupFailure.reporting { () throws(FileError) in try part.publish() }
    }

    /// Nothing is sent before all of it was checked. So there is a copy for a while. It loses its name at once, and goes with this process however
    /// that ends.
    private static func send(_ backup: Backup, _ storage: any BackupStorage, to pipe: OutputPipe, through directory: String) throws(BackupFailure) {
        let copy = try BackupFailure.reporting { () throws(FileError) -> BackupCopy in
            let path = "\(directory)/.etcd-backup-\(Entropy.number())"
            let copy = try BackupCopy(path)
            try Files.remove(path)
            return copy
        }
        try fill(copy, with: backup, from: storage)
        try BackupFailure.reporting { () throws(FileError) in
            try copy.file.readPieces { piece throws(FileError) in try pipe.append(piece) }
            try pipe.finish()
        }
    }

    private static func fill(_ copy: BackupCopy, with backup: Backup, from storage: any BackupStorage) throws(BackupFailure) {
        try storage.fetch(backup, into: copy)
        do throws(ToolError) { try SnapshotInput.checkDigest(of: copy.file) { _ in true } } catch {
            throw BackupFailure(.verification, "\(backup.name) in \(storage.place) has been damaged since it was made: \(error); fetch another one")
        }
    }

    private static func reporting(
        _ input: CommandInput, _ body: (CommandFlags, StorageSettings, any BackupStorage) throws(BackupFailure) -> Void
    ) -> Int32 {
        do throws(UsageError) {
            let environment = ProcessEnvironment.all
            let flags = try BackupSettings.completed(input.flags, StorageSettings.flags + [clusterFlag], environment)
            let settings = try StorageSettings(flags, environment: environment)
            // These commands have no loop that would take signals.
            Signals.unblock()
            do throws(BackupFailure) { try body(flags, settings, try settings.open(logger: Logger(level: .error))) } catch {
                throw UsageError(error.description)
            }
            return 0
        } catch { return ServiceProgram.refuse(error) }
    }

    private static func text(_ backups: [Backup], _ format: String) throws(BackupFailure) -> String {
        switch format {
        case "simple": return backups.map { $0.name + "\n" }.joined()
        case "json":
            // Neither names nor times have characters that JSON would escape.
            let rows = backups.map { backup in
                "{\"time\":\"\(backup.time)\",\"cluster\":\"\(backup.cluster.hex)\",\"revision\":\(backup.revision),"
                    + "\"bytes\":\(backup.bytes),\"name\":\"\(backup.name)\"}"
            }
            return "[\(rows.joined(separator: ","))]\n"
        case "table":
            var table = TextTable(["time", "cluster", "revision", "size", "name"])
            for backup in backups {
                table.append([backup.time, backup.cluster.hex, "\(backup.revision)", GoText.size(UInt64(clamping: backup.bytes)), backup.name])
            }
            return table.text
        default: throw BackupFailure(.storage, "--write-out is \"\(format)\": must be table, json or simple")
        }
    }
}
