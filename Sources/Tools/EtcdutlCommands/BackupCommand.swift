import CommandLine
import EtcdPlatform
import Offline

/// `etcdutl backup`.
enum BackupCommand {
    static let command = Command(
        "backup", "Copy a stopped member's data for a new cluster, with its keys of the v2 API",
        text: """
            Start the copy with `etcd --force-new-cluster`: it becomes the only member of a new cluster, to which others can be added.
            It reads the data of etcd-swift and of upstream etcd, and both can start on the copy.
            `etcdctl snapshot save` is the usual way, and needs no stop. Snapshots of a Go member lack the keys of the v2 API.
            """,
        examples: """
            etcdutl backup --data-dir /var/lib/etcd --backup-dir /backup/etcd
            etcd --data-dir /backup/etcd --force-new-cluster
            """,
        flags: [
            CommandFlag("data-dir", nil, .string, "", "data directory of the member; always needed", isRequired: true),
            CommandFlag("wal-dir", nil, .string, "", "directory of the member's log, if it is not in --data-dir"),
            CommandFlag("backup-dir", nil, .string, "", "data directory to make; always needed", isRequired: true),
            CommandFlag("backup-wal-dir", nil, .string, "", "directory for the copy's log, if it is not to be in --backup-dir"),
            CommandFlag("with-v3", nil, .bool, "true", "copy the keys of the v3 API too; without them the member may run meanwhile"),
        ]
    ) { input in
        EtcdutlProgram.reporting { () throws(ToolError) in
            _ = try ReportFormat(input)
            let flags = input.flags
            try DataBackup(
                directory: flags.text("data-dir"), log: flags.text("wal-dir"), target: flags.text("backup-dir"),
                targetLog: flags.text("backup-wal-dir"), hasV3Keys: flags.bool("with-v3"), timeout: flags.duration("timeout")
            ).run()
        }
    }
}
