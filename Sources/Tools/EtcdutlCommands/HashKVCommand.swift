import CommandLine
import Offline
import TextFormats

/// `etcdutl hashkv`: the hash that members compare with each other, computed for a snapshot file or a stopped member's database.
enum HashKVCommand {
    static let command = Command(
        "hashkv", arguments: "<filename>", "Compute the hash by which members compare their data",
        text: "The file has the same data as a member if `etcdctl endpoint hashkv` prints the same hash for the same revision.",
        examples: "etcdutl hashkv backup.db",
        flags: [CommandFlag("rev", nil, .int, "0", "hash only up to this revision (0: the latest)")] + OpenedDatabase.flags
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            let format = try ReportFormat(input)
            guard input.arguments.count == 1 else { throw ToolError("hashkv requires exactly one argument", status: 128) }
            let revision = input.flags.int("rev")
            guard revision >= 0 else { throw ToolError("--rev=\(revision): a revision is not negative; 0 is the latest", status: 128) }
            let (hash, _) = try OpenedDatabase.reading(input) { path throws(ToolError) in try FileHash(of: path, revision: revision) }
            StandardStreams.output(text(hash, format))
        }
    }

    private static func text(_ hash: FileHash, _ format: ReportFormat) -> String {
        let digits = String(hash.hash, radix: OutputVersion.current >= .v36 ? 10 : 16)
        switch format {
        case .simple:
            return "\(digits), \(hash.revision), \(hash.compactRevision)\n"
        case .json:
            return "{\"hash\":\(hash.hash),\"hashRevision\":\(hash.revision),\"compactRevision\":\(hash.compactRevision)}\n"
        case .fields:
            return "\"Hash\" : \(hash.hash)\n\"Hash revision\" : \(hash.revision)\n\"Compact revision\" : \(hash.compactRevision)\n"
        case .table:
            var table = TextTable(["HASH", "HASH REVISION", "COMPACT REVISION"], style: OutputVersion.current.tableStyle)
            table.append([digits, "\(hash.revision)", "\(hash.compactRevision)"])
            return table.text
        }
    }
}
