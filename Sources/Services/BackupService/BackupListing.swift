import CommandLine
import EtcdBase
import EtcdSystem
import TextFormats

/// `etcd-backup list`: what the storage holds.
struct BackupListing {
    static let flags =
        StorageSettings.flags + [
            CommandFlag("write-out", "w", .string, "table", "format of the output: table, json, or simple for names only"),
            CommandFlag("periods", nil, .bool, "false", "show only the periods in which every second and revision can be restored"),
            CommandFlag("verify", nil, .bool, "false", "read all backups and changes as fetch would, and fail if one is damaged or missing"),
            StoredBackups.identityFlag,
        ]

    static let command = Command("list", "Show the backups, the oldest first", examples: "etcd-backup list --to /backup -w json", flags: flags) {
        input in
        StoredBackups.reporting(input) { flags, settings, storage throws(BackupFailure) in try run(flags, settings, storage) }
    }

    private let catalogue: Catalogue
    /// Nil without `--verify`.
    private let check: StorageCheck?
    private let breaks: [HistoryBreak]

    private static func run(_ flags: CommandFlags, _ settings: StorageSettings, _ storage: any BackupStorage) throws(BackupFailure) {
        let (format, now) = (flags.text("write-out").lowercased(), Clock.wallNanoseconds / 1_000_000_000)
        guard ["table", "json", "simple"].contains(format) else {
            throw BackupFailure(.storage, "--write-out is \"\(flags.text("write-out"))\": must be table, json or simple")
        }
        let listed = try storage.catalogue()
        var check: StorageCheck?
        if flags.bool("verify") {
            guard !listed.backups.isEmpty else { throw BackupFailure(.storage, "there are no backups in \(storage.place)") }
            let reader = try BackupReader(storage, identity: flags.text("identity"))
            check = try StorageCheck(listed, in: storage, reader, scratch: scratch(flags, settings), now: now)
        }
        let listing = BackupListing(catalogue: check?.catalogue ?? listed, check: check, breaks: listed.breaks(by: now).filter(\.isCertain))
        StandardStreams.output(flags.bool("periods") ? listing.periods(format) : listing.backups(format))
        if listed.backups.isEmpty, format == "table" { StandardStreams.errorLine("Warning: there are no backups in \(storage.place)") }
        try listing.reportProblems()
    }

    /// Whoever checks backups may be unable to write to their folder.
    private static func scratch(_ flags: CommandFlags, _ settings: StorageSettings) -> String {
        let temporary = ProcessEnvironment.all.first { $0.name == "TMPDIR" && !$0.value.isEmpty }?.value ?? "/tmp"
        let places = [settings.workDirectory] + (flags.text("work-dir").isEmpty ? [temporary] : [])
        return places.first { (try? BackupCopy.unnamed(in: $0)) != nil } ?? places[places.count - 1]
    }

    private func reportProblems() throws(BackupFailure) {
        guard let check else {
            for file in catalogue.files where !file.isWhole { StandardStreams.errorLine("Warning: \(file.name) is damaged") }
            return
        }
        if !check.unread.isEmpty {
            StandardStreams.errorLine("Warning: \(check.unread.count) encrypted backups were not checked; specify their private key with --identity")
        }
        if !check.archived.isEmpty {
            StandardStreams.errorLine("Warning: \(check.archived.count) archived objects were not checked; see aws s3api restore-object")
        }
        guard !check.problems.isEmpty else { return }
        let advice = "Make a new backup with --once, and delete what is damaged; list --periods --verify shows what can be restored"
        throw BackupFailure(.verification, (check.problems.map(\.text) + [advice]).joined(separator: "\n"))
    }

    private func backups(_ format: String) -> String {
        let backups = catalogue.backups
        switch format {
        case "simple": return backups.map { $0.name + "\n" }.joined()
        case "json":
            // Neither names nor times have characters that JSON would escape.
            let rows = backups.map { backup in
                let start = breaks.contains(HistoryBreak(at: backup)) ? ",\"beginsHistory\":true" : ""
                let state = catalogue.damaged.contains(backup.name) ? "damaged" : check?.hasSkipped(backup) == true ? "unchecked" : "whole"
                let verdict = check == nil ? "" : ",\"state\":\"\(state)\"" + problems { $0.backup == backup }
                return "{\"time\":\"\(backup.time)\",\"cluster\":\"\(backup.cluster.hex)\",\"revision\":\(backup.revision),"
                    + "\"bytes\":\(backup.bytes),\"name\":\"\(backup.name)\"\(start)\(verdict)}"
            }
            return "[\(rows.joined(separator: ","))]\n"
        default:
            var table = TextTable(["time", "cluster", "revision", "size", "name"])
            for backup in backups {
                table.append([backup.time, backup.cluster.hex, "\(backup.revision)", GoText.size(UInt64(clamping: backup.bytes)), backup.name])
            }
            let starts = breaks.map { "A new history of cluster \($0.cluster.hex) begins at \($0.time): it had lost data or was restored.\n" }
            return table.text + starts.joined()
                + (catalogue.periods.isEmpty ? "" : "\nEvery second and revision of these periods:\n" + periods(format))
        }
    }

    private func periods(_ format: String) -> String {
        let periods = catalogue.periods
        let rows = periods.map { [$0.first.time, $0.endTime, "\($0.first.revision)", "\($0.lastRevision)", $0.first.cluster.hex, $0.id] }
        switch format {
        case "simple": return rows.map { $0.joined(separator: " ") + "\n" }.joined()
        case "json":
            let objects = zip(periods, rows).map { period, row in
                "{\"from\":\"\(row[0])\",\"until\":\"\(row[1])\",\"firstRevision\":\(row[2]),\"lastRevision\":\(row[3]),"
                    + "\"cluster\":\"\(row[4])\",\"recording\":\"\(row[5])\"\(problems { $0.recordings.contains(period.recording) })}"
            }
            return "[\(objects.joined(separator: ","))]\n"
        default:
            var table = TextTable(["from", "until", "first revision", "last revision", "cluster", "recording"])
            for row in rows { table.append(row) }
            return table.text
        }
    }

    /// A field of JSON, or nothing without `--verify`.
    private func problems(where concerns: (StorageCheck.Problem) -> Bool) -> String {
        guard let check else { return "" }
        let texts = check.problems.filter(concerns).map { problem in
            var text = ByteBuffer()
            text.append(jsonString: problem.text)
            return String(decoding: text.span.array, as: UTF8.self)
        }
        return ",\"problems\":[\(texts.joined(separator: ","))]"
    }
}
