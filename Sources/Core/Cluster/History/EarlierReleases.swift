import EtcdBase
import EtcdWire

/// What the history rules need for members of releases up to f0bf9c66, which send no `HistoryReport` and store no descent.
///
/// Release 4ebe53ad needs nothing here. It never reports that it is a newcomer, so it is treated as in service whenever it has a leader.
extension MemberHistory {
    /// The state of a member of an earlier release.
    package mutating func take(_ state: Sitepb.MemberState) {
        take(state.listed.map(ClusterMember.init))
        leader = state.leader == 0 ? nil : MemberID(state.leader)
        shutOut = Self.ids(state.takeovers.last(where: \.confirmed)?.shutOut ?? [])
        isBlank = state.blank
        isFenced = state.fenced || state.shutOut
        let followsLeader: Bool = leader != nil && state.appliedTerm == state.term
        let hasAppliedAll: Bool = state.appliedIndex == state.lastIndex
        if view == .settled, !followsLeader, !hasAppliedAll { view = .changing }
        if state.lacksData { view = .unknown }
    }

    /// Orders two recoveries by the clock if the other one has recorded nothing else.
    func isLaterByClock(than other: MemberHistory) -> Bool {
        other.descent.generation == 0 && origin?.rewoundAt ?? 0 > other.origin?.rewoundAt ?? 0
    }
}

extension Dial {
    /// In those releases, a recovery yields to the old majority unless it has a quorum of new members. The two sides must not both stop.
    var answererYieldsByEarlierRules: Bool {
        answerer.program == .earlier && !answerer.isMajority(answerer.voters.filter { !caller.lists($0) })
    }
}
