import EtcdBase
import EtcdWire

/// The member IDs of a cluster that is restored on one machine follow from its random cluster ID.
///
/// So a list of members shows whether a place is waiting for `join`, and not for a member that bootstraps an empty cluster.
package enum RestoredIdentity {
    package static func token(of cluster: ClusterID) -> String { "restored-" + cluster.hex }

    package static func isRestored(_ id: MemberID, at peerURLs: [String], in cluster: ClusterID) -> Bool {
        id == Identity.member(peerURLs: peerURLs, token: token(of: cluster))
    }

    /// The member has a place in a restored cluster, and has never run there.
    package static func isAwaited(_ member: Etcdserverpb.Member, in cluster: ClusterID) -> Bool {
        member.clientURLs.isEmpty && isRestored(MemberID(member.id), at: member.peerURLs, in: cluster)
    }
}
