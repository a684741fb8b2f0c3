import Auth
import EtcdBase
import EtcdWire
import StateMachine

/// Carries out the verdicts of `PrefixQuotas`.
extension Replica {
    /// For the transaction in `state.plan`.
    mutating func proposeWithinQuotas(txn request: Request, _ batch: RequestBatch) throws(CallError) {
        // Nothing has bounded the cost of comparisons that the user may not make. Behind the barrier the permissions are up to date.
        if state.auth.isEnabled {
            let access = state.auth.access(try user(of: request, batch))
            do throws(CallError) { try state.checkTxn(access, in: batch.block.span.subscripted(request.range)) } catch {
                if try waitsForBarrier(request, batch) { return }
                throw error
            }
        }
        try proposeWithinQuotas(nil, request, batch)
    }

    /// Proposes, holds or refuses the request. `put`: nil for the transaction in `state.plan`.
    mutating func proposeWithinQuotas(_ put: Etcdserverpb.PutRequest.View?, _ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let verdict: PrefixQuotas.Verdict
        if let put {
            verdict = quotas.judge(put, in: message, state.store, now: now)
        } else {
            verdict = quotas.judge(&state.plan, in: message, state.store, now: now)
        }
        defer { quotas.endJudgement() }
        if verdict.needsBarrier, try waitsForBarrier(request, batch) { return }
        if verdict.ruleFault != nil || verdict.refusing != nil {
            // Who may not make the write learns nothing about the quota.
            let access = state.auth.access(try user(of: request, batch))
            if let put { try state.checkPut(access, put, in: message) }
            if let fault = verdict.ruleFault { throw fault }
            if let account = verdict.refusing { throw quotas.refuse(by: account, access, state.auth, now: now) }
        }
        if let account = verdict.awaited {
            try checkMayPropose()
            try wait(for: .prefixQuota, request, batch, account: account)
            let since: Instant = batch.waits.last == .prefixQuota ? batch.waits.since : now
            return quotas.noteHeld(for: account, until: since + configuration.requestTimeout, now: now)
        }
        let id = proposals.nextID
        try proposeWrite(message, field: put == nil ? RequestField.txn : RequestField.put, request, batch)
        quotas.reserve(for: id)
    }

    /// False if the request has passed the barrier.
    private mutating func waitsForBarrier(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        guard !batch.waits.contains(.barrier) else { return false }
        try checkMayRead(request.method)
        postpone(request, batch)
        return true
    }

    /// Part of every turn.
    mutating func tendQuotas(into effects: inout Effects) {
        guard !isInstalling else { return failOverdue(.prefixQuota, with: .timeout, into: &effects) }
        guard quotas.takeTurn(state.store, proposals, now: now, warnings: &effects.warnings) else { return }
        failOverdue(.prefixQuota, with: .timeout, into: &effects)
        for _ in 0..<waitingRoom.count(.prefixQuota) {
            guard let (write, account) = waitingRoom.takeFirst(.prefixQuota) else { break }
            // An earlier write waits for this account again, so this one would too.
            if let account, account.hasWaiters {
                waitingRoom.add((write, account))
                quotas.noteKept(for: account, until: write.waits.since + configuration.requestTimeout, now: now)
            } else {
                admitAgain(write, into: &effects)
            }
        }
    }
}
