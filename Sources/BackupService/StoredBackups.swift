import CommandLine
import EtcdBase
import EtcdPlatform
import Service

/// `etcd-backup list` and `fetch`: what the storage holds.
enum StoredBackups {
    static let list = Command(
        "list", "Show the backups, the oldest first", examples: "etcd-backup list --to /backup -w json",
        flags: StorageSettings.flags + [
            CommandFlag("write-out", "w", .string, "table", "format of the output: table, json, or simple for the names alone"),
            CommandFlag("periods", nil, .bool, "false", "show only the periods of which every second and revision can be restored"),
            CommandFlag("verify", nil, .bool, "false", "read all files of changes, so that a damaged one ends its period"),
        ]
    ) { input in
        reporting(input) { flags, _, storage throws(BackupFailure) in
            let format = flags.text("write-out")
            let (backups, files) = try storage.listAll()
            let listed = try text(backups, format)
            guard flags.bool("periods") || format == "table" else { return StandardStreams.output(listed) }
            let periods = RestorablePeriod.all(backups, try checked(files, in: storage, verifies: flags.bool("verify")))
            if !flags.bool("periods") { StandardStreams.output(listed + (periods.isEmpty ? "" : "\nEvery second and revision of these periods:\n")) }
            if flags.bool("periods") || !periods.isEmpty { StandardStreams.output(text(periods, format)) }
        }
    }

    private static let clusterFlag = CommandFlag(
        "cluster", nil, .string, "", "take a backup of the cluster with this id; needed only if several clusters keep theirs in the same place")

    private static let identityFlag = CommandFlag("identity", nil, .string, "", "file with the private key of age, for encrypted backups")

    static let fetch = Command(
        "fetch", arguments: "<filename>", "Copy a backup to a file, or with - to standard output, for `etcdutl snapshot restore`",
        text: """
            The copy gets its name, and replaces an earlier file, only when it is complete and was checked. A link is followed; a FIFO or a
            device is written to.

            Without --at it takes the newest backup. A date from before a restore leads to a backup of the earlier cluster.

            Where etcd-backup --continuous has recorded changes, the copy has the state of that very second or revision, and without --at the
            newest recorded one. A moment inside a gap is refused. The copy is never compressed or encrypted.
            """,
        examples: """
            etcd-backup fetch --to /backup newest.db
            etcd-backup fetch --to /backup --at 2026-12-21T10:00 restore.db
            etcd-backup fetch --to s3://bucket/prefix --at "3h ago" restore.db
            etcd-backup fetch --to /backup --at revision:5123 --identity key.txt restore.db
            """,
        flags: StorageSettings.flags + [
            CommandFlag(
                "at", nil, .string, "",
                "take the newest backup or recorded state by then, in UTC unless it has a zone: 2026-12-21, 2026-12-21T10:00+01:00, \"3h ago\"; "
                    + "or revision:5123"),
            clusterFlag, identityFlag,
            CommandFlag("recording", nil, .string, "", "take the revision from the recording with this id; needed only if it was used twice"),
            CommandFlag("compact-to", nil, .int, "-1", "compact recorded changes to this revision; 0 keeps their history, -1 follows the cluster"),
        ]
    ) { input in
        guard input.arguments.count == 1 else { return ServiceProgram.refuse(UsageError("name one file for the copy")) }
        // Signals have to end the wait for the reader of a FIFO.
        Signals.unblock()
        let place: OutputPlace
        do throws(OutputFailure) { place = try OutputPlace(input.arguments[0]) } catch { return ServiceProgram.refuse(UsageError("\(error)")) }
        return reporting(input) { flags, settings, storage throws(BackupFailure) in
            let path = input.arguments[0]
            let fetch = try BackupFetch(flags, storage)
            let point = try fetch.choose()
            let made: Made
            switch place {
            case .file(let file): made = try save(point, fetch, as: file)
            case .pipe(let pipe): made = try send(point, fetch, to: pipe, through: settings.workDirectory)
            }
            guard !place.isStandardOutput else { return StandardStreams.error(fetch.notes) }
            StandardStreams.output("\(made.source) copied to \(path): revision \(made.revision), \(GoText.size(UInt64(clamping: made.bytes)))\n")
            StandardStreams.output(fetch.notes)
        }
    }

    private typealias Made = (source: String, revision: Int64, bytes: Int)

    private static func save(_ point: RestorePoint, _ fetch: BackupFetch, as path: String) throws(BackupFailure) -> Made {
        let part: PartFile
        do throws(OutputFailure) { part = try PartFile(for: path) } catch { throw BackupFailure(.storage, error.description) }
        let copy = try BackupFailure.reporting { () throws(FileError) in try BackupCopy(part.path) }
        let (source, revision) = try fetch.fill(copy, from: point, scratch: Files.directory(of: path))
        return try BackupFailure.reporting { () throws(FileError) in
            try part.publish()
            return (source, revision, try copy.file.size())
        }
    }

    /// Nothing is sent before all of it was checked. So there is a copy for a while.
    private static func send(_ point: RestorePoint, _ fetch: BackupFetch, to pipe: OutputPipe, through directory: String) throws(BackupFailure)
        -> Made
    {
        let copy = try BackupCopy.unnamed(in: directory)
        let (source, revision) = try fetch.fill(copy, from: point, scratch: directory)
        return try BackupFailure.reporting { () throws(FileError) in
            try copy.file.readPieces { piece throws(FileError) in try pipe.append(piece) }
            try pipe.finish()
            return (source, revision, try copy.file.size())
        }
    }

    private static func checked(_ listed: [ChangeFile], in storage: any BackupStorage, verifies: Bool) throws(BackupFailure) -> [ChangeFile] {
        var files = listed
        var bar = ProgressBar("checking changes")
        defer { bar.interrupt() }
        for index in files.indices {
            if verifies {
                bar.update(index, of: files.count)
                do throws(BackupFailure) { files[index].isWhole = files[index].matches(try storage.read(files[index])) } catch {
                    // A running recorder removes the files that it has merged.
                    if try storage.listChanges().contains(files[index]) { throw error }
                }
            }
            guard !files[index].isWhole else { continue }
            bar.interrupt()
            StandardStreams.error("\(files[index].name) is damaged\n")
        }
        return files
    }

    /// Requires a known format.
    private static func text(_ periods: [RestorablePeriod], _ format: String) -> String {
        let rows = periods.map { [$0.first.time, $0.endTime, "\($0.first.revision)", "\($0.lastRevision)", $0.first.cluster.hex, $0.id] }
        switch format {
        case "simple": return rows.map { $0.joined(separator: " ") + "\n" }.joined()
        case "json":
            let objects = rows.map { row in
                "{\"from\":\"\(row[0])\",\"until\":\"\(row[1])\",\"firstRevision\":\(row[2]),\"lastRevision\":\(row[3]),"
                    + "\"cluster\":\"\(row[4])\",\"recording\":\"\(row[5])\"}"
            }
            return "[\(objects.joined(separator: ","))]\n"
        default:
            var table = TextTable(["from", "until", "first revision", "last revision", "cluster", "recording"])
            for row in rows { table.append(row) }
            return table.text
        }
    }

    private static func reporting(
        _ input: CommandInput, _ body: (CommandFlags, StorageSettings, any BackupStorage) throws(BackupFailure) -> Void
    ) -> Int32 {
        do throws(UsageError) {
            let environment = ProcessEnvironment.all
            let flags = try BackupSettings.completed(input.flags, StorageSettings.flags + [clusterFlag, identityFlag], environment)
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
