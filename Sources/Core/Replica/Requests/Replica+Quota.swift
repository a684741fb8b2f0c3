import Auth
import EtcdBase
import EtcdWire
import Membership
import Safeguards
import StateMachine

/// What becomes of a write that exceeds the space quota (limits.tsv, "quota").
extension Replica {
    /// For a put that does not fit.
    mutating func refuseForSpace(_ put: Etcdserverpb.PutRequest.View, _ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message: RawSpan = batch.block.span.subscripted(request.range)
        let access: AuthStore.KeyAccess = state.auth.access(try user(of: request, batch))
        do throws(CallError) { try state.checkPut(access, put, in: message) } catch { throw .noSpace }
        try space.check(cost: Quota.cost(ofPut: put), of: message, hasPrefixQuota: quotas.concerns(message.subscripted(put.key)), state, now: now)
    }

    /// As `SpaceTracking.check`, for the transaction in `state.plan`. The one with which Kubernetes begins a compaction needs no room, and is proposed here.
    /// True: that was done.
    mutating func checkQuotaOrProposeClaim(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        guard let cost = state.costOfTxnIfShort() else { return false }
        let message = batch.block.span.subscripted(request.range)
        guard Quota.isCompactionClaim(state.plan, in: message), !state.alarms.isRaised(Alarms.corrupt) else {
            if !state.fits(cost), try !mayRunTxn(request, batch, message) { throw .noSpace }
            try space.check(cost: cost, of: message, hasPrefixQuota: quotas.concerns(state.plan, in: message), state, now: now)
            return false
        }
        // Who may not make the write must not use up the claims of who may.
        if state.auth.isEnabled {
            let access = state.auth.access(try user(of: request, batch))
            try state.checkTxn(access, in: message)
        }
        try checkMayPropose()
        guard space.beginClaim(under: state.alarms, now: now) else { throw .noSpace }
        // The end of the alarms, the write and their return enter the log as one batch, so that no other write comes between them.
        proposeAlarms()
        defer {
            space.endClaim(under: state.alarms, held: state.heldAlarms, now: now)
            proposeAlarms()
        }
        try proposeWrite(message, field: RequestField.txn, request, batch)
        return true
    }
}
