import EtcdBase

/// Elections: Raft §5.2 and §5.4.1, pre-vote (thesis §9.6), leadership transfer (thesis §3.10).
extension RaftNode {
    enum Campaign {
        case preElection
        case election
        /// The leader requested it: there is no pre-vote, and members vote although they still hear from that leader.
        case transfer
        /// `RaftNode+Takeover.swift`
        case takeover
    }

    /// The context of a vote request that a leadership transfer causes; etcd's spelling.
    static let transferContext = Bytes("CampaignTransfer")

    /// True for a voter that is not waiting for a snapshot to be installed.
    var isPromotable: Bool {
        guard let position = membership.position(of: id) else { return false }
        return membership[position].isElectable && log.snapshotInstalling == nil
    }

    /// Starts an election now, without waiting for the timeout. Does nothing on a leader or on a member that can't lead.
    package mutating func campaign() {
        startElection(configuration.preVote ? .preElection : .election)
    }

    /// Votes are counted in the applied configuration, so every committed change must be applied first (thesis §4).
    var mayCampaign: Bool {
        guard role != .leader, isPromotable, !mayNotLead, !isTakingOver else { return false }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.campaignBeforeChangeApplied) { return !holdsTakeover }
        #endif
        guard log.hasConfigurationChange(after: log.applied, through: log.lastIndex) else { return true }
        return !log.hasConfigurationChange(after: log.applied, through: log.committed) && !holdsTakeover
    }

    /// A leader appends a change only when the one before is committed, so all changes in a log but the last are committed. A torn write can keep
    /// the entries and lose the commit index that says so. Votes would then be counted two changes behind, where quorums need not overlap.
    private mutating func commitEarlierChanges() {
        // The entry of a takeover waits for no earlier one.
        guard role != .leader, !isTakingOver, !holdsTakeover else { return }
        guard let last = log.lastUncommittedChange(before: log.lastIndex.next), let earlier = log.lastUncommittedChange(before: last) else { return }
        _ = log.commit(to: earlier)
    }

    mutating func startElection(_ campaign: Campaign) {
        commitEarlierChanges()
        guard mayCampaign else { return }
        campaignedByTransfer = campaign == .transfer
        switch campaign {
        case .preElection: becomePreCandidate()
        case .election, .transfer, .takeover: becomeCandidate()
        }
        reviewNewcomer()
        membership.recordBallot(of: id, granted: true)
        switch membership.electionVerdict {
        case .won: electionWon()
        case .pending, .lost: requestVotes(campaign)
        }
    }

    /// Asks the voters that have not answered.
    mutating func requestVotes(_ campaign: Campaign) {
        let isPre = campaign == .preElection
        let last = log.last
        let context: Bytes = campaign == .transfer ? RaftNode.transferContext : campaign == .takeover ? RaftNode.takeoverContext : Bytes()
        for position in membership.members.indices where membership[position].isElectable && membership[position].ballot == .missing {
            send(
                Message(
                    isPre ? .preVote : .vote, to: membership[position].id, term: isPre ? term.next : term, logTerm: last.term,
                    index: last.index, context: context))
        }
    }

    private mutating func electionWon() {
        switch role {
        case .preCandidate: startElection(.election)
        case .candidate: becomeLeader()
        case .follower, .leader: preconditionFailure("no election was under way")
        }
    }

    mutating func handleBallot(_ message: borrowing Message) {
        let isPre = message.kind == .preVoteResponse
        precondition(role == (isPre ? .preCandidate : .candidate))
        learnCommit(message)
        // A grant left over from an earlier pre-vote is for an earlier term.
        guard !isPre || message.reject || message.term == term.next else { return }
        membership.recordBallot(of: message.from, granted: !message.reject)
        switch membership.electionVerdict {
        case .won: electionWon()
        // Stays in the term with a new random timeout, because another candidate may still win the term.
        case .lost: becomeFollower(term: term, leader: .zero)
        case .pending: repeatSplitElection()
        }
    }

    /// Raft §5.2, §5.4.1. Learners vote too: a promoted learner may not know yet that it was promoted.
    mutating func handleVoteRequest(_ message: borrowing Message) {
        let isPre = message.kind == .preVote
        precondition(isPre ? message.term >= term : message.term == term)
        let isFree = vote == message.from || (vote == .zero && leader == .zero) || (isPre && message.term > term)
        let candidate = LogPosition(index: message.index, term: message.logTerm)
        let granted = isFree && log.isUpToDate(candidate: candidate) && candidate.isUpToDate(with: retained?.last ?? .zero)
        if isPre, !answersPreVote(of: Succession.Candidate(id: message.from, last: candidate), isGranted: granted) { return }
        if granted && !isPre {
            electionElapsed = 0
            vote = message.from
        }
        // A grant carries the requested term. A refusal carries this member's own term, from which a candidate learns of a later
        // one.
        send(
            Message(
                isPre ? .preVoteResponse : .voteResponse, to: message.from, term: granted ? message.term : term,
                logTerm: log.term(at: log.committed) ?? .zero, index: log.committed, commit: log.committed, reject: !granted))
    }

    /// An entry that the voter knows to be committed is committed here too if both logs have it (Log Matching). Without this rule
    /// a membership change can block the cluster: the leader removes itself and then refuses its vote to candidates with shorter
    /// logs, while the members that have the change but don't know that it is committed need that vote. etcd's members neither
    /// send nor use this information.
    private mutating func learnCommit(_ message: borrowing Message) {
        guard message.commit == message.index, message.commit > log.committed else { return }
        guard log.term(at: message.commit) == message.logTerm else { return }
        _ = log.commit(to: message.commit)
    }

    // MARK: Leadership transfer

    /// Transfers leadership to `target` (thesis §3.10); a follower asks the leader to do so. Proposals are refused meanwhile. The
    /// attempt ends after an election timeout. A new leader shows that it succeeded.
    package mutating func transferLeadership(to target: MemberID) throws(RaftError) {
        guard let position = membership.position(of: target), membership[position].isElectable else {
            throw .invalidConfigurationChange("member \(target.hex) is not a voter and can't lead")
        }
        switch role {
        case .leader: beginTransfer(to: target)
        case .follower, .preCandidate, .candidate:
            guard leader != .zero else { throw .noLeader }
            send(Message(.transferLeader, from: target, to: leader, term: term))
        }
    }

    /// Ends a transfer to `target`, which cannot take over, so that proposals are accepted again.
    package mutating func cancelTransfer(to target: MemberID) { if transferee == target { transferee = .zero } }

    mutating func beginTransfer(to target: MemberID) {
        precondition(role == .leader)
        guard let position = membership.position(of: target), membership[position].isElectable else { return }
        guard target != id, target != transferee else { return }
        transferee = target
        electionElapsed = 0
        finishTransferIfReady(position)
        // The target must first have the whole log, so an append is sent even if nothing is new.
        membership[position].needsAppend = true
    }

    mutating func finishTransferIfReady(_ position: Int) {
        guard membership[position].id == transferee, membership[position].match == log.lastIndex else { return }
        send(Message(.timeoutNow, to: transferee, term: term))
    }
}
