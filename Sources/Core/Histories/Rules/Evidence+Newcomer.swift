import EtcdBase

/// The conditions of the rules for a newcomer: a member that is starting, has lost its quorum, or is a recovery before its first write.
extension Evidence {
    /// The cluster was restored or forced while this member was down or had no quorum.
    func missedRecovery() -> Verdict? {
        let outlivesRecovery: Bool = answers.contains { $0.dial.answererSupersedesCaller && hasServed(alongside: $0.peer) }
        guard !isJoiningServingPeers, !outlivesRecovery else { return nil }
        let recoveries: [Meeting] = answers.filter { meeting in
            // Without a quorum, the answerer may be a disk image of some earlier cluster.
            let isCredible: Bool = meeting.peer.hasQuorum || meeting.dial.hasSameDirectory || own.isFenced
            return meeting.dial.answererSupersedesCaller && isCredible
        }
        if let recovery = recoveries.first(where: { $0.dial.reachesTarget && own.voters.contains($0.peer.id) }) { return superseded(by: recovery) }
        // The fence outlasts a restart of the recovered member.
        if let member = standing.supersededAt, !hasOriginalReturned(at: member) { return .stayFenced }
        // A learner, or another member at a reused address, stops this member only while it runs.
        return recoveries.first.map { .wait(.recoveryAnswers($0.dial.target)) }
    }

    /// This recovery has acknowledged no write, and the cluster that it would replace is still running.
    func firstWrite() -> Verdict? {
        guard own.isProvisional, own.view != .unknown else { return nil }
        let unrestored: Meeting? = answers.first { meeting in
            let servesData: Bool = meeting.peer.hasQuorum && !meeting.peer.isBlank
            return servesData && !meeting.dial.targetHasRun && (meeting.dial.hasOtherOrigin || meeting.dial.rejectsCallerAsMember)
        }
        let claiming: Meeting? = servingCallers.first { $0.dial.callerClaimsAddress && hasOtherLeader($0.peer) }
        return (unrestored ?? claiming).map { .wait(.clusterServes($0.peer.id)) }
    }

    /// Peers say that this member was removed or has lost its data. They may be left from an earlier cluster, so a quorum has to back them.
    func rejection() -> Verdict? {
        let rejections: [Encounter] = rejections
        let canHaveQuorum: Bool = own.isMajority(own.voters.subtracting(rejections.map(\.peer.id)))
        let believed: Encounter? = rejections.first { rejection in
            if rejection.peer.leader != nil, standing.isLeaderless { return true }
            return own.voters.contains(rejection.peer.id) && (standing.hasNothingToLose || !canHaveQuorum)
        }
        guard let believed else { return nil }
        // The peer may be the next one to be restored.
        return own.isProvisional ? .wait(.clusterServes(believed.peer.id)) : Verdict(obeying: believed)
    }

    /// The cluster was created again without this voter. A learner or a member with a site keeps running, because an operator may recover from it.
    func leftoverMember() -> Verdict? {
        guard own.voters.contains(own.id), !own.hasSites else { return nil }
        let replacements: [Meeting] = answers.filter { meeting in
            let dial: Dial = meeting.dial
            let beganEmpty: Bool = !dial.hasOtherOrigin && !dial.hasOldImage && !dial.answererIsOtherRecovery
            return dial.callerClaimsAddress && beganEmpty && meeting.peer.leader != nil && !wouldDisplaceData(meeting)
        }
        guard let first = replacements.first, !own.isMajority(own.voters.subtracting(replacements.map(\.dial.target))) else { return nil }
        return .exit(.leftOver(first.peer.id))
    }

    /// Members began with different data, and the members with this member's data are no majority.
    func differentRestores() -> Verdict? {
        let others: [MemberID: Origin] = otherOrigins
        guard !others.isEmpty else { return nil }
        // Empty members that are a majority would otherwise serve an empty cluster in place of the restored one.
        if own.origin?.isEmpty == true, !standing.hasHadLeader { return .exit(.notRestored(others)) }
        var allies: Set<MemberID> = own.voters.subtracting(others.keys)
        // Upstream members follow either side. They may follow a voter that has had other data from the beginning.
        let differedFromStart: Bool = lastAnswers.contains { others[$0.target] != nil && own.voters.contains($0.target) && $0.expected == nil }
        if differedFromStart { allies.formIntersection(lastAnswers.filter { $0.peer.program != .upstream }.map(\.peer.id) + [own.id]) }
        return own.isMajority(allies) ? nil : .wait(.restoredDifferently(others))
    }

    /// This single voter starts with data from before its cluster was grown or recovered. It has no voters to ask, so it relies on being dialled.
    func outdatedStart() -> Verdict? {
        guard own.isOnlyVoter else { return nil }
        let successor: Meeting? = callers.first { meeting in
            guard meeting.dial.showsOtherHistory, meeting.dial.reachesTarget, !standing.rivals.contains(meeting.peer.fingerprint) else {
                return false
            }
            // The members of a copy may still list the address of the original, which they have never accepted.
            let expectsMemberHere: Bool = meeting.dial.expected != nil || !meeting.dial.targetHasRun
            let isLaterRecovery: Bool = meeting.peer.isLater(than: own) && !meeting.peer.isNewcomer && expectsMemberHere
            return meeting.dial.answererIsOldImage || isLaterRecovery
        }
        return successor.map { .wait(.peerHasData($0.peer.id)) }
    }

    /// This member's side was not down during the peer's recovery. A restart or a lost quorum must not decide between the two.
    private func hasServed(alongside peer: MemberHistory) -> Bool {
        if standing.rivals.contains(peer.fingerprint) || wasForcedWithStaleData(peer) { return true }
        guard let began = peer.origin?.rewoundAt, began > 0 else { return false }
        let side: [MemberHistory] = [own] + lastAnswers.filter { $0.answer == .accepted }.map(\.peer)
        return side.contains { $0.lastWriteSeconds > began }
    }

    private func hasOriginalReturned(at member: MemberID) -> Bool {
        guard let last = lastAnswers.first(where: { $0.target == member }), last.answer == .accepted else { return false }
        return last.peer.program == .upstream ? last.expected == nil : last.peer.origin?.id == own.origin?.id
    }
}
