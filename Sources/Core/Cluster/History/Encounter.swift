import EtcdBase
import EtcdWire

/// What a peer's own address has said about its history, or about this member's place in it.
package struct Encounter: Sendable, Equatable {
    package enum Finding: Sendable, Equatable {
        /// The data with which it began; nil if it does not tell. `isYounger`: it has begun anew since this member knew it.
        case origin(Origin?, isYounger: Bool)
        /// This member was removed from the cluster. `spare` has taken its place.
        case removed(spare: MemberID?)
        /// This member's data directory or log does not fit that of the peer. The text says how, and what to do.
        case otherData(String)
        /// Its history lists this member's address, and is not the one that runs there: that began later, or from an old copy of the directory.
        case older(Sitepb.MemberState)
        /// It was bootstrapped, restored or forced at the address of a member of this history.
        case younger(Sitepb.MemberState)
        /// It continues this history after a takeover.
        case successor(Sitepb.MemberState)
    }

    package var peer: MemberID
    package var finding: Finding
    /// The peer leads, or follows a leader. Go members do not tell.
    package var hasQuorum: Bool

    package init(with peer: MemberID, _ finding: Finding, hasQuorum: Bool = false) {
        (self.peer, self.finding, self.hasQuorum) = (peer, finding, hasQuorum)
    }
}

extension Lineage {
    package init(_ origin: Origin?, takeover: Sitepb.Takeover? = nil) {
        self.init()
        (self.origin, beganAt) = (origin?.id ?? 0, origin?.rewoundAt ?? 0)
        (takeoverRevision, takenOverAt) = (takeover?.revision ?? 0, takeover?.unixSeconds ?? 0)
    }
}

extension Sitepb.MemberState {
    /// Whether its history counts this member, by the id or by the address. Earlier releases list only ids.
    func counts(_ member: Etcdserverpb.Member) -> Bool {
        members.contains(member.id) || listed.contains { $0.peerURLs.contains(where: member.peerURLs.contains) }
    }

    /// Whether those of its voters that pass the test are a majority.
    func hasQuorum(of isCounted: (Etcdserverpb.Member) -> Bool) -> Bool {
        listed.count { !$0.isLearner && isCounted($0) } * 2 > listed.count { !$0.isLearner }
    }

    /// Both sides decide by this which of two working histories goes on. The younger one does if it continues a takeover from the older one, or was restored
    /// or forced and needs none of that one's members. Otherwise it yields to a running majority. An empty start is no operator's decision.
    func prevails(overOlder older: Self) -> Bool {
        let known: Int64 = older.takeovers.last?.revision ?? 0
        return takeovers.contains { $0.confirmed && $0.revision > known && $0.shutOut.contains(older.id) }
            || rewoundAt != 0 && !blank && hasQuorum { !older.counts($0) }
    }

    /// An upstream member, of which only the member list is known.
    package init(of id: MemberID, listing members: [ClusterMember]) {
        self.init()
        (self.id, self.members) = (id.rawValue, members.map(\.id.rawValue))
        listed = members.map { member in .with { ($0.id, $0.peerURLs, $0.isLearner) = (member.id.rawValue, member.peerURLs, member.isLearner) } }
    }
}
