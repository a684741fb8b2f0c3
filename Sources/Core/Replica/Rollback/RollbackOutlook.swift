import Cluster
import EtcdBase
import MVCC
import StateMachine
import Storage

/// Whether upstream etcd would start on this member's directory and take writes. The status, `doctor` and the alerts all show this.
enum RollbackOutlook {
    case possible(Version)
    /// The texts continue the sentence.
    case atRisk(Version, String)
    case notPossible(String)

    var text: String {
        switch self {
        case .possible(let version): "possible, to etcd \(version.major).\(version.minor)"
        case .atRisk(let version, let caveat): "\(Self.possible(version).text), \(caveat)"
        case .notPossible(let reason): "not possible\(reason)"
        }
    }

    var risk: Int {
        switch self {
        case .possible: 0
        case .atRisk: 1
        case .notPossible: 2
        }
    }
}

extension Replica {
    /// Nil without `--keep-bbolt`.
    var rollbackOutlook: RollbackOutlook? {
        if case .ended(let reason) = configuration.bbolt { return .notPossible(", because \(reason)") }
        guard configuration.bbolt.isKept else { return nil }
        let membership: Membership = state.membership
        if status.refusal != nil { return .notPossible(", because the member is \(status.rawValue)") }
        if membership.learners.contains(where: { !$0.site.isEmpty }) { return .notPossible(", because the cluster has standbys") }
        if membership.downgradeTarget ?? Version(3, 5) < Version(3, 5) { return .notPossible(" until etcdctl downgrade cancel") }
        if let alarm = state.alarms.all().compactMap(\.name).first { return .notPossible(", because etcd takes no writes under the alarm \(alarm)") }
        if wouldReplayAmbiguousEntry { return .notPossible(" yet, because etcd could misread a request that an earlier release has logged") }
        let percent: Int64 = quotaPercentAfterRollback
        let use: String = "etcd's database would take \(percent) % of --quota-backend-bytes"
        if percent >= 99 { return .notPossible(", because \(use)") }
        let version: Version = max(membership.version ?? Version(3, 5), Version(3, 5))
        // Upstream etcd counts a voter from the moment at which it is added.
        let isQuorum: Bool = membership.voters.count(where: \.isStarted) * 2 > membership.voters.count
        if !isQuorum { return .atRisk(version, "once the added voters have started") }
        if percent >= 90 { return .atRisk(version, "but \(use)") }
        if defragmentationEndsRollback { return .atRisk(version, "but the disk is short of room: a defragmentation or more data would end that") }
        return .possible(version)
    }

    private var quotaPercentAfterRollback: Int64 {
        guard let sizes = commits.checkpoint, configuration.quotaBytes > 0 else { return 0 }
        // etcd may fill its pages only by half, and its start writes some of its own.
        let uncommitted: Int = 2 * state.store.backend.uncommittedBytes + CheckpointSizes.operationBytes * state.store.backend.openOperations
        let bytes: Int64 = sizes.bytesAfterStart + Int64(uncommitted) + (64 << 10)
        return 100 * bytes / configuration.quotaBytes
    }

    /// The checkpoint would have to make room for the copy of the database.
    var defragmentationEndsRollback: Bool {
        configuration.bbolt.hasFile && commits.checkpoint?.spareDiskBytes ?? .max < state.store.backend.sizeInUseBytes
    }
}
