import EtcdBase

/// The handling of messages from other members. No message from a peer may cause a trap.
extension RaftNode {
    /// Handles a message. Violations of the protocol are reported in the output's `refusals`.
    ///
    /// `isConfirmed`: the message came by a connection that this member has opened to the sender's address. Otherwise anybody who reaches
    /// this member may have sent it under the sender's name. Then terms and indexes must be plausible, and no message can end this member.
    package mutating func step(_ message: borrowing Message, isConfirmed: Bool = true) {
        isStepConfirmed = isConfirmed
        guard isAddressed(message), !isTakingOver || membership.position(of: message.from) != nil else { return }
        switch message.kind {
        case .proposal, .readIndex: break
        case .append, .appendResponse, .vote, .voteResponse, .snapshot, .heartbeat, .heartbeatResponse, .transferLeader, .timeoutNow,
            .readIndexResponse, .preVote, .preVoteResponse:
            guard message.term != .zero else { return refuse(message, .termMissing) }
            guard agreeOnTerm(message) else { return }
        }
        dispatch(message)
    }

    private mutating func isAddressed(_ message: borrowing Message) -> Bool {
        guard message.to == id else {
            refuse(message, .wrongAddressee(message.to))
            return false
        }
        // A request to transfer leadership names the future leader as its sender, which may be this member. A proposal of this
        // member comes back if it was elected meanwhile.
        guard message.from != .zero, message.from != id || message.kind == .transferLeader || message.kind == .proposal else {
            refuse(message, .senderMissing)
            return false
        }
        guard isInRange(message), isStepConfirmed || isPlausible(message) else {
            refuse(message, .outOfRange)
            return false
        }
        guard message.logTerm <= message.term else {
            refuse(message, .logTermAfterTerm)
            return false
        }
        return true
    }

    /// Terms and indexes count up from 0 by one and never reach half their range. Refusing larger ones rules out arithmetic
    /// overflow.
    private func isInRange(_ message: borrowing Message) -> Bool {
        let max = UInt64.max / 2
        guard message.term.rawValue < max, message.logTerm.rawValue < max, message.subject.rawValue < max else { return false }
        guard let metadata = message.snapshot?.metadata else { return true }
        return metadata.index.rawValue < max && metadata.term <= message.term
    }

    /// How far another member can be ahead of this one, generously. Each term takes an election timeout, so that 2³² of them take 136 years at a
    /// second each, and 49 days at a millisecond. The log of a member that was away can lack 2⁴⁸ entries after 30 years with 300,000 writes a
    /// second. A member that is really further ahead is heard as soon as its stream is up.
    private static let (termLeadMax, indexLeadMax): (UInt64, UInt64) = (1 << 32, 1 << 48)

    private func isPlausible(_ message: borrowing Message) -> Bool {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.termOfStrangerBelieved) { return true }
        #endif
        let index = log.lastIndex.rawValue + Self.indexLeadMax
        guard message.term.rawValue <= term.rawValue + Self.termLeadMax, message.subject.rawValue <= index, message.commit.rawValue <= index else {
            return false
        }
        return message.snapshot.map { $0.metadata.index.rawValue <= index } ?? true
    }

    mutating func refuse(_ message: borrowing Message, _ reason: Refusal.Reason) {
        // The limit keeps a peer that repeats an invalid message from filling memory.
        guard refusals.count < 16 else { return }
        refusals.append(Refusal(kind: message.kind, from: message.from, reason: reason, isConfirmed: isStepConfirmed))
    }

    // MARK: Terms

    /// Raft §5.1: adopts a later term and ignores messages of an earlier one. Returns false if the message needs no further
    /// handling.
    private mutating func agreeOnTerm(_ message: borrowing Message) -> Bool {
        if message.term > term { return takeOverTerm(message) }
        if message.term < term {
            answerEarlierTerm(message)
            return false
        }
        return true
    }

    private mutating func takeOverTerm(_ message: borrowing Message) -> Bool {
        switch message.kind {
        case .vote, .preVote:
            // Thesis §6.4.1 (last part) and §4.2.3: a member that hears from a leader ignores candidates, unless the leader
            // requested the election, or a person a takeover.
            let inLease = configuration.checkQuorum && leader != .zero && electionElapsed < configuration.electionTicks
            if inLease, message.context != RaftNode.transferContext, message.context != RaftNode.takeoverContext { return false }
            if message.kind == .vote { becomeFollower(term: message.term, leader: .zero) }
        case .preVoteResponse:
            // A grant names the term of the coming election, in which no member is yet.
            if message.reject { becomeFollower(term: message.term, leader: .zero) }
        case .append, .heartbeat, .snapshot: becomeFollower(term: message.term, leader: message.from)
        case .appendResponse, .voteResponse, .heartbeatResponse, .transferLeader, .timeoutNow, .readIndexResponse:
            becomeFollower(term: message.term, leader: .zero)
        case .proposal, .readIndex: break
        }
        return true
    }

    private mutating func answerEarlierTerm(_ message: borrowing Message) {
        switch message.kind {
        case .append, .heartbeat, .snapshot:
            // With pre-vote or check-quorum, a member with a later term can neither win an election nor make others adopt its
            // term. This answer is how the leader learns of the later term (etcd-io/raft, "Step").
            guard configuration.checkQuorum || configuration.preVote else { return }
            send(Message(.appendResponse, to: message.from, term: term))
        case .preVote:
            send(Message(.preVoteResponse, to: message.from, term: term, reject: true))
        case .vote, .appendResponse, .voteResponse, .heartbeatResponse, .transferLeader, .timeoutNow, .readIndexResponse,
            .preVoteResponse, .proposal, .readIndex:
            break
        }
    }

    // MARK: Role and kind

    private mutating func dispatch(_ message: borrowing Message) {
        switch message.kind {
        case .append, .heartbeat, .snapshot: dispatchFromLeader(message)
        case .vote, .preVote: handleVoteRequest(message)
        case .voteResponse:
            switch role {
            case .candidate: handleBallot(message)
            case .follower, .preCandidate, .leader: break
            }
        case .preVoteResponse:
            switch role {
            case .preCandidate: handleBallot(message)
            case .follower, .candidate, .leader: break
            }
        case .appendResponse:
            switch role {
            case .leader: handleAppendResponse(message)
            case .follower, .preCandidate, .candidate: break
            }
        case .heartbeatResponse:
            switch role {
            case .leader: handleHeartbeatResponse(message)
            case .follower, .preCandidate, .candidate: break
            }
        case .proposal: handleProposal(message)
        case .readIndex: handleReadRequest(message)
        case .readIndexResponse:
            switch role {
            case .follower: handleReadResponse(message)
            case .preCandidate, .candidate, .leader: break
            }
        case .transferLeader:
            switch role {
            case .leader: beginTransfer(to: message.from)
            case .follower: relay(message)
            case .preCandidate, .candidate: break
            }
        case .timeoutNow:
            switch role {
            case .follower: startElection(.transfer)
            // An election is already in progress or won.
            case .preCandidate, .candidate, .leader: break
            }
        }
    }

    /// Handles a message that only the leader of the present term sends (Raft §5.2).
    private mutating func dispatchFromLeader(_ message: borrowing Message) {
        precondition(message.term == term)
        switch role {
        case .leader: return refuse(message, .secondLeader(known: id))
        case .preCandidate, .candidate: becomeFollower(term: term, leader: message.from)
        case .follower:
            guard leader == .zero || leader == message.from else { return refuse(message, .secondLeader(known: leader)) }
            electionElapsed = 0
        }
        noteLeader(message)
        leaderMessages &+= 1
        succession = nil
        switch message.kind {
        case .append: handleAppend(message)
        case .heartbeat: handleHeartbeat(message)
        case .snapshot: handleSnapshot(message)
        case .proposal, .appendResponse, .vote, .voteResponse, .heartbeatResponse, .transferLeader, .timeoutNow, .readIndex,
            .readIndexResponse, .preVote, .preVoteResponse:
            preconditionFailure("not a leader's message")
        }
    }

    /// Forwards a message that only the leader can handle. A proposal may also return to its sender if that member leads by now.
    /// It can't circulate forever, because every step leads to the leader of a later term.
    mutating func relay(_ message: borrowing Message) {
        guard leader != .zero, leader != id, leader != message.from || message.kind == .proposal else { return }
        var relayed = copy message
        relayed.to = leader
        send(relayed)
    }
}
