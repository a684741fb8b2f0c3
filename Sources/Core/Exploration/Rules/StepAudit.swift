import EtcdBase
import Raft

/// Checks one step of one member against the premises of Raft's proof (Raft figure 2, thesis §4).
///
/// A broken premise loses a write only after further elections and crashes, which small bounds do not allow. So it is reported where it happens.
/// What depends on other members is left to the cluster, as a `Conclusion`.
final class StepAudit {
    private var before: NodeFacts
    private(set) var violation: String?
    private(set) var conclusions: [Conclusion] = []

    init(_ member: ModelMember) { before = NodeFacts(member) }

    private func require(_ isKept: Bool, _ breach: @autoclosure () -> String) {
        if !isKept, violation == nil { violation = "member \(before.id) \(breach())" }
    }

    // MARK: Changes of state

    /// Must be called after each input and each applied entry, so that a decision is judged by the configuration in which it was made.
    func observe(_ member: ModelMember) {
        let now = NodeFacts(member)
        let isSameTerm: Bool = now.state.term == before.state.term
        let hasLed: Bool = before.isLeader && isSameTerm
        checkPromises(now.state, since: before.state)
        checkLog(now, of: member)
        if !isSameTerm, now.state.vote == now.id { checkCampaign(now, of: member) }
        if now.isLeader, !hasLed { conclusions.append(.elected(now.state.term, by: now.quorum)) }
        if now.isLeader { noteMatches(now) }
        if now.isLeader, hasLed { checkLeader(now, of: member) }
        if now.state.commit > before.state.commit { noteCommit(now, isCounted: hasLed) }
        before = now
    }

    func observeStart(of member: ModelMember) {
        before = NodeFacts(member)
        checkPromises(before.state, since: before.savedState)
    }

    private func checkPromises(_ state: HardState, since earlier: HardState) {
        require(state.term >= earlier.term, "goes back to term \(state.term)")
        let hasVoted: Bool = state.term == earlier.term && earlier.vote != .zero
        if hasVoted { require(state.vote == earlier.vote, "takes back its vote of term \(state.term)") }
    }

    private func checkLog(_ now: NodeFacts, of member: ModelMember) {
        require(now.log.last.term <= now.state.term, "has an entry of a later term than its own")
        require(now.state.commit >= before.state.commit, "takes back a commit")
        // It may have acknowledged them.
        let isOnlyCut: Bool = now.log.last.index < before.log.last.index && before.log.holds(now.log.last)
        require(!isOnlyCut, "discards entries that no leader has replaced")
        require(now.savedLog.holds(member.store.applied), "applies an entry that is not on its disk")
        if member.hasStore { require(member.node.confState == member.store.confState, "counts other members than those in its store") }
    }

    /// Quorums overlap only between configurations that are at most one change apart.
    private func checkCampaign(_ now: NodeFacts, of member: ModelMember) {
        let changes: [Entry] = member.unappliedChanges
        require(member.hasStore, "campaigns before its snapshot is installed")
        require(now.quorum.includes(now.id), "campaigns, and is no voter")
        require(changes.allSatisfy { $0.index > now.state.commit }, "campaigns before it has applied a committed change of membership")
        guard member.node.takeoverIndex == nil else { return }
        require(!changes.contains { $0.change?.isTakeover == true }, "campaigns among the old voters with a takeover in its log")
        require(changes.count <= 1, "campaigns two changes of membership behind its log")
    }

    private func checkLeader(_ now: NodeFacts, of member: ModelMember) {
        require(now.log.holds(before.log.last), "leads, and replaces its own entries")
        if before.quorum.includes(now.id) { require(now.quorum.includes(now.id), "goes on leading, and is no voter") }
        let addsSecondChange: Bool = member.unappliedChanges.dropFirst().contains { $0.index > before.log.last.index }
        require(!addsSecondChange, "accepts a change of membership before it has applied the last one")
    }

    private func noteMatches(_ now: NodeFacts) {
        for match in now.matches where !before.matches.contains(where: { $0 == match }) {
            guard let entry = now.log.position(at: match.index) else { continue }
            conclusions.append(.saved(entry, by: match.member, in: now.state.term))
        }
    }

    private func noteCommit(_ now: NodeFacts, isCounted: Bool) {
        guard isCounted, let entry = now.log.position(at: now.state.commit) else { return conclusions.append(.learnedCommit(now.state.commit)) }
        // Raft §5.4.2
        require(entry.term == now.state.term, "commits entry \(entry.scriptText) of an earlier term by counting")
        conclusions.append(.committed(entry, by: now.quorum))
    }

    // MARK: Messages

    /// Must be called right after the node has handled the message.
    func observe(received message: Message, by member: ModelMember) {
        let state: HardState = member.node.hardState
        let hasVoted: Bool = state.vote == message.from && state != before.state
        if message.kind == .vote, hasVoted {
            let last: LogPosition = before.log.last
            // Raft §5.4.1
            require((message.logTerm, message.index) >= (last.term, last.index), "votes for a log that is behind its own")
        }
        // Raft §5.1. A candidate may be ignored, and a takeover ignores the old site.
        let mayIgnore: Bool = message.kind == .vote || member.node.takeoverIndex != nil
        if message.bindsToTerm, !mayIgnore { require(state.term >= message.term, "ignores the later term \(message.term)") }
    }

    /// A message leaves only when no crash can take back what it says.
    func observe(sent message: Message) {
        guard message.bindsToTerm else { return }
        require(before.savedTerm >= message.term, "speaks in term \(message.term) before that is on its disk")
        guard !message.reject else { return }
        if message.kind == .vote || message.kind == .voteResponse {
            let candidate: MemberID = message.kind == .vote ? message.from : message.to
            require(before.isBound(to: candidate, in: message.term), "sends a vote that is not on its disk")
        }
        if message.kind == .appendResponse, before.savedTerm == message.term {
            require(message.index <= before.savedLog.last.index, "acknowledges entry \(message.index), which is not on its disk")
        }
    }
}

extension Message {
    /// Whether it shows that its sender has entered `term`.
    fileprivate var bindsToTerm: Bool {
        switch kind {
        case .preVote, .preVoteResponse, .proposal, .readIndex: false
        case .append, .appendResponse, .vote, .voteResponse, .snapshot, .heartbeat, .heartbeatResponse, .transferLeader, .timeoutNow,
            .readIndexResponse:
            true
        }
    }
}
