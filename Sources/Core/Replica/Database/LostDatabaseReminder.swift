import Cluster
import EtcdBase
import Raft

/// Tells the operator from time to time that this member waits for a database, and how to go on if none comes.
struct LostDatabaseReminder {
    private var next: Instant
    private static let interval = Interval.seconds(10)

    /// Most members have another database before the first reminder.
    init(now: Instant) { next = now + Self.interval }

    mutating func isDue(_ now: Instant) -> Bool {
        guard next <= now else { return false }
        next = now + Self.interval
        return true
    }
}

extension Replica {
    /// Its database is lost, and the leader's has not come yet.
    var isWithoutDatabase: Bool { snapshots.receiving.replacesLost != nil }

    /// The leader's is complete, and is being confirmed, written or imported.
    private var hasReceivedDatabase: Bool { snapshots.receiving.hasOffered || snapshots.receiving.hasArrived || isInstalling }

    mutating func remindOfLostDatabase(into effects: inout Effects) {
        guard isWithoutDatabase, !hasReceivedDatabase, snapshots.receiving.replacesLost?.isDue(now) == true else { return }
        let me = configuration.memberID
        let urls = published.joined.first { $0.id == me }?.peerURLs ?? []
        let wait =
            raft.leader == .zero
            ? "no leader is known. One is elected when a majority of the members runs with their databases"
            : "member \(raft.leader.hex) leads and is asked for it. A Go etcd sends one after the next write, or perhaps only when another member leads (etcdctl move-leader)"
        effects.warnings.append(
            "this member has lost its database and waits for a copy from the leader: \(wait). To replace the member by hand, "
                + "with --endpoints of another one: etcdctl member remove \(me.hex); etcdctl member add \(configuration.name) "
                + "--peer-urls=\(urls.joined(separator: ",")); then start it with an empty --data-dir and --wal-dir, --initial-cluster-state=existing "
                + "and the --initial-cluster that the second command prints. " + Advice.keepData)
    }
}
