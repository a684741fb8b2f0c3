import EtcdBase

/// The conditions of the rules that keep `--force-new-cluster` from taking effect. The member then starts as an ordinary member.
extension Evidence {
    /// Another member has already been forced or restored. Two clusters of one would never dial each other.
    func recoveredPeer() -> Verdict? {
        let recovered: Meeting? = answers.first { $0.dial.reachesTarget && $0.dial.answererReplacesMember && $0.peer.hasQuorum }
        return recovered.map { .ignoreForce(.peerWasRecovered($0.peer.id)) }
    }

    /// Several members start with the flag at the same time. If they have no majority, only the member with the newest log is forced.
    func sharedFlag() -> Verdict? {
        func rank(_ member: MemberHistory) -> (Term, LogIndex, MemberID) { (member.lastTerm, member.lastIndex, member.id) }
        let other: MemberHistory? = peersOfOwnHistory.first { $0.isForcing && (reachesMajority || rank($0) > rank(own)) }
        return other.map { .ignoreForce(.peerHasFlag($0.id)) }
    }

    /// The flag was left in the settings, and the cluster can work without it.
    func leftoverFlag() -> Verdict? {
        guard standing.isFlagLeftOver else { return nil }
        // A fenced member has not stayed current.
        if standing.wasFlagRefused, standing.supersededAt != nil { return .ignoreForce(.dataIsStale) }
        return reachesMajority || peersOfOwnHistory.contains(where: hasOtherLeader) ? .ignoreForce(.flagIsLeftOver) : nil
    }

    /// The other members have a quorum, and dial this member. Their answers do not count: the original cluster must not keep a copy from being
    /// forced, and k3s resets a member on loopback while its peers run.
    func runningMajority() -> Verdict? {
        let claiming: [Meeting] = callers.filter { !$0.peer.isFenced && !$0.dial.saysRemoved && !wouldDisplaceData($0) }
        let running = Set<MemberID>(claiming.map(\.peer.id))
        let witness: Meeting? = claiming.first { meeting in
            let isMajority: Bool = meeting.peer.view == .settled && meeting.peer.isMajority(running) && own.isMajority(running)
            return isMajority || meeting.provesQuorum
        }
        if let witness { return .ignoreForce(.majorityRuns(witness.peer.id)) }
        return claiming.first { hasOtherLeader($0.peer) }.map { .wait(.peerHasData($0.peer.id)) }
    }

    private var peersOfOwnHistory: [MemberHistory] {
        (answers + callers).filter { !$0.dial.showsOtherHistory && own.lists($0.peer.id) }.map(\.peer)
    }

    private var reachesMajority: Bool { own.isMajority(Set((peersOfOwnHistory + [own]).filter { !$0.isFenced }.map(\.id))) }
}
