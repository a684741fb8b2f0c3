import EtcdBase
import EtcdWire
import Storage

/// What a transaction may read.
///
/// A few bytes of a request can name all keys, and a transaction can do so thousands of times: its answer would have gigabytes. As an
/// entry of the log it would do so again at every start of every member. Therefore:
/// - A transaction that only reads is not proposed, also if it is nested (`TxnPlan.isReadOnly`).
/// - The member that a client asks refuses a transaction that would exceed the limits in the present state, as far as it can tell without
///   reading for long. Nothing was changed then.
/// - The data may grow until the entry is applied, and a Go member or an older release may have proposed it. Then the transaction has
///   its whole effect, because members that decided differently would have different data. Only the answer is given up. No member
///   builds an answer that no client waits for (`AnswerBudget`).
/// - Whatever a client waits for beyond a few megabytes is read after the transaction, piece by piece (`AnswerOutline`).
extension Store {
    /// Bytes of rows in a transaction's answer. As many operations as are allowed, each with the largest value that is allowed, need
    /// 192 MiB by default.
    package static let txnAnswerBytesMax = 256 << 20
    /// Keys that a transaction may look at, beside as many as there are: it may always look at all keys once.
    package static let txnKeysMax = 10_000_000

    /// What a transaction may read at present.
    package var txnBudget: AnswerBudget { AnswerBudget(bytes: Self.txnAnswerBytesMax, keys: Self.txnKeysMax + keyCount) }

    /// How many keys the transaction compares, deletes or names. That cannot be done piece by piece.
    package func keysAtOnce(_ plan: borrowing TxnPlan, in message: RawSpan) -> Int {
        var keys = plan.operations.count
        for compare in plan.compares where !compare.rangeEnd.isEmpty {
            keys += keyCount(BorrowedKeyRange(message.subscripted(compare.key), message.subscripted(compare.rangeEnd)))
        }
        for case .deleteRange(let request) in plan.operations where !request.rangeEnd.isEmpty {
            keys += keyCount(BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd)))
        }
        return keys
    }

    /// Whether the transaction's answer would fit into `budget` at present, whichever branches it takes. Reads rows only if values of
    /// `valueBytesMax` could exceed the budget, and no more than `rowsMax`: what is unknown then is presumed to fit. `rowsMax` is reduced by
    /// what was read.
    package func affords(
        _ plan: borrowing TxnPlan, in message: RawSpan, _ budget: AnswerBudget, valueBytesMax: Int, rowsMax: inout Int
    ) -> Bool {
        let estimate = TxnEstimate(valueBytesMax: valueBytesMax, databaseBytes: Int(clamping: backend.sizeBytes))
        return !rest(of: budget, after: plan, level: 0, in: message, estimate, &rowsMax).isExceeded
            || !rest(of: budget, after: plan, level: 0, in: message, nil, &rowsMax).isExceeded
    }

    /// What the more expensive branch leaves of the budget. Without an estimate the rows are read.
    private func rest(
        of budget: AnswerBudget, after plan: borrowing TxnPlan, level: Int, in message: RawSpan, _ estimate: TxnEstimate?, _ rowsMax: inout Int
    ) -> AnswerBudget {
        var budget = budget
        for index in plan.levels[level].compares {
            let compare = plan.compares[index]
            budget.spend(keys: keyCount(BorrowedKeyRange(message.subscripted(compare.key), message.subscripted(compare.rangeEnd))))
        }
        let success = rest(of: budget, after: plan, branch: plan.levels[level].success, in: message, estimate, &rowsMax)
        return success.poorer(rest(of: budget, after: plan, branch: plan.levels[level].failure, in: message, estimate, &rowsMax))
    }

    private func rest(
        of budget: AnswerBudget, after plan: borrowing TxnPlan, branch: Range<Int>, in message: RawSpan, _ estimate: TxnEstimate?,
        _ rowsMax: inout Int
    ) -> AnswerBudget {
        var budget = budget
        for index in branch where !budget.isExceeded {
            switch plan.operations[index] {
            case .range(let request):
                let range = BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))
                let limit = request.limit > 0 ? Int(request.limit) : .max
                let readsAll = !request.isInKeyOrder || request.revision != 0
                if !request.countOnly || readsAll { budget.spend(keys: min(keyCount(range), readsAll ? .max : limit)) }
                // Which rows a filter or an order selects is not known before.
                if request.countOnly || request.keysOnly || request.hasFilters || !request.isInKeyOrder && limit < .max { continue }
                spend(&budget, on: range, at: request.revision, limit: limit, estimate, &rowsMax)
            case .put(let request) where request.prevKv:
                spend(&budget, on: BorrowedKeyRange(message.subscripted(request.key), RawSpan()), limit: 1, estimate, &rowsMax)
            case .deleteRange(let request) where request.prevKv:
                let range = BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))
                spend(&budget, on: range, limit: .max, estimate, &rowsMax)
            case .txn(let nested): budget = rest(of: budget, after: plan, level: nested, in: message, estimate, &rowsMax)
            case .none, .put, .deleteRange: continue
            }
        }
        return budget
    }

    private func spend(
        _ budget: inout AnswerBudget, on range: BorrowedKeyRange, at revision: Int64 = 0, limit: Int, _ estimate: TxnEstimate?,
        _ rowsMax: inout Int
    ) {
        if let estimate { return budget.spend(bytes: estimate.bytes(rows: min(keyCount(range), limit))) }
        let revision = revision > 0 ? revision : currentRevision
        var rows = 0
        var walk = index.walk(range)
        while rows < limit, rowsMax > 0, !budget.isExceeded, let ref = walk.next() {
            rowsMax -= 1
            guard let found = ref.revision(at: revision), let length = backend.rowLength(at: found) else { continue }
            budget.spend(bytes: length)
            rows += 1
        }
    }

    private func keyCount(_ range: BorrowedKeyRange) -> Int { range.isSingle ? 1 : index.liveCount(range) }
}

/// An upper bound for the size of rows that are not read.
private struct TxnEstimate {
    var valueBytesMax: Int
    var databaseBytes: Int

    func bytes(rows: Int) -> Int {
        let (bytes, overflows) = rows.multipliedReportingOverflow(by: valueBytesMax)
        return overflows ? databaseBytes : min(bytes, databaseBytes)
    }
}
