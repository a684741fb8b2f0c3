import EtcdBase

/// A peer's word that this member must not go on.
///
/// The peer may be the one that is wrong: a process that is left from an earlier cluster has the same cluster id, and perhaps a member's id and
/// address. So its word ends this member only if a quorum stands behind it (`Standing.believes`).
package struct Accusation: Sendable, Equatable {
    package enum Charge: Sendable, Equatable {
        /// This member was removed from the cluster. `spare` has taken its place.
        case removed(spare: MemberID?)
        /// This member's data directory or log does not fit that of the peer. The text says how, and what to do.
        case otherData(String)
    }

    package var peer: MemberID
    package var charge: Charge
    /// The peer leads, or follows a leader. Go members do not tell.
    package var hasQuorum: Bool

    package init(by peer: MemberID, _ charge: Charge, hasQuorum: Bool) {
        self.peer = peer
        self.charge = charge
        self.hasQuorum = hasQuorum
    }
}

/// Where a member stands in its cluster, as far as that decides whom it believes.
package struct Standing: Sendable {
    package var voters: Set<MemberID>
    /// Zero if none is known.
    package var leader: MemberID
    /// It has had no leader for longer than elections take.
    package var isLeaderless: Bool
    /// It holds nothing that a client has written here. Such members would otherwise serve an empty cluster in place of the peer's.
    package var isBlank: Bool

    package init(voters: Set<MemberID>, leader: MemberID, isLeaderless: Bool, isBlank: Bool) {
        self.voters = voters
        self.leader = leader
        self.isLeaderless = isLeaderless
        self.isBlank = isBlank
    }

    /// Whether the voters without `peers` are still a quorum.
    package func hasQuorum(without peers: some Sequence<MemberID>) -> Bool { voters.subtracting(peers).count * 2 > voters.count }

    /// `accusers`: all peers that accuse this member at present.
    package func believes(_ accusation: Accusation, accusers: Set<MemberID>) -> Bool {
        if accusation.hasQuorum, isLeaderless { return true }
        if case .removed = accusation.charge, accusation.peer == leader { return true }
        return voters.contains(accusation.peer) && (isBlank || !hasQuorum(without: accusers))
    }
}
