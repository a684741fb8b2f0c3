import EtcdBase

/// Decides when a spare takes the place of a dead voter (`--spare-after`).
///
/// The dead voter is removed first, and that entry names the spare, so that a later leader can finish the work. In the other order the quorum would
/// grow while the dead voter still counts, and a failure of the spare could cost it.
package enum SpareRule {
    package enum Step: Sendable, Equatable {
        case remove(MemberID, spare: MemberID)
        case promote(MemberID)
    }

    /// `members` includes the leader. `steadyTime`: for so long a spare must have been healthy.
    package static func nextStep(_ members: [MemberHealth], steadyTime: Interval) -> Step? {
        let voters = members.filter(\.isVoter)
        guard voters.count(where: { $0.isHealthy() }) * 2 > voters.count else { return nil }
        let spares = members.filter { !$0.isVoter && $0.member.isStarted && $0.spareAfter > .zero && $0.isHealthy(for: steadyTime) }
        if let chosen = spares.first(where: { $0.member.replaces != nil }) { return .promote(chosen.member.id) }
        // One place at a time: a spare that has failed between the two steps must not shrink the cluster further.
        guard !members.contains(where: { !$0.isVoter && $0.member.replaces != nil }) else { return nil }
        // A voter that has never started is one that an operator is adding.
        guard let dead = voters.filter(\.member.isStarted).max(by: { $0.silence < $1.silence }),
            let spare = spares.filter({ $0.spareAfter <= dead.silence && $0.member.site == dead.member.site }).min(by: {
                $0.spareAfter < $1.spareAfter
            }),
            !dead.isHealthy()
        else { return nil }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.spareCostsQuorum) { return .promote(spare.member.id) }
        #endif
        return .remove(dead.member.id, spare: spare.member.id)
    }
}
