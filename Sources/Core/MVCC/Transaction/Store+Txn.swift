import EtcdBase
import EtcdWire
import Storage

extension Store {
    /// Applies a transaction and writes its TxnResponse. Transactions that only read need not come from the log.
    ///
    /// All comparisons, also those of nested transactions, come before the first operation. Then everything that could fail is checked,
    /// so that either the whole transaction is applied or nothing (etcd #18667).
    ///
    /// Returns false if it was applied but `budget` was too small for the answer. Then no answer is written.
    @discardableResult
    package mutating func txn(
        _ plan: inout TxnPlan, in message: RawSpan, stamp: ResponseStamp?, leaseExists: (LeaseID) -> Bool,
        budget: AnswerBudget = .message, changes: inout ChangeSet, into out: inout ByteBuffer
    ) throws(StoreError) -> Bool {
        try check(&plan, in: message, leaseExists: leaseExists)
        let willChange = willChange(plan, level: 0, in: message)
        var transaction = Transaction(after: currentRevision, budget)
        let start = out.count
        out.appendResponseHeader(stamp, revision: willChange ? transaction.main : currentRevision)
        do {
            try apply(plan, level: 0, in: message, &transaction, &changes, into: &out)
        } catch {
            out.truncate(to: start)
            #if PLANTED_BUGS
                if PlantedBug.isActive(.txnHalfApplied) { finish(transaction) }
            #endif
            throw error
        }
        precondition(transaction.hasChanges == willChange)
        finish(transaction)
        if !transaction.isAnswered { out.truncate(to: start) }
        return transaction.isAnswered
    }

    /// Writes the TxnResponse of a transaction that only reads, as of the revision at which its branches were chosen. False: as in `txn`.
    package mutating func answer(_ txn: LongCompares, stamp: ResponseStamp?, budget: AnswerBudget, into out: inout ByteBuffer) throws(StoreError)
        -> Bool
    {
        try checkRanges(txn.plan, level: 0)
        var transaction = Transaction(after: txn.revision, budget)
        var changes = ChangeSet()
        let message: Bytes = txn.message
        out.appendResponseHeader(stamp, revision: txn.revision)
        try apply(txn.plan, level: 0, in: message.span, &transaction, &changes, into: &out)
        finish(transaction)
        return transaction.isAnswered
    }

    // MARK: comparisons

    func chooseBranches(_ plan: inout TxnPlan, in message: RawSpan) {
        plan.succeeded.removeAll(keepingCapacity: true)
        plan.succeeded.append(contentsOf: repeatElement(false, count: plan.levels.count))
        evaluate(&plan, level: 0, in: message)
    }

    private func evaluate(_ plan: inout TxnPlan, level: Int, in message: RawSpan) {
        plan.succeeded[level] = plan.levels[level].compares.allSatisfy { holds(plan.compares[$0], in: message) }
        for index in plan.taken(level) {
            if case .txn(let nested) = plan.operations[index] { evaluate(&plan, level: nested, in: message) }
        }
    }

    private func holds(_ compare: TxnPlan.Compare, in message: RawSpan) -> Bool {
        let range = BorrowedKeyRange(message.subscripted(compare.key), message.subscripted(compare.rangeEnd))
        if range.isSingle {
            guard let ref = index.find(range.start), ref.isAlive else { return holdsForMissing(compare) }
            return holds(compare, ref, in: message)
        }
        var walk = index.walk(range)
        var isEmpty = true
        while let ref = walk.next() {
            guard ref.isAlive else { continue }
            isEmpty = false
            if !holds(compare, ref, in: message) { return false }
        }
        return isEmpty ? holdsForMissing(compare) : true
    }

    /// All numbers of a missing key are 0. A comparison of its value never holds.
    func holdsForMissing(_ compare: TxnPlan.Compare) -> Bool {
        let target = Etcdserverpb.Compare.CompareTarget(rawValue: compare.target)
        if target == .value { return false }
        return compare.accepts(compare.isKnownTarget ? compare.order(of: 0) : 0)
    }

    func holds(_ compare: TxnPlan.Compare, _ ref: KeyRef, in message: RawSpan) -> Bool {
        switch Etcdserverpb.Compare.CompareTarget(rawValue: compare.target) {
        case .version: return compare.accepts(compare.order(of: ref.version))
        case .create: return compare.accepts(compare.order(of: ref.create))
        case .mod: return compare.accepts(compare.order(of: ref.mod))
        case .lease where !ref.hasLease: return compare.accepts(compare.order(of: 0))
        case .lease, .value: return (try? compare.holds(at: ref.latest, of: backend, in: message)) ?? false
        default: return compare.accepts(0)
        }
    }

    // MARK: checks

    /// Chooses the branches, and throws what the transaction would fail with now.
    package func check(_ plan: inout TxnPlan, in message: RawSpan, leaseExists: (LeaseID) -> Bool) throws(StoreError) {
        chooseBranches(&plan, in: message)
        try checkPuts(plan, level: 0, in: message, leaseExists: leaseExists)
        #if PLANTED_BUGS
            if !PlantedBug.isActive(.txnHalfApplied) { try checkRanges(plan, level: 0) }
        #else
            try checkRanges(plan, level: 0)
        #endif
        var deletions: [Etcdserverpb.DeleteRangeRequest.View] = []
        try checkDeletions(plan, level: 0, in: message, &deletions)
    }

    private func checkPuts(
        _ plan: borrowing TxnPlan, level: Int, in message: RawSpan, leaseExists: (LeaseID) -> Bool
    ) throws(StoreError) {
        for index in plan.taken(level) {
            switch plan.operations[index] {
            case .put(let request):
                if request.ignoreValue || request.ignoreLease {
                    guard let ref = self.index.find(message.subscripted(request.key)), ref.isAlive else { throw .keyNotFound }
                }
                if request.lease != 0, !leaseExists(LeaseID(request.lease)) { throw .leaseNotFound }
            case .txn(let nested): try checkPuts(plan, level: nested, in: message, leaseExists: leaseExists)
            case .none, .range, .deleteRange: break
            }
        }
    }

    /// A put cannot keep the value or lease of a key that an earlier operation deletes. The validation does not notice that if the
    /// deletion extends to the end of the key space, and etcd panics.
    private func checkDeletions(
        _ plan: borrowing TxnPlan, level: Int, in message: RawSpan, _ deletions: inout [Etcdserverpb.DeleteRangeRequest.View]
    ) throws(StoreError) {
        for index in plan.taken(level) {
            switch plan.operations[index] {
            case .put(let request) where request.ignoreValue || request.ignoreLease:
                let key = message.subscripted(request.key)
                for deletion in deletions {
                    let range = BorrowedKeyRange(message.subscripted(deletion.key), message.subscripted(deletion.rangeEnd))
                    if range.contains(key) { throw .keyNotFound }
                }
            case .deleteRange(let request): deletions.append(request)
            case .txn(let nested): try checkDeletions(plan, level: nested, in: message, &deletions)
            case .none, .range, .put: break
            }
        }
    }

    /// Negative revisions count as compacted here, unlike in a range outside of a transaction (etcd: checkRange).
    private func checkRanges(_ plan: borrowing TxnPlan, level: Int) throws(StoreError) {
        for index in plan.taken(level) {
            switch plan.operations[index] {
            case .range(let request):
                if request.revision == 0 { continue }
                if request.revision > currentRevision { throw .futureRevision }
                if request.revision < compactRevision { throw .compacted }
            case .txn(let nested): try checkRanges(plan, level: nested)
            case .none, .put, .deleteRange: break
            }
        }
    }

    /// Whether the transaction will change anything: it has a put, or deletes a live key. The response's header needs the new revision,
    /// and it comes before the results of the operations.
    private func willChange(_ plan: borrowing TxnPlan, level: Int, in message: RawSpan) -> Bool {
        for index in plan.taken(level) {
            switch plan.operations[index] {
            case .put: return true
            case .deleteRange(let request):
                if self.index.liveCount(BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))) > 0 { return true }
            case .txn(let nested): if willChange(plan, level: nested, in: message) { return true }
            case .none, .range: break
            }
        }
        return false
    }

    // MARK: operations

    private mutating func apply(
        _ plan: borrowing TxnPlan, level: Int, in message: RawSpan, _ transaction: inout Transaction, _ changes: inout ChangeSet,
        into out: inout ByteBuffer
    ) throws(StoreError) {
        if plan.succeeded[level] { out.appendNumber(0x10, 1) }
        for index in plan.taken(level) {
            out.append(0x1A)
            let (start, gaps) = (out.count, transaction.gaps.count)
            try apply(plan, operation: index, in: message, &transaction, &changes, into: &out)
            transaction.writeLength(at: start, after: gaps, into: &out)
        }
    }

    /// Writes the content of a ResponseOp. Its header has only the revision, and is empty for a nested transaction.
    private mutating func apply(
        _ plan: borrowing TxnPlan, operation index: Int, in message: RawSpan, _ transaction: inout Transaction,
        _ changes: inout ChangeSet, into out: inout ByteBuffer
    ) throws(StoreError) {
        let (start, gaps) = (out.count + 1, transaction.gaps.count)
        switch plan.operations[index] {
        case .none: return
        case .range(let request):
            // A range has no effect except on the answer.
            guard transaction.isAnswered else { return }
            out.append(0x0A)
            let rest = try appendRange(request, in: message, at: transaction.point, stamp: nil, &transaction.budget, into: &out)
            if let rest { transaction.leaveGap(rest, in: out) }
        case .put(let request):
            out.append(0x12)
            try apply(request, in: message, &transaction, stamp: nil, &changes, into: &out)
        case .deleteRange(let request):
            out.append(0x1A)
            try apply(request, in: message, &transaction, stamp: nil, &changes, into: &out)
        case .txn(let nested):
            out.append(0x22)
            out.appendResponseHeader(nil, revision: 0)
            try apply(plan, level: nested, in: message, &transaction, &changes, into: &out)
        }
        transaction.writeLength(at: start, after: gaps, into: &out)
    }
}

extension TxnPlan {
    /// The operations of the branch that the level takes.
    func taken(_ level: Int) -> Range<Int> { succeeded[level] ? levels[level].success : levels[level].failure }
}

extension TxnPlan.Compare {
    var isKnownTarget: Bool { (0...4).contains(target) }

    func holds(at revision: Revision, of backend: borrowing Backend, in message: RawSpan) throws(StoreError) -> Bool {
        let target = Etcdserverpb.Compare.CompareTarget(rawValue: target)
        var long: LongRow?
        guard let bytes = target == .value ? backend.row(at: revision) : backend.outline(at: revision, &long),
            let row = try? Mvccpb.KeyValue.View(decoding: bytes)
        else { throw backend.damaged(revision) }
        switch target {
        case .version: return accepts(order(of: row.version))
        case .create: return accepts(order(of: row.createRevision))
        case .mod: return accepts(order(of: row.modRevision))
        case .lease: return accepts(order(of: row.lease))
        case .value: return accepts(bytes.subscripted(row.value).compare(operandField == 7 ? message.subscripted(value) : RawSpan()))
        default: return accepts(0)
        }
    }

    /// An operand of another type than the target's counts as 0.
    func order(of number: Int64) -> Int {
        let operand = operandField == UInt32(bitPattern: target) &+ 4 ? self.number : 0
        return number < operand ? -1 : number > operand ? 1 : 0
    }

    /// A comparison with an unknown operator always holds (etcd: compareKV).
    func accepts(_ order: Int) -> Bool {
        switch Etcdserverpb.Compare.CompareResult(rawValue: result) {
        case .equal: order == 0
        case .notEqual: order != 0
        case .greater: order > 0
        case .less: order < 0
        default: true
        }
    }
}
