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
        var end: Bytes
    }

    private var puts: Set<Bytes> = []
    private var deletedKeys: Set<Bytes> = []
    /// Ascending, and without overlaps.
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
            let (key, end): (Bytes, Bytes) = (Bytes(copying: message.subscripted(request.key)), Bytes(copying: message.subscripted(request.rangeEnd)))
            if end.isEmpty { deletedKeys.insert(key) } else if key < end { delete(Interval(start: key, end: end)) }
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
        deletedKeys.formUnion(success.deletedKeys.union(failure.deletedKeys))
        for interval in success.deletes + failure.deletes { delete(interval) }
    }

    private mutating func delete(_ interval: Interval) {
        let met: Range<Int> = count { $0.end < interval.start }..<count { $0.start <= interval.end }
        let merged: Interval = deletes[met].reduce(interval) { Interval(start: min($0.start, $1.start), end: max($0.end, $1.end)) }
        deletes.replaceSubrange(met, with: CollectionOfOne(merged))
    }

    private func isDeleted(_ key: Bytes) -> Bool {
        let before: Int = count { $0.start <= key }
        return before > 0 && key < deletes[before - 1].end || deletedKeys.contains(key)
    }

    /// By binary search: the intervals that pass come first.
    private func count(_ passes: (Interval) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, deletes.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if passes(deletes[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
