import EtcdBase

/// The time after a member has given up its leader, in which the remaining voters agree on one candidate instead of waiting for random timeouts.
///
/// It changes only who asks for pre-votes and who gets them, and so cannot affect Raft's safety. It ends after a little more than an election timeout:
/// the preferred candidate may be unable to reach a majority.
struct Succession: Sendable {
    struct Candidate: Sendable {
        var id: MemberID
        var last: LogPosition

        /// The longer log wins, then the lower id.
        func outranks(_ other: Candidate) -> Bool { last == other.last ? id < other.id : last.isUpToDate(with: other.last) }
    }

    let lost: MemberID
    var ticksLeft: Int
    /// The best candidate that this member knows of, which may be itself. No other gets its pre-vote.
    var preferred: Candidate?
}

/// Fast elections. A new term still needs pre-votes of a majority, and members that hear from the leader give none. So one member's view starts no term.
extension RaftNode {
    /// Reports that `lost`, the leader of the present term, has ended or is silent. This member then votes for others at once.
    ///
    /// Returns how many voters should ask for votes before this one, or nil if it should not. The caller waits in proportion, and calls `succeedLeader`.
    package mutating func giveUp(leader lost: MemberID, mayLead: Bool) -> Int? {
        guard succession == nil, role == .follower || role == .preCandidate, leader == lost || leader == .zero else { return nil }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.voteGivenUpWithLeader) { vote = .zero }
        #endif
        contact = LeaderContact()
        // Without pre-vote, a voter gives up its leader by campaigning. A learner would keep it for ever.
        if configuration.preVote || !isPromotable { leader = .zero }
        guard configuration.preVote else { return nil }
        electionElapsed = 0
        let isCandidate = mayLead && mayCampaign && !needsSnapshot
        // Upstream members ignore candidates for a whole election timeout.
        succession = Succession(lost: lost, ticksLeft: configuration.electionTicks + 3, preferred: isCandidate ? ownCandidacy : nil)
        return isCandidate ? membership.members.count { $0.isElectable && $0.id != lost && $0.id < id } : nil
    }

    /// Asks the voters that have not answered yet for their pre-votes, unless a better candidate has come forward.
    package mutating func succeedLeader() {
        guard succession?.preferred?.id == id else { return }
        switch role {
        case .follower: startElection(.preElection)
        case .preCandidate: requestVotes(.preElection)
        case .candidate, .leader: break
        }
    }

    private var ownCandidacy: Succession.Candidate { Succession.Candidate(id: id, last: log.last) }

    mutating func tickSuccession() {
        guard let ticksLeft = succession?.ticksLeft else { return }
        guard ticksLeft > 1 else { return succession = nil }
        succession?.ticksLeft -= 1
        if role == .preCandidate { succeedLeader() }
    }

    /// Whether a request for a pre-vote is answered. `isGranted`: by Raft's rules it would be granted.
    mutating func answersPreVote(of candidate: Succession.Candidate, isGranted: Bool) -> Bool {
        guard let current = succession else { return true }
        guard isGranted, current.preferred?.outranks(candidate) != true else {
            // The candidate has given up the leader too. It may have ignored an earlier request of this member.
            if ownCandidacy.outranks(candidate) { succeedLeader() }
            return !isGranted
        }
        succession?.preferred = candidate
        electionElapsed = 0
        if role == .preCandidate { role = .follower }
        return true
    }

    /// Begins again at once if all remaining voters have answered, and no other candidate can have won.
    mutating func repeatSplitElection() {
        guard let lost = succession?.lost, role == .candidate, !membership.isJoint else { return }
        let voters = membership.members.filter(\.isVoter)
        guard voters.allSatisfy({ $0.ballot != .missing || $0.id == lost }), voters.count(where: { $0.ballot == .rejected }) * 2 <= voters.count
        else { return }
        let own = ownCandidacy
        succession?.preferred = own
        startElection(.preElection)
    }
}
