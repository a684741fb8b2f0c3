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
        if !mayWaitForRoom {
            space.refusedBytes = max(cost, space.refusedBytes ?? 0)
            raiseAlarm(Alarms.noSpace)
        }
        throw .noSpace
    }

    /// For a put that does not fit.
    mutating func refuseForSpace(_ put: Etcdserverpb.PutRequest.View, _ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message: RawSpan = batch.block.span.subscripted(request.range)
        let access: AuthStore.KeyAccess = state.access(try user(of: request, batch))
        do throws(CallError) { try state.checkPut(access, put, in: message) } catch { throw .noSpace }
        try checkQuota(cost: Quota.cost(ofPut: put), of: message, hasPrefixQuota: quotas.concerns(message.subscripted(put.key)))
    }

    /// The alarm stops all clients. So a write raises none if it could not have been made anyway: it is not permitted, is too large, or may exceed the
    /// quota of its prefix while others still have room.
    private mutating func checkQuota(cost: Int64, of message: RawSpan, hasPrefixQuota: Bool) throws(CallError) {
        guard !state.fits(cost) else { return }
        guard message.byteCount <= configuration.maxRequestBytes, !hasPrefixQuota || !state.fits(configuration.quotaBytes / 20) else {
            throw .noSpace
        }
        try checkQuota(cost: cost)
    }

    /// More than the refused writes take, so that the alarm does not come and go with each one. If none is known, they may have had the largest size.
    var roomToDisarm: Int64 {
        let quota = configuration.quotaBytes
        guard quota > 0 else { return 0 }
        let most: Int64 = min(quota / 2, max(quota / 20, 2 * Int64(configuration.maxRequestBytes)))
        return space.refusedBytes.map { min(most, quota / 20 + $0) } ?? most
    }

    /// As `checkQuota`, for the transaction in `state.plan`. The one with which Kubernetes begins a compaction needs no room, and is proposed here.
    /// True: that was done.
    mutating func checkQuotaOrProposeClaim(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        let cost = Quota.cost(of: state.plan)
        guard cost > 0, !state.alarms.isEmpty || !state.fits(cost) else { return false }
        let message = batch.block.span.subscripted(request.range)
        guard Quota.isCompactionClaim(state.plan, in: message), !state.alarms.isRaised(Alarms.corrupt) else {
            if !state.fits(cost), try !mayRunTxn(request, batch, message) { throw .noSpace }
            try checkQuota(cost: cost, of: message, hasPrefixQuota: quotas.concerns(state.plan, in: message))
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
