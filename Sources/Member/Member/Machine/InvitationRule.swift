import EtcdBase
import EtcdWire
import MemberFlags
import Membership
import TextFormats

/// Decides whether an invitation may still be used. The member list shows that, so every member decides alike, and nothing has to be stored.
struct InvitationRule {
    let terms: Invitation.Terms
    let cluster: ClusterID
    let removed: Set<MemberID>

    private var url: String { terms.member.peerURL.text }

    /// A restored cluster has no quorum before its members have joined, and its list cannot change until then.
    func needsQuorum(_ members: [Etcdserverpb.Member]) -> Bool {
        !members.contains { $0.peerURLs.contains(url) && RestoredIdentity.isAwaited($0, in: cluster) }
    }

    /// Nil if it may be used.
    func refusal(_ members: [Etcdserverpb.Member]) -> String? {
        guard terms.cluster == cluster else { return "the invitation is for cluster \(terms.cluster.hex), and this member is in \(cluster.hex)" }
        let started: [Etcdserverpb.Member] = members.filter { !$0.clientURLs.isEmpty && $0.id != terms.replaced.rawValue }
        if let user = started.first(where: { $0.peerURLs.contains(url) || $0.name == terms.member.name }) {
            return "member \(GoText.hex(user.id)) (\(user.name)) has started with the invitation's name or address"
        }
        // The ID of an added member follows from its address and the second of its addition.
        let seconds: ClosedRange<Int64> = terms.issuedAt...(terms.issuedAt + Int64(Invitation.seconds))
        let others: Set<MemberID> = removed.subtracting([terms.replaced])
        let wasRemoved: Bool = !others.isEmpty && seconds.contains { others.contains(Identity.member(peerURLs: [url], addedAtUnixSeconds: $0)) }
        return wasRemoved ? "the member that has used the invitation was removed" : nil
    }
}
