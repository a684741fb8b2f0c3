import EtcdBase
import EtcdWire
import MVCC

/// What a request would add to each prefix, and what the proposals in flight may add. Quotas that only warn take no part in this.
struct QuotaDemands {
    /// The accounts that the request which is being judged has a demand on.
    private(set) var demanded: [QuotaAccount] = []
    /// In the order of the proposals.
    private var reservations = Queue<(proposal: UInt64, account: QuotaAccount, amount: QuotaAmount)>()

    /// Keys of a transaction's deletions that are looked at. What further ones free is not taken into account.
    private static let deletedKeysMax = 100_000

    /// Adds a put to the demands of the present request. `runs`: it is not in a branch that is left out.
    mutating func demand(_ put: Etcdserverpb.PutRequest.View, in message: RawSpan, runs: Bool, _ table: QuotaTable, _ store: borrowing Store) {
        let key = message.subscripted(put.key)
        // A put that keeps the value changes no size.
        guard !put.ignoreValue, !QuotaRule.isRuleKey(key), let innermost = table.innermost(key) else { return }
        let whole = QuotaAmount(keys: 1, bytes: Int64(put.key.count + put.value.count))
        let growth = store.valueLength(of: key).map { QuotaAmount(bytes: Int64(put.value.count - $0)) } ?? whole
        table.forEach(from: innermost) { account in
            guard !account.report.rule.onlyWarns else { return }
            if account.demand.whole.keys == 0 { demanded.append(account) }
            if runs { account.demand.growth += growth }
            account.demand.growthMax += QuotaAmount(keys: growth.keys, bytes: max(0, growth.bytes))
            account.demand.whole += whole
        }
    }

    /// Makes the demands of a transaction, by the branches that it would take now.
    mutating func demand(_ plan: inout TxnPlan, in message: RawSpan, _ table: QuotaTable, _ store: borrowing Store) {
        let runs = store.foresee(&plan, in: message)
        for index in plan.operations.indices {
            if case .put(let put) = plan.operations[index] { demand(put, in: message, runs: runs[index], table, store) }
        }
        var keysLeft = Self.deletedKeysMax
        for account in demanded {
            if !account.report.isExceeded { account.wasMisjudged = false }
            if account.wasMisjudged, !plan.compares.isEmpty {
                account.demand.growth = account.demand.growthMax
            } else if account.refusesDemand {
                subtractDeletions(of: plan, runs, in: message, from: account, store, &keysLeft)
            }
        }
    }

    /// Reads only until the demand fits.
    private func subtractDeletions(
        of plan: borrowing TxnPlan, _ runs: [Bool], in message: RawSpan, from account: QuotaAccount, _ store: borrowing Store, _ keysLeft: inout Int
    ) {
        // Deletions may overlap, and one that reaches to the end of the key space may cover a key that is put.
        var seen: Set<[UInt8]> = []
        for index in runs.indices where runs[index] {
            if case .put(let put) = plan.operations[index] { seen.insert(message.subscripted(put.key).array) }
        }
        for index in runs.indices where runs[index] {
            guard case .deleteRange(let delete) = plan.operations[index] else { continue }
            let first = message.subscripted(delete.key).array
            let start = !delete.rangeEnd.isEmpty && first.lexicographicallyPrecedes(account.prefix) ? account.prefix : first
            store.visitKeys(from: start.rawSpan, rangeEnd: message.subscripted(delete.rangeEnd)) { key, _, length in
                guard account.covers(key), account.refusesDemand, keysLeft > 0 else { return false }
                guard let length else { return true }
                keysLeft -= 1
                guard !QuotaRule.isRuleKey(key), seen.insert(key.array).inserted else { return true }
                account.demand.growth -= QuotaAmount(keys: 1, bytes: Int64(key.byteCount + length))
                return true
            }
        }
    }

    /// The present request was proposed.
    mutating func reserve(for proposal: UInt64) {
        for account in demanded {
            if account.needsFreedRoom {
                account.hasWaiters = true
                account.foreseen = account.report.used + account.reserved + account.demand.growth
            }
            account.reserved += account.demand.whole
            reservations.append((proposal, account, account.demand.whole))
        }
    }

    mutating func reserve(for proposal: UInt64, asFor earlier: UInt64) {
        for place in 0..<reservations.count {
            let (id, account, amount) = reservations[place]
            guard id <= earlier else { return }
            guard id == earlier else { continue }
            account.reserved += amount
            reservations.append((proposal, account, amount))
        }
    }

    mutating func forget() {
        for account in demanded { account.demand = QuotaAccount.Demand() }
        demanded.removeAll(keepingCapacity: true)
    }

    var hasReservations: Bool { !reservations.isEmpty }

    /// Ends the reservations of the oldest proposals, as far as they are applied or given up. Returns whether held writes have waited for that.
    mutating func release(answeredIn proposals: borrowing ProposalQueue) -> Bool {
        var isAwaited = false
        while let (proposal, account, amount) = reservations.first, !proposals.isWaiting(proposal) {
            _ = reservations.popFirst()
            account.reserved -= amount
            precondition(account.reserved.keys >= 0 && account.reserved.bytes >= 0, "no more is released than was reserved")
            guard account.hasWaiters, account.reserved.keys == 0 else { continue }
            account.compareWithForeseen()
            isAwaited = true
        }
        return isAwaited
    }
}
