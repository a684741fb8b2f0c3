import EtcdBase
import Histories
import Membership

/// When the leader compacts by itself (`--auto-compaction-mode`, `--auto-compaction-retention`).
package enum AutoCompaction: Sendable, Equatable {
    case off
    /// Keep the history of this much time.
    case periodic(Interval)
    /// Keep this many revisions.
    case revision(Int64)
}

extension ReplicatedState {
    /// The member's settings that the state reads. `ReplicaConfiguration` describes them, and has the same defaults.
    package struct Configuration: Sendable, Equatable {
        package var clusterID: ClusterID = .zero
        package var memberID: MemberID = .zero
        package var name: String = "default"
        package var clientURLs: [String] = []
        package var site: String = ""
        package var neverLeads: Bool = false
        package var version: Version = .init(3, 6, 0)
        package var origin: Origin?
        /// The driver keeps a checkpoint for a rollback (`--keep-bbolt`).
        package var keepsBbolt: Bool = false
        package var takesOverFromEtcd: Bool = false
        package var quotaBytes: Int64 = 2_147_483_648
        package var maxLearners: Int = 1
        package var autoCompaction: AutoCompaction = .off
        package var defragmentsByItself: Bool = true
        /// In seconds.
        package var minimumLeaseTTL: Int64 = 2
        package var leaseCheckpointInterval: Interval?
        package var storesLeaseCheckpoints: Bool = false
        package var tokenLifetime: Interval = .seconds(300)
        /// The member has a root password.
        package var demandsLogin: Bool = false

        package init() {}
    }
}
