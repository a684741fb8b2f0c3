import EtcdBase
import EtcdWire

/// The questions that `HistoryRule` asks about a member.
extension MemberHistory {
    /// Its history can take writes.
    var hasQuorum: Bool { leader != nil || isOnlyVoter }
    /// The member has a quorum and has begun to serve clients.
    var isInService: Bool { leader != nil && !isNewcomer }

    func hasRemoved(_ member: MemberID) -> Bool { removed?.contains(member) == true }

    func hasNeverHeard(ofOneOf members: Set<MemberID>) -> Bool {
        guard let removed else { return false }
        return members.contains { !lists($0) && !removed.contains($0) }
    }

    func isMajority(_ members: Set<MemberID>) -> Bool { voters.intersection(members).count * 2 > voters.count }

    /// Whether this member's site has taken over from the other member's site, and the other member's history lacks that takeover.
    func hasTakenOver(from other: MemberHistory) -> Bool { lineage.takeoverRevision > other.lineage.takeoverRevision && shutOut.contains(other.id) }

    /// Whether its history is known to have come after the other's, provided that they differ.
    func isLater(than other: MemberHistory) -> Bool {
        guard isRecovery else { return false }
        guard other.isRecovery else { return true }
        if descent.ancestors.contains(where: { $0.origin == other.origin?.id && $0.number == other.descent.number }) { return true }
        return isLaterByClock(than: other)
    }

    /// Orders two recoveries by the clock if the other one's data directory stores no descent.
    private func isLaterByClock(than other: MemberHistory) -> Bool {
        other.descent.generation == 0 && origin?.rewoundAt ?? 0 > other.origin?.rewoundAt ?? 0
    }
}
