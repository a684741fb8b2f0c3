import CommandLine
import EtcdBase
import Offline
import Storage

/// `etcdutl snapshot status`: what is in a snapshot file, without restoring it.
enum StatusCommand {
    static let command = Command(
        "status", arguments: "<filename>", "Show what a snapshot file holds",
        text: "In simple format, the line has: hash, revision, number of entries, size.", examples: "etcdutl snapshot status backup.db -w table",
        flags: [UnpackedFile.identityFlag]
    ) { input in
        EtcdutlProgram.reporting { () throws(ToolError) in
            let format = try ReportFormat(input)
            guard input.arguments.count == 1 else { throw ToolError("snapshot status requires exactly one argument", status: 128) }
            let file = try PortableSnapshot(input.arguments[0], identityPath: input.flags.text("identity"))
            let status = try file.reading { path throws(ToolError) -> BoltStatus in
                do throws(BoltError) { return try BoltStatus(of: path) } catch { throw ToolError("\(error)") }
            }
            StandardStreams.output(text(status, format))
        }
    }

    private static func text(_ status: BoltStatus, _ format: ReportFormat) -> String {
        let hash = String(status.hash, radix: 16)
        switch format {
        case .simple:
            return "\(hash), \(status.revision), \(status.entries), \(GoText.size(UInt64(clamping: status.byteCount)))\n"
        case .json:
            return "{\"hash\":\(status.hash),\"revision\":\(status.revision),\"totalKey\":\(status.entries),\"totalSize\":\(status.byteCount)}\n"
        case .fields:
            return "\"Hash\" : \(status.hash)\n\"Revision\" : \(status.revision)\n\"Keys\" : \(status.entries)\n\"Size\" : \(status.byteCount)\n"
        case .table:
            var table = TextTable(["HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"])
            table.append([hash, "\(status.revision)", "\(status.entries)", GoText.size(UInt64(clamping: status.byteCount))])
            return table.text
        }
    }
}
