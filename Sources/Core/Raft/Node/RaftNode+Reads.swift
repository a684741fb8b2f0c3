import EtcdBase

/// Linearizable reads without a log entry: Raft §8, thesis §6.4.
extension RaftNode {
    /// Requests an index that is at least as late as everything committed anywhere before this call. The answer is a `ReadState`
    /// with `context`. It may never come (no leader), so the caller needs a deadline. Lost messages and leader changes are
    /// handled here by repeating the request.
    ///
    /// `context` must be new for every batch of reads: an answer to an earlier call with the same number may be too early.
    package mutating func readIndex(context: UInt64) throws(RaftError) {
        guard reads.pendingCount < configuration.readsPendingMax else { throw .tooManyReads(max: configuration.readsPendingMax) }
        reads.add(.local(context))
    }

    /// Starts a round, or forwards one request, for all reads that were added since the last output.
    mutating func sendReads() {
        guard !reads.waiting.isEmpty else { return }
        switch role {
        case .leader: beginReadRound()
        case .follower:
            guard leader != .zero else { return }
            requestReadIndex(context: reads.forward(from: id))
        // They wait until there is a leader.
        case .preCandidate, .candidate: break
        }
    }

    private mutating func requestReadIndex(context: Bytes) {
        readTicks = 0
        send(Message(.readIndex, to: leader, entries: [Entry(term: .zero, index: .zero, data: context)], detail: .senderTerm(term)))
    }

    /// Thesis §6.4, step 1: a leader doesn't know the latest commit index before an entry of its own term is committed (etcd #14258).
    private var knowsCommitIndex: Bool {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.readBeforeTermCommitted) { return true }
        #endif
        return log.term(at: log.committed) == term
    }

    /// A round goes only to the majority that answered the last one first. It goes to all members while an earlier round is open, and after each
    /// tick. So one that stops answering delays a read until the next read or tick, and only where reads are frequent.
    private mutating func beginReadRound() {
        precondition(role == .leader)
        guard knowsCommitIndex else { return }
        if membership.isAlone(id) {
            let index = log.committed
            var answers: [ReadBarriers.Request] = []
            reads.takeWaiting { request in
                switch request {
                case .local(let context): readStates.append(ReadState(context: context, index: index))
                case .remote: answers.append(request)
                }
            }
            for request in answers { answer(request, index) }
            return
        }
        let asksAll = reads.asksAll || !reads.rounds.isEmpty
        let round = reads.beginRound(index: log.committed)
        if let position = membership.position(of: id) { membership[position].readAcknowledged = round }
        reads.asksAll = false
        sendRound { asksAll ? $0.isElectable : $0.confirmsReads }
    }

    /// The majority that confirms reads may be gone, or be none any more.
    mutating func askAllForReads() {
        reads.asksAll = true
        sendRound { $0.isElectable && !$0.confirmsReads }
        for position in membership.members.indices { membership[position].confirmsReads = false }
    }

    private mutating func sendRound(to isAsked: (borrowing Progress) -> Bool) {
        guard let context = reads.roundContext(term: term) else { return }
        for position in membership.members.indices where membership[position].id != id && isAsked(membership[position]) {
            sendHeartbeat(position, context: context)
        }
    }

    /// Answers the rounds that a majority has confirmed.
    mutating func confirmReads() {
        precondition(role == .leader)
        guard !reads.rounds.isEmpty else { return }
        if let position = membership.position(of: id) { membership[position].readAcknowledged = reads.lastRound }
        let reached = membership.reached(.readAcknowledged)
        for round in reads.takeRounds(through: reached) {
            for request in round.requests { answer(request, round.index) }
        }
        guard reads.rounds.isEmpty else { return }
        for position in membership.members.indices {
            membership[position].confirmsReads = membership[position].isElectable && membership[position].readAcknowledged >= reached
        }
    }

    private mutating func answer(_ request: ReadBarriers.Request, _ index: LogIndex) {
        switch request {
        case .local(let context): readStates.append(ReadState(context: context, index: index))
        case .remote(let member, let context):
            send(
                Message(.readIndexResponse, to: member, term: term, index: index, entries: [Entry(term: .zero, index: .zero, data: context)]))
        }
    }

    mutating func handleReadRequest(_ message: borrowing Message) {
        guard message.entries.count == 1 else { return refuse(message, .contextMissing) }
        switch role {
        case .leader:
            let request = ReadBarriers.Request.remote(message.from, message.entries[0].data)
            if confirmsLeader(message), knowsCommitIndex { return answer(request, log.committed) }
            guard reads.pendingCount < configuration.readsPendingMax else { return }
            reads.add(request)
        case .follower: relay(message)
        case .preCandidate, .candidate: break
        }
    }

    /// The request was sent after its reads began, and shows that its sender was still in this term then. So is this leader now. If the two are a
    /// majority, no later leader was elected before the reads began, which is all that a round of heartbeats would show. No clock is involved.
    private func confirmsLeader(_ request: borrowing Message) -> Bool {
        guard isStepConfirmed, case .senderTerm(let senderTerm) = request.detail else { return false }
        return isLeadershipConfirmed(by: request.from, in: senderTerm)
    }

    /// Whether this member is the leader of `senderTerm`, and forms a majority with `sender`.
    package func isLeadershipConfirmed(by sender: MemberID, in senderTerm: Term) -> Bool {
        isLeader && senderTerm == term && sender != id && membership.areMajority(id, sender)
    }

    mutating func handleReadResponse(_ message: borrowing Message) {
        precondition(role == .follower)
        guard message.entries.count == 1 else { return refuse(message, .contextMissing) }
        contact.unansweredTicks = 0
        for request in reads.takeForwarded(context: message.entries[0].data, id: id) { answer(request, message.index) }
    }

    /// Asks the leader again, because a request or its answer may be lost. The earlier requests stay valid, because the link may only be slow.
    mutating func retryReads() {
        guard reads.hasForwarded else { return }
        readTicks += 1
        guard readTicks >= configuration.readRetryTicks, leader != .zero else { return }
        requestReadIndex(context: reads.probe(from: id))
    }
}
