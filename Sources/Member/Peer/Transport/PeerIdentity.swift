import EtcdBase
import EtcdSystem
import Histories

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
    /// A random number that tells this process from another one that runs on a copy of the data directory.
    let process: UInt64 = Entropy.number() | 1
    /// With which data this member's cluster began; nil as long as it does not know.
    package var origin: Origin?
    /// As the replica has told it last.
    var published: MemberHistory? { didSet { report = PeerHeaders.text(of: published?.report) } }
    /// The value of its header.
    private(set) var report: String = PeerHeaders.text(of: nil)

    package var history: MemberHistory {
        var history: MemberHistory = published ?? MemberHistory(memberID)
        history.directory = incarnation == 0 ? nil : incarnation
        history.origin = origin
        return history
    }

    package init(memberID: MemberID, clusterID: ClusterID, serverVersion: String, peerURLs: [String], incarnation: UInt64 = 0) {
        self.memberID = memberID
        self.clusterID = clusterID
        self.serverVersion = serverVersion
        self.peerURLs = peerURLs
        self.incarnation = incarnation
    }
}
