import EtcdBase
import EtcdWire
import Histories
import Membership
import Offline

extension MemberDirectories {
    /// `newestMembers`, as the client API lists members.
    package var loggedMembers: [Etcdserverpb.Member]? { newestMembers?.map(\.listed) }
}

extension Sitepb.SiteResponse {
    /// Whether one of the two members has missed a change of the voters, and not because it is behind in the same history.
    package func hasForked(from other: Sitepb.SiteResponse) -> Bool {
        guard let own = memberHistory, let theirs = other.memberHistory else { return false }
        return own.hasForked(from: theirs) || theirs.hasForked(from: own)
    }

    private var memberHistory: MemberHistory? {
        guard let state, let history else { return nil }
        var found = MemberHistory(MemberID(state.id))
        found.take(history)
        return found
    }
}

extension Etcdserverpb.Member {
    /// See `RestoredIdentity`.
    package func isRestored(in cluster: ClusterID) -> Bool { RestoredIdentity.isRestored(MemberID(id), at: peerURLs, in: cluster) }

    package func isAwaited(in cluster: ClusterID) -> Bool { RestoredIdentity.isAwaited(self, in: cluster) }
}
