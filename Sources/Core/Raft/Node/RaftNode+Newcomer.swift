import EtcdBase

/// A single voter stays its own quorum until the second voter, the *newcomer*, has started (ARCHITECTURE §5.4). So an addition with a wrong address
/// stops nothing, and can be corrected or taken back.
///
/// This is safe because any two quorums still overlap. The newcomer needs both votes, so each quorum contains the first voter, as each did before the
/// addition. Only a further change of the voters would allow a quorum without it. So the first voter does not decide alone while its log has such a change
/// that is not applied, and accepts none while it decides alone. None is committed without being in its log.
extension RaftNode {
    /// `member` was added to a single voter and has not started, as of the applied entries. Zero: there is none.
    package mutating func setNewcomer(_ member: MemberID) {
        newcomer = member
        guard role != .follower, membership.uncounted != member else { return }
        reviewNewcomer()
        guard role == .leader else { return }
        advanceCommit()
        confirmReads()
        askAllForReads()
    }

    /// Requires a role in which no other member changes the log.
    mutating func reviewNewcomer() {
        precondition(role != .follower)
        membership.uncounted = mayDecideAlone ? newcomer : .zero
    }

    private var mayDecideAlone: Bool {
        guard newcomer != .zero, newcomer != id, !membership.isJoint, Set(confState.voters) == [id, newcomer] else { return false }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.aloneDespiteChange) { return true }
        #endif
        var index: LogIndex = Swift.max(log.applied, log.base.index).next
        while index <= log.lastIndex {
            let entry: Entry = log.entry(at: index)
            if entry.kind != .normal, (try? ConfigurationChange(decoding: entry.data, kind: entry.kind))?.keepsInEveryQuorum(id) != true {
                return false
            }
            index = index.next
        }
        return true
    }
}

extension ConfigurationChange {
    /// Whether `voter`, which is in every quorum, still is after this change.
    func keepsInEveryQuorum(_ voter: MemberID) -> Bool {
        guard changes.count == 1, !isJoint else { return false }
        switch changes[0].kind {
        case .addVoter: return false
        case .addLearner, .removeMember: return changes[0].member != voter
        case .updateMember: return true
        }
    }
}
