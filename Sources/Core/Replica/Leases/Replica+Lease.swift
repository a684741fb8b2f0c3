import EtcdBase
import EtcdWire
import Lease
import Raft
import StateMachine

/// What the leader does about leases by itself.
extension Replica {
    /// This member has led, and its successor may still ask for the deadlines.
    package var owesLeaseDeadlines: Bool {
        state.lessor.hasFormerDeadlines && state.lessor.count > 0 && !leaseLeadership.hasToldDeadlines && !raft.leaderLacksFences
    }

    /// The deadlines of leases may still be brought forward. Until then this leader neither tells them nor hands them on.
    package var isInheritingLeases: Bool { raft.isLeader && (state.lessor.isPrimary ? leaseLeadership.isInheriting : raft.campaignedByTransfer) }

    /// Part of every turn.
    mutating func inheritLeases(into effects: inout Effects) {
        guard let (member, term) = leaseLeadership.inherit(&state.lessor, now: now) else { return }
        monitors.calls.ask(member, .peerLeaseDeadlines, Bytes("\(term)"), for: .leaseDeadlines(term), into: &effects)
    }

    mutating func proposeCheckpoints(_ records: [(id: LeaseID, remainingTTL: Int64)]) {
        guard !records.isEmpty else { return }
        let request = Etcdserverpb.LeaseCheckpointRequest.with { request in
            request.checkpoints = records.map { record in
                .with {
                    $0.id = record.id.rawValue
                    $0.remainingTTL = record.remainingTTL
                }
            }
        }
        proposeInternally(request, field: RequestField.leaseCheckpoint, .leaseKeepAlive, asLeader: true)
    }

    /// The leader proposes to revoke the leases that have expired, a batch in each round. While there are more, the next batch follows as soon as
    /// the last one is applied. So a hundred thousand that end together are gone within seconds, and others wait for one batch at most.
    mutating func expireLeases() {
        guard raft.isLeader else { return }
        let isRound = leaseLeadership.takeExpiryRound(now: now)
        guard isRound || leaseLeadership.lastOfBatch.map({ !proposals.isWaiting($0) }) ?? false else { return }
        precondition(state.lessor.isPrimary || state.appliedTerm < raft.term, "a leader that has applied an entry of its term keeps the leases")
        if isRound { proposeCheckpoints(state.lessor.dueCheckpoints(now: now)) }
        let expired = state.lessor.expired(now: now)
        defer { leaseLeadership.noteBatch(count: expired.count, last: proposals.nextID &- 1) }
        for id in expired {
            counted.leaseExpirations += 1
            var request = Etcdserverpb.LeaseRevokeRequest()
            request.id = id.rawValue
            proposeInternally(request, field: RequestField.leaseRevoke, .leaseRevoke, asLeader: true, asRoot: true)
        }
    }
}
