import EtcdBase

/// The input of `HistoryRule`: the deciding member, and what its peers have said. `Disputes` collects it.
package struct Evidence {
    /// The latest dial between this member and one peer.
    struct Meeting {
        let encounter: Encounter
        let dial: Dial
        /// The peer has kept a leader for longer than a leader survives without a quorum.
        let provesQuorum: Bool

        var peer: MemberHistory { encounter.peer }
    }

    var standing: Standing
    /// The recent dials by peers that are not fenced.
    let callers: [Meeting]
    /// The recent answers by peers that are not fenced.
    let answers: [Meeting]
    /// The last answer at the address of each member, however old. An accepted connection stays open, so its answer is not repeated.
    let lastAnswers: [Encounter]
    /// The peers whose Raft log contradicts this member's log.
    let contradictions: [Encounter]
    /// A peer in service has accepted this newcomer.
    let isJoiningServingPeers: Bool
    /// The recent answers by members of a cluster that has replaced this one.
    var successors: [Meeting] = []

    var own: MemberHistory { standing.history }

    /// The peers that say that this member was removed or has lost its data. The old site of a takeover is not among them.
    package var rejections: [Encounter] {
        let rejecting: [Meeting] = answers.filter { meeting in
            let dial: Dial = meeting.dial
            let isOldSite: Bool = dial.isAcrossTakeover && !meeting.encounter.showsTakeover(to: own)
            return dial.reachesTarget && dial.rejectsCallerAsMember && !dial.showsOtherHistory && !isOldSite
        }
        return rejecting.map(\.encounter) + contradictions
    }

    /// The members that began with other data than this member.
    var otherOrigins: [MemberID: Origin] {
        var origins: [MemberID: Origin] = [:]
        for answer in lastAnswers where answer.peer.id == answer.target && own.lists(answer.target) && answer.dial(own).hasOtherOrigin {
            origins[answer.target] = answer.peer.origin
        }
        return origins
    }

    /// The number of peers with which this member disagrees.
    package var opponentCount: Int {
        let others: [MemberID] = (answers + callers).filter(\.dial.callerClaimsAddress).map(\.peer.id)
        return Set(others + rejections.map(\.peer.id)).union(otherOrigins.keys).count
    }

    /// The peers that serve another history while this member is in service. A recovery enters service only with its first write, but it already
    /// serves reads beside the peers that the operator has overruled.
    package var splitBrain: [Encounter] {
        let serving: [Meeting] = (answers + callers).filter { $0.dial.showsOtherHistory && $0.provesQuorum && $0.peer.isInService }
        let servesReads: Bool = own.isProvisional && own.leader != nil
        return serving.filter { own.isInService || (servesReads && isOverruled($0)) }.map(\.encounter)
    }

    /// Whether a starting member has heard enough to know if it has missed a recovery.
    package var hasAskedPeers: Bool {
        let answered: [MemberID] = lastAnswers.filter { !$0.dial(own).showsOtherHistory || $0.peer.view != .unknown }.map(\.target)
        let silent: Set<MemberID> = own.voters.union(own.learners).subtracting(own.unstarted).subtracting(answered + [own.id])
        return silent.isEmpty || isJoiningServingPeers
    }

    /// This member's descent, completed with what the peers that have accepted it know.
    package var descent: Descent {
        lastAnswers.filter { $0.answer == .accepted }.reduce(own.descent) { $0.merged(with: $1.peer.descent) }
    }
}
