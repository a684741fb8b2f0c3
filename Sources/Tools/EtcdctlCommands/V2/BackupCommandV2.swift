import CommandLine
import EtcdBase
import EtcdutlCommands
import KeyTools
import Offline

/// `ETCDCTL_API=2 etcdctl backup`: the same as `etcdutl backup`.
enum BackupCommandV2 {
    static let command = Command(
        "backup", "Copy a member's data directory for a new cluster",
        text: """
            Start the copy with `etcd --force-new-cluster`. The member may run meanwhile.
            """,
        examples: "etcdctl backup --data-dir /var/lib/etcd --backup-dir /backup/etcd",
        flags: [
            .string("data-dir", "data directory of the member; required"),
            .string("wal-dir", "directory of the member's log, if it is not in --data-dir"),
            .string("backup-dir", "data directory to create; required"),
            .string("backup-wal-dir", "separate directory for the copy's log, instead of --backup-dir"),
            .bool("with-v3", "keep the revision, which is otherwise raised as in a restore; --with-v3=false omits the v3 keys"),
        ]
    ) { invocation throws(ExitError) in
        try offline { () throws(ToolError) in
            try DataBackup(
                directory: invocation.text("data-dir"), log: invocation.text("wal-dir"), target: invocation.text("backup-dir"),
                targetLog: invocation.text("backup-wal-dir"), withV3: invocation.isGiven("with-v3") ? invocation.bool("with-v3") : nil
            ).run()
        }
    }
}
