import EtcdBase
import EtcdWire
import Storage

/// What quotas on prefixes need to know of the store. Nothing here changes it. A damaged row counts as empty: the backend has noted the damage,
/// and the member ends with this turn.
extension Store {
    /// The length of the value in a row.
    package func valueLength(at row: Revision) -> Int { (try? valueBytes(at: row)) ?? 0 }

    /// The length of the key's present value. Nil if the key does not exist.
    package func valueLength(of key: RawSpan) -> Int? {
        guard let ref = index.find(key) else { return nil }
        return presentLength(ref)
    }

    private func presentLength(_ ref: KeyRef) -> Int? { ref.isAlive ? ref.valueBytes ?? valueLength(at: ref.latest) : nil }

    package func copyValue(at row: Revision) -> Bytes {
        guard let bytes = try? rowBytes(row), let view = try? rowView(of: bytes, at: row) else { return Bytes() }
        return Bytes(copying: bytes.subscripted(view.value))
    }

    /// The keys that exist with this prefix. O(log n).
    package func countKeys(withPrefix prefix: [UInt8]) -> Int {
        var end = prefix
        while end.last == 0xFF { end.removeLast() }
        if end.isEmpty { end = [0] } else { end[end.count - 1] += 1 }
        return index.liveCount(BorrowedKeyRange(prefix.rawSpan, end.rawSpan))
    }

    /// Calls `body` for the keys of a range in their order, until it returns false. A deleted key has no row and no length.
    package func visitKeys(from start: RawSpan, rangeEnd: RawSpan, _ body: (RawSpan, _ row: Revision?, _ valueLength: Int?) -> Bool) {
        var walk = index.walk(BorrowedKeyRange(start, rangeEnd))
        while let ref = walk.next(), body(ref.key, ref.isAlive ? ref.latest : nil, presentLength(ref)) {}
    }

    /// For each of the plan's operations, whether it would run if the transaction were applied now.
    package func foresee(_ plan: inout TxnPlan, in message: RawSpan) -> [Bool] {
        chooseBranches(&plan, in: message)
        var runs = [Bool](repeating: false, count: plan.operations.count)
        var levels = [0]
        while let level = levels.popLast() {
            for index in plan.taken(level) {
                runs[index] = true
                if case .txn(let nested) = plan.operations[index] { levels.append(nested) }
            }
        }
        return runs
    }
}
