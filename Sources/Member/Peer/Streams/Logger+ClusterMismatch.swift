import EtcdBase
import EtcdSystem

extension Logger {
    /// Programs that run etcd as a child, such as Cardano's Hydra, match the level and the message of this record exactly.
    package func clusterMismatch(peer: MemberID, peerCluster: String, ownCluster: ClusterID) {
        error(
            "request sent was ignored due to cluster ID mismatch",
            ["remote-peer-id": .string(peer.hex), "remote-peer-cluster-id": .string(peerCluster), "local-member-cluster-id": .string(ownCluster.hex)])
    }
}
