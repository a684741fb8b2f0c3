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
        .init("wal-dir", .string, "", "Member", "Directory for the write-ahead log alone, if it is not to be in the data directory."),
        .init(
            "config-file", .string, "", "Member", "YAML file with all settings; other flags and the environment are then ignored."),
        .init(
            "environment-file", .string, "", "Member",
            "File with ETCD_... variables, as systemd's EnvironmentFile; it can be read again while the member runs. Only in etcd-swift."),
        .init("version", .bool, "false", "Member", "Print the version and exit."),
    ]

    private static let addresses: [FlagDefinition] = [
        .init("listen-client-urls", .urls, "http://localhost:2379", "Addresses", "Addresses to listen on for clients."),
        .init(
            "advertise-client-urls", .urls, "http://localhost:2379", "Addresses",
            "This member's addresses as clients see them; needed with listen-client-urls."),
        .init("listen-peer-urls", .urls, "http://localhost:2380", "Addresses", "Addresses to listen on for other members."),
        .init(
            "initial-advertise-peer-urls", .urls, "http://localhost:2380", "Addresses",
            "This member's addresses as the other members see them, at its first start."),
        .init(
            "listen-client-http-urls", .urls, "", "Addresses",
            "Addresses for everything but gRPC; those of listen-client-urls then take gRPC alone."),
        .init("listen-metrics-urls", .urls, "", "Addresses", "Further addresses that serve only metrics and health."),
        .init("socket-reuse-port", .bool, "false", "Addresses", "Let other processes listen on the same addresses (SO_REUSEPORT)."),
        .init(
            "socket-reuse-address", .bool, "false", "Addresses",
            "Listen also where connections of an earlier process linger (SO_REUSEADDR); always done here."),
    ]

    private static let cluster: [FlagDefinition] = [
        .init("initial-cluster", .string, "default=http://localhost:2380", "Cluster", "All members of a new cluster: name=URL,..."),
        .init("initial-cluster-state", .oneOf(["new", "existing"]), "new", "Cluster", "Whether to bootstrap a cluster or to join one."),
        .init("initial-cluster-token", .string, "etcd-cluster", "Cluster", "Name of a new cluster, to keep clusters apart."),
        .init("strict-reconfig-check", .bool, "true", "Cluster", "Refuse membership changes that would lose the quorum."),
        .init("max-learners", .int, "1", "Cluster", "Learners that the cluster may have; the same on all members."),
        .init(
            "learner-auto-promote", .bool, "false", "Cluster",
            "The leader promotes a learner that has kept up for learner-auto-promote-after; not in etcd."),
        .init("learner-auto-promote-after", .duration, "30s", "Cluster", "How long a learner must have kept up to be promoted by itself."),
        .init(
            "learner-serves-clients", .bool, "false", "Cluster",
            "As a learner, serve all calls: watches, linearizable reads, and writes, which go on to the leader. On by default with --site; not in etcd."
        ),
        .init(
            "site", .string, "", "Cluster",
            "Name of the data centre of this member. Learners at another site than the leader's are a standby; not in etcd."),
        .init("never-lead", .bool, "false", "Cluster", "Hand the leadership over at once, as a small machine in a third place should; not in etcd."),
        .init(
            "spare-after", .duration, "0s", "Cluster",
            "As a learner, take the place of a voter that has been silent for this long; 0: never. At least two election timeouts; not in etcd."),
        .init(
            "leader-priority", .uint, "0", "Cluster", "A leader hands over to a healthy voter with a higher priority, from 0 to 1000; not in etcd."),
        .init(
            "slow-leader-handover", .bool, "false", "Cluster",
            "As the leader, hand over when the log's disk is much slower than those of the other voters for some seconds; not in etcd."),
        .init(
            "max-cluster-version", .string, "", "Cluster",
            "Version up to which the cluster rises: 3.5, 3.6 (as without it) or 3.7. Older upstream members cannot join then; not in etcd. Give it to all members."
        ),
        .init("downgrade-check-time", .duration, "5s", "Cluster", "How often the leader looks whether a downgrade is complete."),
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
            "raft-read-timeout", .duration, "5s", "Consensus and log", "Silence after which a connection to another member is given up (at least 5s)."
        ),
        .init(
            "raft-write-timeout", .duration, "5s", "Consensus and log",
            "Time without progress after which a connection to another member is given up (at least 5s)."),
        .init("snapshot-count", .uint64, "10000", "Consensus and log", "Applied entries after which the log is compacted to a snapshot."),
        .init("snapshot-catchup-entries", .uint64, "5000", "Consensus and log", "Entries kept in the log for slow members after a snapshot."),
        .init("max-snapshots", .uint, "5", "Consensus and log", "Snapshot files to keep (0: all)."),
        .init("max-wals", .uint, "5", "Consensus and log", "Write-ahead log files to keep (0: all)."),
    ]

    private static let database: [FlagDefinition] = [
        .init(
            "auto-disarm-nospace", .bool, "true", "Database and history",
            "Clear the alarm NOSPACE when there is room again; not in etcd."),
        .init(
            "auto-defrag", .bool, "true", "Database and history",
            "Shrink the database file when most of it is free, one member at a time; not in etcd."),
        .init(
            "keep-bbolt", .bool, "false", "Database and history",
            "Keep member/snap/db current, so that upstream etcd can start on this directory. On after an import from etcd, and for new data in the "
                + "compat image, until set to false; not in etcd."
        ),
        .init("quota-backend-bytes", .int, "0", "Database and history", "Database size at which writes are refused (0: 2 GiB; negative: no limit)."),
        .init(
            "auto-compaction-mode", .string, "periodic", "Database and history",
            "What auto-compaction-retention counts: time (periodic) or revisions (revision)."),
        .init(
            "auto-compaction-retention", .string, "0", "Database and history",
            "History to keep: hours, a duration such as 30m, or revisions (0: all)."),
        .init("compaction-batch-limit", .int, "0", "Database and history", "Revisions removed in one step of a compaction (0: 1000)."),
        .init("compaction-sleep-interval", .duration, "0s", "Database and history", "Pause between steps of a compaction (0: 10ms)."),
        .init(
            "backend-batch-interval", .duration, "0s", "Database and history",
            "Longest time between commits to the database (0: 100ms, or 1s for less than 512 KiB)."),
        .init("backend-batch-limit", .int, "0", "Database and history", "Operations after which the database is committed (0: 10000)."),
        .init(
            "corrupt-check-time", .duration, "0s", "Database and history",
            "How often the leader compares all data with the other members' (0: never)."),
        .init(
            "compact-hash-check-time", .duration, "1m0s", "Database and history", "How often the leader compares the hashes that compactions make."),
    ]

    private static let unsafeFeatures: [FlagDefinition] = [
        .init("force-new-cluster", .bool, "false", "Unsafe", "Make a new one-member cluster of this member's data; for one start only."),
        .init("unsafe-no-fsync", .bool, "false", "Unsafe", "Do not wait for the disk. A crash of the machine loses data."),
    ]
}
