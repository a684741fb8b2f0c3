import CommandLine
import Offline
import Storage
import TextFormats

/// `etcdutl snapshot status`: what is in a snapshot file and whether it can be restored, without restoring it.
///
/// Exit status 1 (`etcdutl snapshot status`): The snapshot file cannot be restored.
enum StatusCommand {
    static let command = Command(
        "status", arguments: "<filename>", "Show what a snapshot file holds",
        text: """
            In simple format, the line shows: hash, revision, number of keys, size.
            If a restore would reject the file, the exit status is 1, and JSON output includes "restorable":false and the "error".
            """,
        examples: "etcdutl snapshot status backup.db -w table", flags: OpenedDatabase.flags
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            let format = try ReportFormat(input)
            guard input.arguments.count == 1 else { throw ToolError("snapshot status requires exactly one argument", status: 128) }
            do throws(ToolError) {
                let (status, findings) = try OpenedDatabase.reading(input) { path throws(ToolError) in
                    try SnapshotCheck.checkContent(of: path, name: input.arguments[0])
                }
                StandardStreams.output(text(status, warning: findings.lack, format))
            } catch {
                if format == .json { ReportListing.print([("restorable", .flag(false)), ("error", .text(error.description))], format) }
                throw error
            }
        }
    }

    /// Without a warning, the text is that of etcd's tool.
    private static func text(_ summary: SnapshotSummary, warning: String?, _ format: ReportFormat) -> String {
        let status = summary.status
        let version = OutputVersion.current >= .v36 ? [summary.version] : []
        let cells =
            [String(status.hash, radix: 16), "\(status.revision)", "\(summary.keyCount)", GoText.size(UInt64(clamping: status.byteCount))] + version
        switch format {
        case .simple:
            return cells.joined(separator: ", ") + "\n"
        case .json:
            var fields: ReportCell.Fields = [("hash", .number(Int64(status.hash))), ("revision", .number(status.revision))]
            fields += [("totalKey", .count(summary.keyCount)), ("totalSize", .number(status.byteCount))]
            if let version = version.first { fields.append(("version", .text(version))) }
            if let warning { fields.append(("warning", .text(warning))) }
            return String(decoding: ReportCell.object(fields).jsonText, as: UTF8.self) + "\n"
        case .fields:
            return "\"Hash\" : \(status.hash)\n\"Revision\" : \(status.revision)\n\"Keys\" : \(summary.keyCount)\n\"Size\" : \(status.byteCount)\n"
                + version.map { "\"Version\" : \($0)\n" }.joined()
        case .table:
            let titles = ["HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION"].prefix(cells.count)
            var table = TextTable(Array(titles), style: OutputVersion.current.tableStyle)
            table.append(cells)
            return table.text
        }
    }
}
