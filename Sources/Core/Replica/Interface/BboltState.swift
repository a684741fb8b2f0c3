import Cluster

/// Whether the driver keeps a checkpoint on which upstream etcd can start (`--keep-bbolt`).
package enum BboltState: Sendable, Equatable {
    case off
    case kept
    case ended(reason: String)

    var isKept: Bool { if case .kept = self { true } else { false } }

    /// For the status: whether a change of the program is enough to roll this member back.
    func rollback(in membership: Membership) -> String {
        switch self {
        case .off: return ""
        case .ended(let reason): return "not possible, because \(reason)"
        case .kept:
            if membership.learners.contains(where: { !$0.site.isEmpty }) { return "not possible, because the cluster has standbys" }
            if membership.downgradeTarget ?? Version(3, 5) < Version(3, 5) { return "not possible until etcdctl downgrade cancel" }
            let version: Version = max(membership.version ?? Version(3, 5), Version(3, 5))
            // Upstream etcd counts a voter from the moment at which it is added.
            let isQuorum: Bool = membership.voters.count(where: \.isStarted) * 2 > membership.voters.count
            return "possible, to etcd \(version.major).\(version.minor)" + (isQuorum ? "" : ", once the added voters have started")
        }
    }
}
