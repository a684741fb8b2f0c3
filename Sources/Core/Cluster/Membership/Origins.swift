import EtcdBase

/// What a member knows of its own origin and of those of the others, and who is refused because of it.
///
/// A member that joins takes its data from the leader, and the origin with it. Go members tell none, nor do directories of earlier releases until they have
/// followed a leader that has one. Nobody refuses these.
package struct Origins: Equatable, Sendable {
    package private(set) var own: Origin?
    /// As the members' own addresses have told them.
    private var others: [MemberID: Origin] = [:]

    package init(own: Origin? = nil) { self.own = own }

    /// Returns whether that is news.
    package mutating func note(_ origin: Origin?, of member: MemberID) -> Bool {
        defer { others[member] = origin }
        return others[member] != origin
    }

    /// Whether an origin could be adopted at all.
    package var awaitsLeader: Bool { own == nil && !others.isEmpty }

    /// Returns the new origin, which has to be stored.
    package mutating func adopt(from leader: MemberID) -> Origin? {
        guard own == nil else { return nil }
        own = others[leader]
        return own
    }

    /// Why a member with this origin is refused, if it is.
    package static func conflict(_ theirs: Origin?, with own: Origin?) -> String? {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.originIgnored) { return nil }
        #endif
        guard let own, let theirs, own.differs(from: theirs) else { return nil }
        return "the members began with different data: one with \(own), the other with \(theirs)"
    }

    /// The members that began with other data than this one, ascending by id.
    package func strangers(in membership: Membership) -> [(member: ClusterMember, origin: Origin)] {
        guard own != nil, !others.isEmpty else { return [] }
        return membership.sorted.compactMap { member in
            guard let origin = others[member.id], Self.conflict(origin, with: own) != nil else { return nil }
            return (member, origin)
        }
    }

    /// How many voters are known to have begun with this member's data, with this member, `me`.
    package func agreeingVoters(in membership: Membership, me: MemberID) -> Int {
        membership.sorted.count { member in
            !member.isLearner && (member.id == me || others[member.id].map { Self.conflict($0, with: own) == nil } == true)
        }
    }

    package static let advice =
        "Keep all data directories and snapshots, and decide which data is the right one. Then either stop all members and restore the same snapshot "
        + "on each into a new directory, or, if a majority has the right data, remove the others from the cluster and add them again with empty directories"
}
