import CommandLine
import Offline

/// `etcdutl backup`.
enum BackupCommand {
    static let command = Command(
        "backup", "Copy a member's data for a new cluster, with its keys of the v2 API",
        text: """
            Start the copy with `etcd --force-new-cluster`: it becomes the only member of a new cluster, to which others can be
            added. The command reads the data of etcd-swift and of upstream etcd, and both can start on the copy.

            The member may be running. The usual way to back up is `etcdctl snapshot save`, but snapshots of an upstream member do
            not include the keys of the v2 API.
            """,
        examples: """
            etcdutl backup --data-dir /var/lib/etcd --backup-dir /backup/etcd
            etcd --data-dir /backup/etcd --force-new-cluster
            """,
        flags: [
            CommandFlag("data-dir", nil, .string, "", "data directory of the member; required", isRequired: true),
            CommandFlag("wal-dir", nil, .string, "", "directory of the member's log, if it is not in --data-dir"),
            CommandFlag("backup-dir", nil, .string, "", "data directory to create; required", isRequired: true),
            CommandFlag("backup-wal-dir", nil, .string, "", "separate directory for the copy's log, instead of --backup-dir"),
            CommandFlag("with-v3", nil, .bool, "true", "also copy the v3 keys; their revision is raised as in a restore, unless this flag is given"),
        ]
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            _ = try ReportFormat(input)
            let flags = input.flags
            try DataBackup(
                directory: flags.text("data-dir"), log: flags.text("wal-dir"), target: flags.text("backup-dir"),
                targetLog: flags.text("backup-wal-dir"), withV3: flags.isSet("with-v3") ? flags.bool("with-v3") : nil
            ).run()
        }
    }
}
