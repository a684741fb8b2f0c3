import Auth
import EtcdBase
import EtcdWire
import MVCC

/// Writes that cannot be judged yet, in their order.
struct HeldQuotaWrites {
    var writes: [(request: WaitingRequest, account: QuotaAccount, deadline: Instant)] = []
    var bytes = 0
    /// Something has happened that one of them may wait for.
    var mayContinue = false
    /// When to look at them even if nothing happens.
    var nextLook = Instant.distantFuture
    /// Of the write that is being admitted again.
    var deadlineOfRetry: Instant?

    var isEmpty: Bool { writes.isEmpty }
}

/// Quotas on prefixes. The member that a client asks decides before it proposes, so an entry has the same effect on all members, Go's too.
///
///     far from every limit ─────────────────────────────────────────────────────────────▶ proposed
///     near one ─▶ read barrier ─▶ held while a count or proposals in flight could matter ─▶ proposed or refused
///
/// The barrier lets the decision see all writes and deletions that were acknowledged before, by any member. A write is never refused for what
/// other proposals merely might add.
extension Replica {
    mutating func proposeWithinQuotas(_ put: Etcdserverpb.PutRequest.View, _ request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        defer { quotas.forgetDemands() }
        var newRules = 0
        let fault = ruleFault(put, in: message, &newRules)
        quotas.demand(put, in: message, runs: true, state.store)
        try judge(request, batch, put: put, ruleFault: fault)
    }

    /// Whether the transaction in `state.plan` has a put that a quota limits, or that sets one.
    func concernsQuotas(txn message: RawSpan) -> Bool {
        for index in state.plan.operations.indices {
            guard case .put(let put) = state.plan.operations[index] else { continue }
            let key = message.subscripted(put.key)
            if quotas.concerns(key), QuotaRule.isRuleKey(key) || quotas.table.innermost(key) != nil { return true }
        }
        return false
    }

    /// For the transaction in `state.plan`.
    mutating func proposeWithinQuotas(txn request: Request, _ batch: RequestBatch) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        defer { quotas.forgetDemands() }
        // Nothing has bounded the cost of comparisons that the user may not make. Behind the barrier the permissions are up to date.
        if state.auth.isEnabled {
            let access = state.access(try user(of: request, batch))
            do throws(CallError) { try state.checkTxn(access, in: message) } catch {
                if try waitsForBarrier(request, batch) { return }
                throw error
            }
        }
        var (fault, newRules) = (CallError?.none, 0)
        for case .put(let put) in state.plan.operations where fault == nil { fault = ruleFault(put, in: message, &newRules) }
        quotas.demand(&state.plan, in: message, state.store)
        try judge(request, batch, put: nil, ruleFault: fault)
    }

    /// Why a put below `QuotaRule.keyPrefix` is refused. Nil for every other put.
    private func ruleFault(_ put: Etcdserverpb.PutRequest.View, in message: RawSpan, _ newRules: inout Int) -> CallError? {
        let key = message.subscripted(put.key)
        guard QuotaRule.isRuleKey(key), !put.ignoreValue else { return nil }
        do throws(QuotaRule.Fault) { _ = try QuotaRule(key: key, value: message.subscripted(put.value)) } catch {
            return .invalid("etcdserver: \(QuotaRule.explain(error, key: key))")
        }
        guard state.store.valueLength(of: key) == nil else { return nil }
        newRules += 1
        guard state.store.countKeys(withPrefix: QuotaRule.keyPrefix) + newRules > QuotaRule.countMax else { return nil }
        return .invalid("etcdserver: there may be at most \(QuotaRule.countMax) prefix quotas; delete one first")
    }

    /// Proposes, holds or refuses the request whose demands were just made. `put`: nil for the transaction in `state.plan`.
    private mutating func judge(
        _ request: Request, _ batch: RequestBatch, put: Etcdserverpb.PutRequest.View?, ruleFault: CallError?
    ) throws(CallError) {
        var (isNear, refusing, awaited) = (ruleFault != nil, QuotaAccount?.none, QuotaAccount?.none)
        for account in quotas.demanded {
            if account.isNearLimit { isNear = true }
            if account.demand.growthMax.bytes > 0, account.awaitsCount(now: now) {
                awaited = account
            } else if account.refusesDemand {
                refusing = refusing ?? account
            } else if account.hasWaiters || account.dependsOnReserved {
                awaited = account
            }
        }
        if isNear, try waitsForBarrier(request, batch) { return }
        let message = batch.block.span.subscripted(request.range)
        if ruleFault != nil || refusing != nil {
            // Who may not make the write learns nothing about the quota.
            let access = state.access(try user(of: request, batch))
            if let put { try state.checkPut(access, put, in: message) }
            if let ruleFault { throw ruleFault }
            if let refusing { throw refusal(by: refusing, access) }
        }
        if let awaited { return try hold(request, batch, for: awaited) }
        let id = proposals.nextID
        try propose(message, field: put == nil ? RequestField.txn : RequestField.put, request, batch)
        quotas.reserve(for: id)
    }

    /// False if the request has passed the barrier. A large transaction that has waited for its turn may have done so before.
    private mutating func waitsForBarrier(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        guard !batch.hasWaited, !batch.isItsTurn else { return false }
        try checkMayRead(request.method)
        postpone(request, batch)
        return true
    }

    private mutating func refusal(by account: QuotaAccount, _ access: AuthStore.KeyAccess) -> CallError {
        quotas.noteRefusal(by: account, now: now)
        let mayRead: Bool
        do throws(AuthError) { mayRead = try state.auth.readableKeys(access)?.contains(prefix: account.prefix) ?? true } catch { mayRead = false }
        return .quotaExceeded(mayRead ? account.refusal : account.briefRefusal)
    }

    // MARK: Held writes

    private mutating func hold(_ request: Request, _ batch: RequestBatch, for account: QuotaAccount) throws(CallError) {
        try checkMayPropose()
        guard quotas.held.bytes < EarlyRequests.bytesMax else { throw .grpc(.requestTooManyRequests) }
        var waiting = WaitingRequest(request, of: batch).alone()
        waiting.isPostponed = batch.hasWaited || batch.isItsTurn
        if account.dependsOnReserved { account.hasWaiters = true }
        keep(waiting, for: account, until: quotas.held.deadlineOfRetry ?? now + configuration.requestTimeout)
    }

    private mutating func keep(_ request: WaitingRequest, for account: QuotaAccount, until deadline: Instant) {
        quotas.held.writes.append((request, account, deadline))
        quotas.held.bytes += request.block.count + EarlyRequests.overheadBytes
        let look = account.awaitsCount(now: now) ? min(deadline, account.countAwaitedUntil) : deadline
        quotas.held.nextLook = min(look, quotas.held.nextLook)
    }

    /// Part of every turn. The ticks bring one often enough for the deadlines of held writes.
    mutating func tendQuotas(into effects: inout Effects) {
        if !quotas.warnings.isEmpty {
            effects.warnings += quotas.warnings
            quotas.warnings = []
        }
        if !quotas.reservations.isEmpty { quotas.release(answeredIn: proposals) }
        if quotas.hasWork { quotas.continueCounts(in: state.store, now: now) }
        if quotas.held.mayContinue || quotas.held.nextLook <= now { admitHeldWrites(into: &effects) }
    }

    private mutating func admitHeldWrites(into effects: inout Effects) {
        let writes = quotas.held.writes
        quotas.held = HeldQuotaWrites()
        for account in quotas.table.accounts where account.reserved.keys == 0 { account.hasWaiters = false }
        for (request, account, deadline) in writes {
            let responses = effects.responses[Int(request.loop)]
            if deadline <= now {
                responses.fail(request.request.ticket, request.request.method, .timeout)
            } else if account.hasWaiters {
                keep(request, for: account, until: deadline)
            } else {
                quotas.held.deadlineOfRetry = deadline
                admit(request.batch(deliveredBytes: responses.deliveredBytes, queuedBytes: responses.queuedBytes), into: &effects)
            }
        }
        quotas.held.deadlineOfRetry = nil
    }
}
