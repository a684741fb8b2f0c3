import EtcdBase

/// What the leader knows about a member. Used for status, metrics and the decision whether a learner may be promoted.
package struct RaftMemberStatus: Sendable, Equatable {
    package enum Replication: UInt8, Sendable {
        case probe
        case replicate
        case snapshot
    }

    package var id: MemberID
    package var isLearner: Bool
    /// The last entry known to be durable on that member. Zero except on the leader.
    package var match: LogIndex
    /// The last one that the member itself has acknowledged: anybody can have sent the other acknowledgements in its name.
    package var confirmedMatch: LogIndex
    package var next: LogIndex
    package var replication: Replication
    /// A message arrived from this member since the last quorum check.
    package var isRecentlyActive: Bool
    package var inflightMessages: Int
    /// Ticks since its last answer, or since this member became leader.
    package var silentTicks: Int
    package var report: MemberReport

    init(_ progress: Progress) {
        id = progress.id
        isLearner = progress.isLearner
        match = progress.match
        confirmedMatch = progress.confirmedMatch
        next = progress.next
        replication =
            switch progress.state {
            case .probe: .probe
            case .replicate: .replicate
            case .snapshot: .snapshot
            }
        isRecentlyActive = progress.isRecentlyActive
        inflightMessages = progress.inflight.count
        silentTicks = progress.silentTicks
        report = progress.report
    }
}

extension RaftNode {
    package func memberStatus(of member: MemberID) -> RaftMemberStatus? {
        guard let position = membership.position(of: member) else { return nil }
        return RaftMemberStatus(membership[position])
    }

    /// Ascending by id.
    package var memberStatuses: [RaftMemberStatus] { membership.members.map { RaftMemberStatus($0) } }

    /// True if this member is a learner in the configuration as applied.
    package var isLearner: Bool {
        guard let position = membership.position(of: id) else { return false }
        return membership[position].isLearner
    }

    /// Whether anything can come of the news that a write is durable, or that another member has entries. If not, such news may wait until
    /// something else happens.
    package var isNewsAwaited: Bool {
        guard retained == nil, log.snapshotInstalling == nil, log.committed <= log.durable else { return true }
        switch role {
        case .follower: return false
        case .preCandidate, .candidate: return true
        case .leader:
            guard log.committed == log.lastIndex, transferee == .zero else { return true }
            return membership.members.contains {
                // A standby that is out of reach must not cost a turn for each answer of the voters.
                guard $0.id != id, !$0.isLearner || !deferredLearners.contains($0.id) else { return false }
                return $0.state != .replicate || $0.inflight.isFull || $0.next <= log.lastIndex
            }
        }
    }

    /// Leader: a membership change may be in the log and not applied.
    package var hasPendingChange: Bool { pendingChange > log.applied }

    /// The last entry on this member's disk, also if its store is lost.
    package var lastKept: LogPosition { retained?.last ?? log.last }

    /// Whether the log has a change of the members that is not applied.
    package var holdsConfigurationChange: Bool {
        var index: LogIndex = Swift.max(log.applied, log.base.index).next
        while index <= log.lastIndex {
            if log.entry(at: index).kind != .normal { return true }
            index = index.next
        }
        return false
    }

    /// What the log takes in memory.
    package var logBytes: Int { log.bytes }
    package var applied: LogIndex { log.applied }
    /// The last entry that is durable on this member.
    package var durable: LogIndex { log.durable }
    /// Whether a write with a sync has not been reported as durable yet.
    package var awaitsSync: Bool { log.lastSyncedWrite > log.durableWrite }
    /// The last write reported as durable.
    package var durableWrite: WriteNumber { log.durableWrite }
}
