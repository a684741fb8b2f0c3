import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import Offline
import Storage
import TextFormats

/// `etcdutl snapshot salvage`: for a member whose database is damaged when nothing else has its data.
enum SalvageCommand {
    static let command = Command(
        "salvage", arguments: "<filename> --data-dir <directory>", "Save the intact data from a damaged database, if there is no backup",
        text: """
            The database is not modified. The output is a snapshot for `etcdutl snapshot restore`. It omits whatever is damaged, and
            the command reports the missing changes as far as they are known. A key whose last change is missing has an older value,
            or reappears after its deletion, so compare the data before you rely on it.

            If there is no better database, the command uses one that the member has set aside. It applies all later writes in the
            member's log.

            An existing file is never replaced. A FIFO, a device or standard output (-) is written to from a copy in TMPDIR.
            """,
        examples: """
            etcdutl snapshot salvage salvaged.db --data-dir /var/lib/etcd
            etcdutl snapshot restore salvaged.db --data-dir /var/lib/etcd.new
            """,
        flags: [
            CommandFlag("data-dir", nil, .string, "", "data directory of the stopped member; required", isRequired: true),
            CommandFlag("wal-dir", nil, .string, "", "log of the member, if it is not in its data directory"),
        ]
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            _ = try ReportFormat(input)
            guard input.arguments.count == 1 else { throw ToolError("snapshot salvage requires exactly one argument", status: 128) }
            let name = input.arguments[0]
            let place: OutputPlace = try reported { try OutputPlace(name) }
            let (directory, log): (String, String) = (input.flags.text("data-dir"), input.flags.text("wal-dir"))
            if LostDatabaseFiles.candidates(in: DataPaths(directory).snap).isEmpty { _ = try StoppedMember(directory, input.flags) }
            let lock: FileDescriptor = try StoppedMember.keepStopped(directory, timeout: input.flags.duration("timeout"))
            defer { _ = lock.path }
            let member: StoredFiles = try StoredFiles(directory, log: log, takesUncommitted: true)
            if let bolt = member.database, bolt.hasSuffix("/db"), (try? BoltReader(unverified: bolt))?.checkpointMark == nil {
                throw ToolError("upstream etcd has written the newest database, \(bolt). Use etcdutl snapshot restore \(directory)")
            }
            let report: SalvageReport = try reported {
                switch place {
                case .file(let path): try salvage(member, to: path)
                case .pipe(let pipe): try salvage(member, into: pipe)
                }
            }
            let print = place.isStandardOutput ? StandardStreams.error : StandardStreams.output
            print("Saved \(report.changes) changes up to revision \(report.lastRevision) in \(name)\n")
            for line in warnings(report) { StandardStreams.error("Warning: \(line)\n") }
        }
    }

    private static func salvage(_ member: StoredFiles, to path: String) throws -> SalvageReport {
        if try Files.kind(path) != nil { throw ToolError("\(path) exists; name another file") }
        let part = try PartFile(for: path)
        let snap: String = DataPaths(member.path).snap
        guard case (let source, var report)? = try LostDatabaseFiles.salvage(in: snap, to: part.path) else {
            throw ToolError("nothing was saved: no change in \(snap)/lmdb has a valid checksum; builds before the first release wrote none")
        }
        if source != DataPaths.database(in: snap) { StandardStreams.errorLine("Note: the data is from \(source), which the member has put aside") }
        let findings: LogFindings = try member.complete(part.path, &report)
        findings.tell()
        if findings.applied > 0, report.intactFrom == nil {
            StandardStreams.errorLine(
                "Warning: the last \(findings.applied) requests of `etcdutl log \(member.log ?? "")` were applied without "
                    + "the lost data. Requests that depend on it may have changed other keys than before, and got other "
                    + "revisions: check them"
            )
        }
        if report.intactFrom == nil,
            let bolt = ["db", "db.damaged"].first(where: { (try? BoltReader(unverified: "\(snap)/\($0)"))?.checkpointMark != nil })
        {
            StandardStreams.errorLine("Note: the checkpoint \(snap)/\(bolt) may have more, but has no checksums; `etcdutl diff` compares the two")
        }
        try appendDigest(to: part.path)
        try part.publish()
        return report
    }

    /// A database is not written in the order of its bytes, so that there is a file for a while.
    private static func salvage(_ member: StoredFiles, into pipe: OutputPipe) throws -> SalvageReport {
        let directory = ProcessEnvironment.all.last { $0.name == "TMPDIR" && !$0.value.isEmpty }?.value ?? "/tmp"
        let path = "\(directory)/.etcdutl-salvage-\(Entropy.number())"
        let report = try salvage(member, to: path)
        let file = try FileDescriptor(path)
        try Files.remove(path)
        try file.forEachPiece { piece, _ in try pipe.append(piece) }
        try pipe.finish()
        return report
    }

    /// As `snapshot save` does, so that a restore can tell whether the file is whole.
    private static func appendDigest(to path: String) throws {
        let file = try FileDescriptor(path, .write)
        let bytes = try file.size()
        var digest = SHA256()
        try file.forEachPiece { piece, _ in digest.update(piece) }
        try file.write(digest.finalize().rawSpan, at: bytes)
        try file.sync()
    }

    private static func warnings(_ report: SalvageReport) -> [String] {
        var lines = report.damaged.map { row in
            guard let revision = row.revision else {
                return "a row of users, roles, leases or settings is damaged and left out: \(GoText.quote(row.key))"
            }
            let key = keyOfChange(row.valueStart).map { ", probably of key \(GoText.quote($0))" } ?? ""
            return "a change of revision \(revision) is damaged and left out\(key)"
                + (row.replacedAt.map { "; revision \($0) has replaced it, so only history is lost" } ?? "")
        }
        lines += report.missing.map { range in
            range.count == 1
                ? "changes of revision \(range.lowerBound) are missing"
                : "changes of revisions \(range.lowerBound) to \(range.upperBound) are missing"
        }
        lines += report.incomplete.map { "bucket \($0.bucket) had \($0.expected) rows, and \($0.found) are intact" }
        lines += report.repairs
        if !report.knowsFreePages {
            lines.append("the list of free pages is damaged too: deleted keys may reappear, and users or settings may be out of date")
        }
        if let place = report.unreadableFrom {
            lines.append(
                "the disk cannot read the database from byte \(place) on: copy the file with a tool that skips what cannot be read, and try again")
        }
        return lines
    }

    /// A change begins with its key, as field 1 of an mvccpb.KeyValue. The value is damaged, so that this need not be true.
    private static func keyOfChange(_ value: [UInt8]) -> [UInt8]? {
        guard value.count > 2, value[0] == 0x0A, value[1] > 0, value[1] < 0x80, value.count >= 2 + Int(value[1]) else { return nil }
        return Array(value[2..<2 + Int(value[1])])
    }
}
