import Cluster
import EtcdBase
import EtcdWire

/// This member's identity, which the headers of every request to a peer carry.
package struct PeerIdentity: Sendable {
    package var memberID: MemberID
    package var clusterID: ClusterID
    /// The etcd release we report, `X.Y.Z`: peers of other minor releases decide by it whether they accept this member.
    package var serverVersion: String
    /// `--initial-advertise-peer-urls`.
    package var peerURLs: [String]
    /// The number of this member's data directory, by which other members notice that it lost its disk; 0 is not sent.
    package var incarnation: UInt64
    /// With which data this member's cluster began; nil as long as it does not know.
    package var origin: Origin?
    /// The last takeover in its data, as `Lineage` has it.
    package var takeover: (revision: Int64, seconds: Int64) = (0, 0)

    var lineage: Lineage {
        var lineage: Lineage = Lineage(origin)
        (lineage.takeoverRevision, lineage.takenOverAt) = takeover
        return lineage
    }

    package init(memberID: MemberID, clusterID: ClusterID, serverVersion: String, peerURLs: [String], incarnation: UInt64 = 0) {
        self.memberID = memberID
        self.clusterID = clusterID
        self.serverVersion = serverVersion
        self.peerURLs = peerURLs
        self.incarnation = incarnation
    }
}
