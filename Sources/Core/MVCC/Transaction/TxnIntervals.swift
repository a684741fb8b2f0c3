import EtcdBase
import EtcdWire

/// The keys that a branch of a transaction puts, and the ranges that it deletes. A transaction must not change a key twice.
///
/// The rule is exactly etcd's (api/v3rpc/key.go, checkIntervals). Both branches of a nested transaction count, but are not compared with
/// each other. The puts of a nested transaction are compared with the deletions of this level and of earlier nested transactions, not of
/// later ones. A deletion up to the end of the key space (range_end is one zero byte) overlaps with nothing.
struct TxnIntervals {
    private struct Interval {
        var start: Bytes
        /// Empty if the interval is only `start`.
        var end: Bytes

        func contains(_ key: Bytes) -> Bool { end.isEmpty ? key == start : key >= start && key < end }
    }

    private var puts: Set<Bytes> = []
    private var deletes: [Interval] = []

    /// False if the branch has at most one put, and neither deletions nor nested transactions.
    static func mayOverlap(_ plan: borrowing TxnPlan, _ branch: Range<Int>) -> Bool {
        var puts = 0
        for index in branch {
            switch plan.operations[index] {
            case .none, .range: break
            case .put: puts += 1
            case .deleteRange, .txn: return branch.count > 1 || isNested(plan.operations[index])
            }
        }
        return puts > 1
    }

    private static func isNested(_ operation: TxnPlan.Operation) -> Bool {
        if case .txn = operation { return true }
        return false
    }

    init(_ plan: borrowing TxnPlan, _ branch: Range<Int>, in message: RawSpan) throws(StoreError) {
        for index in branch {
            guard case .deleteRange(let request) = plan.operations[index] else { continue }
            deletes.append(
                Interval(
                    start: Bytes(copying: message.subscripted(request.key)), end: Bytes(copying: message.subscripted(request.rangeEnd))))
        }
        for index in branch {
            guard case .txn(let nested) = plan.operations[index] else { continue }
            let level = plan.levels[nested]
            try add(try TxnIntervals(plan, level.success, in: message), try TxnIntervals(plan, level.failure, in: message))
        }
        for index in branch {
            guard case .put(let request) = plan.operations[index] else { continue }
            try add(Bytes(copying: message.subscripted(request.key)))
        }
    }

    private mutating func add(_ key: Bytes) throws(StoreError) {
        if puts.contains(key) || isDeleted(key) { throw .duplicateKey }
        puts.insert(key)
    }

    /// A key may be in both branches, since only one of them runs.
    private mutating func add(_ success: TxnIntervals, _ failure: TxnIntervals) throws(StoreError) {
        for key in success.puts { try add(key) }
        for key in failure.puts {
            if isDeleted(key) || (puts.contains(key) && !success.puts.contains(key)) { throw .duplicateKey }
        }
        puts.formUnion(failure.puts)
        deletes += success.deletes + failure.deletes
    }

    private func isDeleted(_ key: Bytes) -> Bool {
        for interval in deletes where interval.contains(key) { return true }
        return false
    }
}
