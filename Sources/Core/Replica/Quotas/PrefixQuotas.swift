import Auth
import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// Quotas on prefixes: decides whether a write is proposed, held or refused. Owned by the replica's thread.
///
/// The member that a client asks decides before it proposes, so an entry has the same effect on all members, Go's too.
///
///     far from every limit ─────────────────────────────────────────────────────────────▶ proposed
///     near one ─▶ read barrier ─▶ held while a count or proposals in flight could matter ─▶ proposed or refused
///
/// The barrier lets the decision see all writes and deletions that were acknowledged before, by any member. A write is never refused for what
/// other proposals merely might add.
struct PrefixQuotas {
    /// Of `ruleFault`, `refusing` and `awaited`, the first that is set decides. With none, the write fits.
    struct Verdict {
        /// It counts only if the write has passed a read barrier.
        var needsBarrier: Bool
        var ruleFault: CallError?
        var refusing: QuotaAccount?
        var awaited: QuotaAccount?
    }

    /// About the writes that cannot be judged yet. They are in the `WaitingRoom`.
    private struct Held {
        var hasWrites: Bool = false
        /// Something has happened that one of them may wait for.
        var mayContinue = false
        /// When to look at them even if nothing happens.
        var nextLook = Instant.distantFuture
    }

    private var ledger: QuotaLedger
    private var demands = QuotaDemands()
    private var held = Held()

    init(requestTimeout: Interval) {
        ledger = QuotaLedger(countPatience: Interval(nanoseconds: requestTimeout.nanoseconds / 2))
    }

    var reports: [QuotaReport] { ledger.reports }

    func nextDeadline(now: Instant) -> Instant { ledger.isCounting || held.mayContinue ? now : held.nextLook }

    // MARK: Following the store

    /// After a start, and after a snapshot has replaced the store.
    mutating func rebuild(from store: borrowing Store, now: Instant) {
        ledger.rebuild(from: store, now: now)
        wakeHeldWrites()
    }

    /// As `QuotaLedger.note`.
    mutating func note(_ changes: borrowing ChangeSet, from first: Int, in store: borrowing Store, now: Instant) {
        if ledger.note(changes, from: first, in: store, now: now) { wakeHeldWrites() }
    }

    /// Ends the reservations of proposals that are applied or given up.
    mutating func release(answeredIn proposals: borrowing ProposalQueue) {
        if demands.hasReservations, demands.release(answeredIn: proposals) { held.mayContinue = true }
    }

    private mutating func wakeHeldWrites() { if held.hasWrites { held.mayContinue = true } }

    // MARK: Judging

    /// Whether a put of this key has to be judged.
    @inline(__always)
    func concerns(_ key: RawSpan) -> Bool { !ledger.table.isEmpty || QuotaRule.isRuleKey(key) }

    /// Whether the transaction has a put that a quota limits, or that sets one.
    func concerns(_ plan: borrowing TxnPlan, in message: RawSpan) -> Bool {
        for index in plan.operations.indices {
            guard case .put(let put) = plan.operations[index] else { continue }
            let key = message.subscripted(put.key)
            if concerns(key), QuotaRule.isRuleKey(key) || ledger.table.innermost(key) != nil { return true }
        }
        return false
    }

    /// The request's demands stay until `endJudgement`.
    mutating func judge(_ put: Etcdserverpb.PutRequest.View, in message: RawSpan, _ store: borrowing Store, now: Instant) -> Verdict {
        precondition(demands.demanded.isEmpty, "one request is judged at a time")
        var newRules = 0
        let fault = ruleFault(put, in: message, store, &newRules)
        demands.demand(put, in: message, runs: true, ledger.table, store)
        return verdict(ruleFault: fault, now: now)
    }

    /// The same for a transaction.
    mutating func judge(_ plan: inout TxnPlan, in message: RawSpan, _ store: borrowing Store, now: Instant) -> Verdict {
        precondition(demands.demanded.isEmpty, "one request is judged at a time")
        var (fault, newRules) = (CallError?.none, 0)
        for case .put(let put) in plan.operations where fault == nil { fault = ruleFault(put, in: message, store, &newRules) }
        demands.demand(&plan, in: message, ledger.table, store)
        return verdict(ruleFault: fault, now: now)
    }

    /// Why a put below `QuotaRule.keyPrefix` is refused. Nil for every other put.
    private func ruleFault(_ put: Etcdserverpb.PutRequest.View, in message: RawSpan, _ store: borrowing Store, _ newRules: inout Int) -> CallError? {
        let key = message.subscripted(put.key)
        guard QuotaRule.isRuleKey(key), !put.ignoreValue else { return nil }
        do throws(QuotaRule.Fault) { _ = try QuotaRule(key: key, value: message.subscripted(put.value)) } catch {
            return .invalid("etcdserver: \(QuotaRule.explain(error, key: key))")
        }
        guard store.valueLength(of: key) == nil else { return nil }
        newRules += 1
        guard store.countKeys(withPrefix: QuotaRule.keyPrefix) + newRules > QuotaRule.countMax else { return nil }
        return .invalid("etcdserver: there may be at most \(QuotaRule.countMax) prefix quotas; delete one first")
    }

    private func verdict(ruleFault: CallError?, now: Instant) -> Verdict {
        var verdict = Verdict(needsBarrier: ruleFault != nil, ruleFault: ruleFault)
        for account in demands.demanded {
            if account.isNearLimit { verdict.needsBarrier = true }
            if account.demand.growthMax.bytes > 0, account.awaitsCount(now: now) {
                verdict.awaited = account
            } else if account.refusesDemand {
                verdict.refusing = verdict.refusing ?? account
            } else if account.hasWaiters || account.dependsOnReserved {
                verdict.awaited = account
            }
        }
        return verdict
    }

    /// Counts the refusal. Only a user who may read the whole prefix is told numbers.
    mutating func refuse(by account: QuotaAccount, _ access: AuthStore.KeyAccess, _ auth: AuthStore, now: Instant) -> CallError {
        precondition(account.refusesDemand)
        ledger.noteRefusal(by: account, now: now)
        let mayRead: Bool
        do throws(AuthError) { mayRead = try auth.readableKeys(access)?.contains(prefix: account.prefix) ?? true } catch { mayRead = false }
        return .quotaExceeded(mayRead ? account.refusal : account.briefRefusal)
    }

    /// The request that is being judged was proposed.
    mutating func reserve(for proposal: UInt64) { demands.reserve(for: proposal) }

    /// A write was proposed again, before its reservation has ended.
    mutating func reserve(for proposal: UInt64, asFor earlier: UInt64) { demands.reserve(for: proposal, asFor: earlier) }

    mutating func endJudgement() { demands.forget() }

    // MARK: Held writes

    /// The request that is being judged has to wait for this account, at most until `deadline`.
    mutating func noteHeld(for account: QuotaAccount, until deadline: Instant, now: Instant) {
        if account.dependsOnReserved { account.hasWaiters = true }
        noteKept(for: account, until: deadline, now: now)
    }

    /// A held write goes on waiting without being judged again.
    mutating func noteKept(for account: QuotaAccount, until deadline: Instant, now: Instant) {
        let look = account.awaitsCount(now: now) ? min(deadline, account.countAwaitedUntil) : deadline
        assert(look > now, "otherwise one turn would follow the other without end")
        (held.hasWrites, held.nextLook) = (true, min(look, held.nextLook))
    }

    /// Part of every turn. True: each held write has to be failed, kept or judged again.
    mutating func takeTurn(_ store: borrowing Store, _ proposals: borrowing ProposalQueue, now: Instant, warnings: inout [String]) -> Bool {
        assert(demands.demanded.isEmpty)
        ledger.moveWarnings(to: &warnings)
        release(answeredIn: proposals)
        if ledger.isCounting, ledger.continueCounts(in: store, now: now) { wakeHeldWrites() }
        guard held.mayContinue || held.nextLook <= now else { return false }
        held = Held()
        for account in ledger.table.accounts where account.reserved.keys == 0 { account.hasWaiters = false }
        return true
    }
}
