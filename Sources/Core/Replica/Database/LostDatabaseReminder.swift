import EtcdBase
import Membership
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
            ? "no leader is known. A leader is elected once a majority of the members are running with intact databases"
            : "member \(raft.leader.hex) is the leader and has been asked for a copy. Upstream etcd sends the copy after the next write, or "
                + "perhaps only when another member becomes the leader (etcdctl move-leader)"
        effects.warnings.append(
            "this member has lost its database and waits for a copy from the leader: \(wait). To replace the member by hand, with --endpoints set "
                + "to another member: etcdctl member remove \(me.hex); etcdctl member add \(configuration.name) "
                + "--peer-urls=\(urls.joined(separator: ",")); then start it with an empty --data-dir and --wal-dir, "
                + "--initial-cluster-state=existing and the --initial-cluster that the second command prints. " + Advice.keepData)
    }
}
