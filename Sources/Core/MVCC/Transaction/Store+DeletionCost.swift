import EtcdBase
import EtcdWire

/// Estimates the memory that a range deletion takes until the database has committed it. A deletion is one revision, so it cannot be split.
extension Store {
    /// Returns 0 for a single key, which costs no more than a put.
    package func deletionBytes(_ request: Etcdserverpb.DeleteRangeRequest.View, in message: RawSpan) -> Int {
        var sample = KeySample()
        let keys: Int = deletedKeys(request, in: message, &sample)
        return sample.deletionBytes(keys: keys)
    }

    /// The same for the branches of a transaction that delete the most keys.
    package func deletionBytes(_ plan: borrowing TxnPlan, in message: RawSpan) -> Int {
        var sample = KeySample()
        let keys: Int = deletedKeys(plan, level: 0, in: message, &sample)
        return sample.deletionBytes(keys: min(keys, keyCount))
    }

    private func deletedKeys(_ plan: borrowing TxnPlan, level: Int, in message: RawSpan, _ sample: inout KeySample) -> Int {
        let success: Int = deletedKeys(plan, branch: plan.levels[level].success, in: message, &sample)
        return max(success, deletedKeys(plan, branch: plan.levels[level].failure, in: message, &sample))
    }

    private func deletedKeys(_ plan: borrowing TxnPlan, branch: Range<Int>, in message: RawSpan, _ sample: inout KeySample) -> Int {
        var keys: Int = 0
        for index in branch {
            switch plan.operations[index] {
            case .deleteRange(let request): keys += deletedKeys(request, in: message, &sample)
            case .txn(let nested): keys += deletedKeys(plan, level: nested, in: message, &sample)
            case .none, .put, .range: continue
            }
        }
        return keys
    }

    private func deletedKeys(_ request: Etcdserverpb.DeleteRangeRequest.View, in message: RawSpan, _ sample: inout KeySample) -> Int {
        guard !request.rangeEnd.isEmpty else { return 0 }
        let range = BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))
        let keys: Int = index.liveCount(range)
        guard keys > 0 else { return 0 }
        var walk: KeyIndex.Walk = index.walk(range)
        while sample.stepsLeft > 0, let ref = walk.next() {
            sample.stepsLeft -= 1
            guard ref.isAlive else { continue }
            sample.count += 1
            sample.bytes += ref.key.byteCount
        }
        return keys
    }
}

/// The lengths of the first keys that a request deletes. A transaction can name all keys thousands of times, so not all of them are visited.
private struct KeySample {
    var stepsLeft: Int = 500_000
    var count: Int = 0
    var bytes: Int = 0

    /// For each key: its change, its entry in the open batch, its history, the bookkeeping of watches, and its share of LMDB's dirty pages.
    private static var bytesPerKey: Int { 160 }

    /// A key is copied to the open batch and to the change set. Later, LMDB's pages take the place of the change set, and are not quite full.
    func deletionBytes(keys: Int) -> Int { keys * (Self.bytesPerKey + bytes * 5 / 2 / max(1, count)) }
}
