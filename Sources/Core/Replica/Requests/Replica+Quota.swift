import Auth
import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// What becomes of a write that exceeds the space quota (limits.tsv, "quota").
extension Replica {
    /// 0 or less: no quota.
    package mutating func setQuota(_ bytes: Int64) {
        configuration.quotaBytes = bytes
        state.configuration.quotaBytes = bytes
    }

    /// To be called before a proposal. Refuses a write that exceeds the quota, and raises the alarm for this member unless the write may wait for room.
    mutating func checkQuota(cost: Int64) throws(CallError) {
        guard cost > 0, !state.fits(cost) else { return }
        if !mayWaitForRoom { raiseAlarm(Alarms.noSpace) }
        throw .noSpace
    }

    /// More than the largest write takes, so that the alarm does not come and go with each one.
    var roomToDisarm: Int64 {
        let quota = configuration.quotaBytes
        return quota <= 0 ? 0 : min(quota / 2, max(quota / 20, 2 * Int64(configuration.maxRequestBytes)))
    }

    /// As `checkQuota`, for the transaction in `state.plan`. The one with which Kubernetes begins a compaction needs no room, and is proposed here.
    /// True: that was done.
    mutating func checkQuotaOrProposeClaim(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        let cost = Quota.cost(of: state.plan)
        guard cost > 0, !state.alarms.isEmpty || !state.fits(cost) else { return false }
        let message = batch.block.span.subscripted(request.range)
        guard Quota.isCompactionClaim(state.plan, in: message), !state.alarms.isRaised(Alarms.corrupt) else {
            try checkQuota(cost: cost)
            return false
        }
        // Who may not make the write must not use up the claims of who may.
        if state.auth.isEnabled {
            let access = state.access(try user(of: request, batch))
            try state.checkTxn(access, in: message)
        }
        try checkMayPropose()
        guard space.claims.take(now: now) else { throw .noSpace }
        try withoutSpaceAlarms { replica throws(CallError) in
            try replica.propose(batch.block.span.subscripted(request.range), field: RequestField.txn, request, batch)
        }
        return true
    }
}
