import CommandLine
import EtcdBase
import EtcdSystem
import Offline
import Storage
import TextFormats

/// `etcdutl defrag`: returns free space in a stopped member's database to the file system.
enum DefragmentCommand {
    static let command = Command(
        "defrag", "Release unused disk space in a stopped member's database",
        text: "A running member locks its data directory; use `etcdctl defrag` for a running member.",
        examples: "etcdutl defrag --data-dir /var/lib/etcd",
        flags: [CommandFlag("data-dir", nil, .string, "", "data directory of the member; required", isRequired: true)]
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            _ = try ReportFormat(input)
            try run(StoppedMember(input.flags.text("data-dir"), input.flags))
        }
    }

    static func run(_ member: borrowing StoppedMember) throws(ToolError) {
        try reported { try defragment(member) }
    }

    private static func defragment(_ member: borrowing StoppedMember) throws {
        let database = member.database
        let before = try FileDescriptor(database).size()
        Logger.tool.info(
            "defragmenting",
            [
                "path": .string(database), "current-db-size-bytes": .int(Int64(before)),
                "current-db-size": .string(GoText.size(UInt64(clamping: before))),
            ])
        let began = Clock.now
        try member.openDatabase().makeWriter().defragment()
        let after = try FileDescriptor(database).size()
        Logger.tool.info(
            "finished defragmenting directory",
            [
                "path": .string(database), "current-db-size-bytes-diff": .int(Int64(after - before)),
                "current-db-size-bytes": .int(Int64(after)), "current-db-size": .string(GoText.size(UInt64(clamping: after))),
                "took": .interval(Clock.now - began),
            ])
    }
}
