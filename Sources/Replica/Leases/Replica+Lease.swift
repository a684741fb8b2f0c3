import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// What the leader proposes about leases by itself.
extension Replica {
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
        let isRound = leadership.nextLeaseExpiry <= now
        guard isRound || leadership.lastOfBatch.map({ !proposals.isWaiting($0) }) ?? false else { return }
        precondition(state.lessor.isPrimary || state.appliedTerm < raft.term, "a leader that has applied an entry of its term keeps the leases")
        if isRound {
            leadership.nextLeaseExpiry = now + Lessor.expiryRound
            proposeCheckpoints(state.lessor.dueCheckpoints(now: now))
        }
        let expired = state.lessor.expired(now: now)
        defer { leadership.lastOfBatch = expired.count < Lessor.expiriesPerRound ? nil : proposals.nextID &- 1 }
        for id in expired {
            counted.leaseExpirations += 1
            var request = Etcdserverpb.LeaseRevokeRequest()
            request.id = id.rawValue
            proposeInternally(request, field: RequestField.leaseRevoke, .leaseRevoke, asLeader: true, asRoot: true)
        }
    }
}
