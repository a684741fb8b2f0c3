import CommandLine

/// The flags of `etcd`, with the names and defaults of release 3.6.
package enum EtcdFlags {
    package static let set = FlagSet(
        program: "etcd", environmentPrefix: "ETCD",
        general + addresses + cluster + discovery + consensus + database + clients + web + tls + logging + monitoring + tracing + unsafeFeatures
            + proxy + older)

    /// Those that SIGHUP puts in force without a restart.
    package static let changeable: Set<String> = {
        let fixed: Set = ["auto-tls", "peer-auto-tls", "self-signed-cert-validity"]
        return Set(["log-level", "quota-backend-bytes"] + tls.map(\.name).filter { !fixed.contains($0) })
    }()

    package static let clientTLS = names(in: "TLS for clients")
    package static let peerTLS = names(in: "TLS between members")
    package static let commonTLS = names(in: "TLS, both")

    private static func names(in section: String) -> Set<String> { Set(tls.filter { $0.section == section }.map(\.name)) }

    private static let general: [FlagDefinition] = [
        .init("name", .string, "default", "Member", "Name of this member, unique in the cluster."),
        .init("data-dir", .string, "", "Member", "Directory for all data; empty means ${name}.etcd."),
        .init("wal-dir", .string, "", "Member", "Separate directory for the write-ahead log. By default, the log is in the data directory."),
        .init(
            "config-file", .string, "", "Member", "YAML file with all settings; other flags and the environment are then ignored."),
        .init(
            "environment-file", .string, "", "Member",
            "File of ETCD_... variables in systemd's EnvironmentFile format. It can be reloaded while the member runs. Only in etcd-swift."),
        .init("version", .bool, "false", "Member", "Print the version and exit."),
    ]

    private static let addresses: [FlagDefinition] = [
        .init("listen-client-urls", .urls, "http://localhost:2379", "Addresses", "Addresses to listen on for clients."),
        .init(
            "advertise-client-urls", .urls, "http://localhost:2379", "Addresses",
            "This member's addresses as clients see them; required with --listen-client-urls."),
        .init("listen-peer-urls", .urls, "http://localhost:2380", "Addresses", "Addresses to listen on for other members."),
        .init(
            "initial-advertise-peer-urls", .urls, "http://localhost:2380", "Addresses",
            "This member's addresses as the other members see them, at its first start."),
        .init(
            "listen-client-http-urls", .urls, "", "Addresses",
            "Addresses to listen on for everything except gRPC. If set, --listen-client-urls serves only gRPC."),
        .init("listen-metrics-urls", .urls, "", "Addresses", "Additional addresses that serve only metrics and health."),
        .init("socket-reuse-port", .bool, "false", "Addresses", "Let other processes listen on the same addresses (SO_REUSEPORT)."),
        .init(
            "socket-reuse-address", .bool, "false", "Addresses",
            "Listen even if connections of a previous process linger on the address (SO_REUSEADDR). Always enabled here."),
    ]

    private static let cluster: [FlagDefinition] = [
        .init("initial-cluster", .string, "default=http://localhost:2380", "Cluster", "All members of a new cluster: name=URL,..."),
        .init("initial-cluster-state", .oneOf(["new", "existing"]), "new", "Cluster", "Whether to bootstrap a cluster or to join one."),
        .init("initial-cluster-token", .string, "etcd-cluster", "Cluster", "Name that distinguishes a new cluster from other clusters."),
        .init("strict-reconfig-check", .bool, "true", "Cluster", "Reject membership changes that would lose the quorum."),
        .init("max-learners", .int, "1", "Cluster", "Maximum number of learners in the cluster. Use the same value on all members."),
        .init(
            "learner-auto-promote", .bool, "false", "Cluster",
            "Automatically promote a learner that has kept up with the leader for --learner-auto-promote-after. Only in etcd-swift."),
        .init(
            "learner-auto-promote-after", .duration, "30s", "Cluster",
            "How long a learner must keep up with the leader before it is promoted automatically."),
        .init(
            "learner-serves-clients", .bool, "false", "Cluster",
            """
            As a learner, serve all calls, including watches, linearizable reads and writes. Writes are forwarded to the leader. On by default \
            with --site. Only in etcd-swift.
            """
        ),
        .init(
            "site", .string, "", "Cluster",
            "Name of this member's data centre. A learner at a different site from the leader is a standby. Only in etcd-swift."),
        .init(
            "never-lead", .bool, "false", "Cluster",
            "If elected, transfer leadership immediately. Intended for a small machine at a third site. Only in etcd-swift."),
        .init(
            "spare-after", .duration, "0s", "Cluster",
            """
            As a learner, replace a voter that has been unresponsive for this long (0: never). Must be at least two election timeouts. Only in \
            etcd-swift.
            """),
        .init(
            "leader-priority", .uint, "0", "Cluster",
            "Priority from 0 to 1000. The leader transfers leadership to a healthy voter with a higher priority. Only in etcd-swift."),
        .init(
            "slow-leader-handover", .bool, "false", "Cluster",
            """
            Transfer leadership if this member's write-ahead log disk is much slower than the other voters' disks for several seconds. Only in \
            etcd-swift.
            """),
        .init(
            "max-cluster-version", .string, "", "Cluster",
            """
            Highest cluster version to upgrade to: 3.5, 3.6 (the default) or 3.7. Upstream members older than the cluster version cannot join. \
            Set it on all members. Only in etcd-swift.
            """
        ),
        .init("downgrade-check-time", .duration, "5s", "Cluster", "How often the leader checks whether a downgrade is complete."),
        .init(
            "feature-gates", .strings, "", "Cluster",
            "Features to turn on or off: Name=true,...; CompactHashCheck (on here), InitialCorruptCheck, LeaseCheckpoint, "
                + "LeaseCheckpointPersist, SetMemberLocalAddr."),
    ]

    private static let consensus: [FlagDefinition] = [
        .init("heartbeat-interval", .uint, "100", "Consensus and log", "Milliseconds between heartbeats of the leader."),
        .init("election-timeout", .uint, "1000", "Consensus and log", "Milliseconds without a leader before an election; at least 5 heartbeats."),
        .init("initial-election-tick-advance", .bool, "true", "Consensus and log", "Shorten the wait for the first election after start."),
        .init("pre-vote", .bool, "true", "Consensus and log", "Ask for votes without raising the term first."),
        .init(
            "raft-read-timeout", .duration, "5s", "Consensus and log",
            "Close a connection to another member after receiving nothing for this long (at least 5s)."
        ),
        .init(
            "raft-write-timeout", .duration, "5s", "Consensus and log",
            "Close a connection to another member if sending makes no progress for this long (at least 5s)."),
        .init("snapshot-count", .uint64, "10000", "Consensus and log", "Number of applied entries after which the log is compacted to a snapshot."),
        .init("snapshot-catchup-entries", .uint64, "5000", "Consensus and log", "Entries kept in the log for slow members after a snapshot."),
        .init("max-snapshots", .uint, "5", "Consensus and log", "Snapshot files to keep (0: all)."),
        .init("max-wals", .uint, "5", "Consensus and log", "Write-ahead log files to keep (0: all)."),
    ]

    private static let database: [FlagDefinition] = [
        .init(
            "auto-disarm-nospace", .bool, "true", "Database and history",
            "Clear the NOSPACE alarm automatically when space is available again. Only in etcd-swift."),
        .init(
            "auto-defrag", .bool, "true", "Database and history",
            "Shrink the database file when most of it is free space, one member at a time. Only in etcd-swift."),
        .init(
            "keep-bbolt", .bool, "false", "Database and history",
            "Keep member/snap/db current, so that upstream etcd can start on this directory. Until set to false, it is on after a migration from "
                + "etcd. If it is not set, the compat image keeps the file for new data, but prepares no rollback. Only in etcd-swift."
        ),
        .init("quota-backend-bytes", .int, "0", "Database and history", "Database size at which writes are rejected (0: 2 GiB; negative: no limit)."),
        .init(
            "auto-compaction-mode", .string, "periodic", "Database and history",
            "What --auto-compaction-retention measures: time (periodic) or revisions (revision)."),
        .init(
            "auto-compaction-retention", .string, "0", "Database and history",
            "Revision history to keep: a number of hours, a duration such as 30m, or a number of revisions (0: keep all)."),
        .init("compaction-batch-limit", .int, "0", "Database and history", "Revisions removed in one step of a compaction (0: 1000)."),
        .init("compaction-sleep-interval", .duration, "0s", "Database and history", "Pause between steps of a compaction (0: 10ms)."),
        .init(
            "backend-batch-interval", .duration, "0s", "Database and history",
            "Maximum time between database commits (0: 100ms, or 1s if less than 512 KiB is pending)."),
        .init("backend-batch-limit", .int, "0", "Database and history", "Number of operations after which the database is committed (0: 10000)."),
        .init(
            "corrupt-check-time", .duration, "0s", "Database and history",
            "How often the leader checks that all data is the same on every member (0: never)."),
        .init(
            "compact-hash-check-time", .duration, "1m0s", "Database and history",
            "How often the leader compares the hashes that members compute during compaction."),
    ]

    private static let unsafeFeatures: [FlagDefinition] = [
        .init("force-new-cluster", .bool, "false", "Unsafe", "Create a new one-member cluster from this member's data. Set it for one start only."),
        .init(
            "unsafe-allow-older-peers", .bool, "false", "Unsafe",
            "Start beside upstream members before 3.4.44, 3.5.30 or 3.6.11 although a user lacks the role root. Their data can diverge. Only in "
                + "etcd-swift."),
        .init("unsafe-no-fsync", .bool, "false", "Unsafe", "Do not sync writes to disk. A crash of the machine loses data."),
    ]
}
