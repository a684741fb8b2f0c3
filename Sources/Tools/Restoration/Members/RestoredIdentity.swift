import Cluster
import EtcdBase
import EtcdWire

/// The member IDs of a cluster that is restored on one machine follow from its random cluster ID.
///
/// So a list of members shows whether a place is waiting for `join`, and not for a member that bootstraps an empty cluster.
package enum RestoredIdentity {
    package static func token(of cluster: ClusterID) -> String { "restored-" + cluster.hex }

    package static func isRestored(_ member: Etcdserverpb.Member, in cluster: ClusterID) -> Bool {
        member.id == Identity.member(peerURLs: member.peerURLs.ordered(), token: token(of: cluster)).rawValue
    }
}
