import EtcdWire

/// The conditions of the rules that can stop a member in service. Apart from sites and members without data, upstream etcd stops it too.
extension Evidence {
    /// One of this member's voters was forced, has acknowledged a write, and has removed this member. An upstream member exits here.
    /// A restore in a voter's own data directory has the same effect.
    func forcedVoter() -> Verdict? {
        if let successor = successors.first(where: { own.voters.contains($0.dial.target) && !$0.peer.isProvisional }) {
            return superseded(by: successor)
        }
        let forced: [Meeting] = answers.filter {
            $0.dial.answererSupersedesCaller && !$0.peer.descent.forcedOnCopy && !wasForcedWithStaleData($0.peer)
        }
        if let newSite = forced.first(where: { $0.dial.hasSameDirectory && $0.peer.hasTakenOver(from: own) }) {
            return .takenOver(by: newSite.peer.id, sharedRevision: newSite.peer.descent.revision(sharedWith: own))
        }
        return forced.first { $0.dial.reachesKnownVoter && $0.dial.saysRemoved }.map(superseded)
    }

    /// A voter of this member's own history has removed it. A removal is committed before anybody reports it, so one witness is enough.
    func removal() -> Verdict? {
        let witness: Encounter? = rejections.first { rejection in
            let dial: Dial = rejection.dial(own)
            guard dial.saysRemoved else { return false }
            let peer: MemberHistory = rejection.peer
            // A process that is left from an earlier cluster has the same ID.
            let isCredible: Bool = dial.hasSameDirectory || peer.program == .upstream || (peer.hasQuorum && !peer.isBlank)
            return peer.id == own.leader || (dial.reachesKnownVoter && isCredible && !dial.isAcrossTakeover)
        }
        return witness.map(Verdict.init(obeying:))
    }

    /// Another site has taken over from this member, which was then forced or started empty. `TakeoverNews` handles a member with unchanged data.
    func oldSite() -> Verdict? {
        let claims: [Meeting] = servingCallers.filter { meeting in
            let wasForced: Bool = own.isOnlyVoter && own.isLater(than: meeting.peer) && meeting.dial.hasSameDirectory
            let beganEmpty: Bool = !own.isRecovery && !meeting.peer.isRecovery
            return meeting.peer.hasTakenOver(from: own) && (wasForced || beganEmpty)
        }
        return giveWay(to: claims)
    }

    /// This member is a cluster of one at an address that a cluster in service dials. An upstream member's log is overwritten here.
    func singleVoter() -> Verdict? {
        guard own.isOnlyVoter else { return nil }
        return giveWay(to: servingCallers.filter { hasOtherLeader($0.peer) && isMistake(shownBy: $0) })
    }

    private func giveWay(to claims: [Meeting]) -> Verdict? {
        if let proven = claims.first(where: \.provesQuorum) { return .yielded(to: proven.peer.id) }
        return claims.first.map { .wait(.peerHasData($0.peer.id)) }
    }

    /// This member has never stored anything, and a member with data has had a peer at its address. Clients must not see an empty store.
    func emptyMember() -> Verdict? {
        guard own.isBlank else { return nil }
        // Otherwise an empty majority would outvote the last member that has the data (etcd issue 12227).
        if standing.hasNothingToLose, let verdict = rejection() { return verdict }
        let dialling: [Meeting] = callers.filter { own.isOnlyVoter || own.voters.contains($0.peer.id) || $0.peer.hasSites }
        let recovered: [Meeting] = answers.filter { $0.peer.isProvisional && own.voters.contains($0.peer.id) && !$0.dial.hasSameDirectory }
        let holder: Meeting? = (dialling + recovered).first { $0.dial.callerClaimsAddress && !$0.peer.isBlank }
        return holder.map { .wait(.peerHasData($0.peer.id)) }
    }

    /// Whether this single voter is known to be the side that has gone wrong. A later recovery shows nothing, because it may be a copy of this member.
    private func isMistake(shownBy meeting: Meeting) -> Bool {
        let caller: MemberHistory = meeting.peer
        let dial: Dial = meeting.dial
        guard dial.callerClaimsAddress else { return false }
        if own.isBlank { return true }
        if own.isProvisional { return !caller.isLater(than: own) }
        // What remains is an empty start that has taken writes, or an old disk image. A cluster from upstream etcd may not know any directories.
        let callerKnowsThisMember: Bool = dial.reachesTarget && (dial.expected != nil || caller.origin == nil)
        return callerKnowsThisMember && own.isRecovery == caller.isRecovery && !dial.answererIsOtherRecovery
    }

    // MARK: Shared with the other rules

    /// The callers that serve another history.
    var servingCallers: [Meeting] { callers.filter { $0.dial.showsOtherHistory && $0.peer.isInService && !wouldDisplaceData($0) } }

    /// The peer is empty, and this member has data that the peer has never seen.
    func wouldDisplaceData(_ meeting: Meeting) -> Bool { meeting.peer.isBlank && !own.isBlank && !meeting.dial.hasSameDirectory }

    /// A flag that was once refused has taken effect on the peer, and this member has writes that the peer had missed by then.
    func wasForcedWithStaleData(_ peer: MemberHistory) -> Bool {
        peer.descent.forcedAfterRefusal && standing.revision > peer.descent.revision(sharedWith: own)
    }

    /// A follower may not have noticed yet that this member, its leader, has restarted.
    func hasOtherLeader(_ peer: MemberHistory) -> Bool { peer.leader != nil && peer.leader != own.id }

    func superseded(by meeting: Meeting) -> Verdict {
        .superseded(at: meeting.dial.target, sharedRevision: meeting.peer.descent.revision(sharedWith: own))
    }
}
