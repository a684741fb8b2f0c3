import EtcdBase

/// Proposals whose fate becomes certain (ARCHITECTURE §5.4).
///
/// A *fence* is an entry without data. Every term begins with one, and any member can ask for another. A *fenced proposal* names a log index, and is
/// appended only by the leader of its term, and only if no fence follows that index. So a member that applies a later fence, and has not applied
/// the proposal, knows that it will never be committed.
///
/// A leader says in its heartbeats that it keeps this rule. Upstream members do not, and get ordinary proposals.
extension RaftNode {
    /// Whether the leader of the present term keeps the rule.
    package var leaderKeepsFences: Bool { role == .leader || lastFencedTerm == term }

    /// There is a leader, and it has had the time to say that it keeps the rule.
    package var leaderLacksFences: Bool { leader != .zero && !leaderKeepsFences && !awaitsHeartbeat }

    /// It is not known yet whether the leader keeps the rule. The wait is bounded: no confirmed heartbeat reaches a member that cannot dial its leader.
    package var awaitsHeartbeat: Bool { role != .leader && heartbeatTicksLeft > 0 }

    /// At least two heartbeats are due within so many ticks.
    static let heartbeatTicksMax: Int = 3

    /// `member` has connected. It may have started anew, and then awaits a heartbeat.
    package mutating func reportConnected(_ member: MemberID) {
        guard role == .leader, member != id, let position = membership.position(of: member) else { return }
        sendHeartbeat(position, context: Bytes())
    }

    /// As `propose(batch:)`, with no fence between `index` and the entries. Requires `leaderKeepsFences`.
    package mutating func propose(batch: [Bytes], after index: LogIndex) throws(RaftError) -> Proposed {
        precondition(leaderKeepsFences)
        guard role == .leader else { return try forward(batch.map { Entry(term: .zero, index: .zero, data: $0) }, after: index) }
        guard lastFence <= index else { throw .fenceNotApplied(at: lastFence) }
        return try propose(batch: batch)
    }

    /// Sees to it that a fence follows `index`. The request may be lost.
    package mutating func proposeFence(after index: LogIndex) {
        guard leaderKeepsFences else { return }
        if role != .leader {
            _ = try? forward([Entry(term: .zero, index: .zero, data: Bytes())], after: index)
        } else if lastFence <= index {
            _ = try? propose(Bytes())
        }
    }

    /// Whether this member may append a fenced proposal.
    func isWithinFence(after index: LogIndex, in term: Term) -> Bool {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.fenceIgnored) { return role == .leader }
        #endif
        return role == .leader && term == self.term && lastFence <= index
    }
}
