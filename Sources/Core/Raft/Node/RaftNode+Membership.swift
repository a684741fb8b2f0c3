import EtcdBase

/// The effects of applied entries: Raft §6, thesis §4.
extension RaftNode {
    /// Puts a committed membership change into effect. Must be called when its entry is applied, in log order. Returns the new
    /// configuration. An error (the change contradicts the configuration) is the same on every member, and changes nothing.
    package mutating func applyConfigurationChange(_ change: ConfigurationChange) throws(RaftError) -> ConfState {
        // The takeover was planned for other members.
        if isTakingOver { becomeFollower(term: term, leader: .zero) }
        try membership.apply(change, lastIndex: log.lastIndex)
        (heldByAll, membership.uncounted) = (.zero, .zero)
        switch role {
        case .leader: leaderConfigurationChanged()
        case .follower, .preCandidate, .candidate: break
        }
        return membership.confState
    }

    private mutating func leaderConfigurationChanged() {
        noteOwnProgress()
        // The new majorities may be smaller.
        advanceCommit()
        confirmReads()
        askAllForReads()
        guard let position = membership.position(of: id), membership[position].isElectable else {
            // Thesis §4.2.2: a leader that is not in the configuration steps down after it has sent the commit index to the
            // others.
            sendAppends()
            becomeFollower(term: term, leader: .zero)
            return
        }
        if transferee != .zero, membership.position(of: transferee).map({ membership[$0].isElectable }) != true { transferee = .zero }
    }

    /// Reports that the entries up to `index`, which an output handed out, are applied.
    package mutating func applied(through index: LogIndex) {
        let wasFull = isBacklogFull
        log.applied(through: index)
        if wasFull { advanceCommit() }
        guard role == .leader, membership.autoLeave, membership.isJoint, log.applied >= pendingChange else { return }
        // Raft §6: the leader itself proposes the second half of a joint change.
        append(kind: .configurationChangeV2, data: Bytes())
        pendingChange = log.lastIndex
    }

    /// Removes the entries up to `index` from memory; a follower that still needs them receives a snapshot. Requires them to be
    /// applied.
    package mutating func compact(through index: LogIndex) { log.compact(through: index) }

    /// Removes applied entries from memory that every member has, as far as at least `bytes` of the log remain.
    package mutating func compactShared(keeping bytes: Int) {
        log.compact(through: log.lastIndex(atOrBefore: Swift.min(heldByAll, log.applied), followedBy: bytes))
    }

    /// The same for entries that another member may still need.
    package mutating func compactApplied(keeping bytes: Int) { log.compact(through: log.lastIndex(atOrBefore: log.applied, followedBy: bytes)) }
}
