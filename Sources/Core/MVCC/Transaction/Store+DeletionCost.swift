import EtcdBase
import EtcdWire
import Storage

/// Estimates the memory that a range deletion takes until the database has committed it. A deletion is one revision, so it cannot be split.
extension Store {
    /// Returns 0 for a single key, which costs no more than a put.
    package func deletionBytes(_ request: Etcdserverpb.DeleteRangeRequest.View, in message: RawSpan) -> Int {
        guard !request.rangeEnd.isEmpty else { return 0 }
        var sample = KeySample()
        let keys: Int = count(BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd)), &sample)
        return sample.deletionBytes(keys: keys)
    }

    /// The same for a transaction. Below `exactFromBytes`, the result is an upper bound. Otherwise only the branches count that the transaction
    /// would take now, and a key counts once.
    package func deletionBytes(_ plan: inout TxnPlan, in message: RawSpan, exactFromBytes: Int) -> Int {
        var (sample, keys): (KeySample, Int) = (KeySample(), 0)
        for case .deleteRange(let request) in plan.operations where !request.rangeEnd.isEmpty {
            keys += count(BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd)), &sample)
        }
        guard sample.deletionBytes(keys: keys) >= exactFromBytes else { return sample.deletionBytes(keys: keys) }
        chooseBranches(&plan, in: message)
        (sample, keys) = (KeySample(), 0)
        // All keys before this one are counted.
        var reached: [UInt8] = []
        for (start, end) in Self.deletedRanges(plan, level: 0, in: message).ordered(by: { $0.start.lexicographicallyPrecedes($1.start) }) {
            let isUnbounded: Bool = end == [0]
            guard isUnbounded || reached.lexicographicallyPrecedes(end) else { continue }
            let first: [UInt8] = reached.lexicographicallyPrecedes(start) ? start : reached
            keys += count(BorrowedKeyRange(first.rawSpan, end.rawSpan), &sample)
            if isUnbounded { break }
            reached = end
        }
        return sample.deletionBytes(keys: keys)
    }

    /// The memory that the puts with `ignore_value` take until they are committed, in whichever branch. Each writes its old value again: to the
    /// change set, the open batch and the database's pages.
    package func keptValueBytes(_ plan: borrowing TxnPlan, in message: RawSpan) -> Int {
        var bytes: Int = 0
        for case .put(let request) in plan.operations where request.ignoreValue {
            guard let ref = index.find(message.subscripted(request.key)), ref.isAlive else { continue }
            bytes += ref.valueBytes ?? backend.rowLength(at: ref.latest) ?? 0
        }
        return 4 * bytes
    }

    /// What deleting all keys in small parts and compacting them adds to the index's memory. A key gets a history and a place in the dirty list,
    /// and each revision a few bytes in the compaction's list. The arena's free blocks are used first.
    package var emptyingBytes: Int { max(0, 24 * index.liveCount - index.arena.freeBytes) + 16 * index.keyCount + compactionBytes }

    /// The list of the revisions that a compaction drops, while it is sorted.
    package var compactionBytes: Int { 6 * index.supersededCount }

    /// What deleting all keys adds to the database.
    package var tombstoneBytes: Int { index.liveCount * (48 + index.keyBytes * 5 / 4 / max(1, index.keyCount)) }

    /// For a deletion of so many keys of the average length.
    package func deletionBytes(keys: Int) -> Int {
        KeySample(count: index.keyCount, bytes: index.keyBytes).deletionBytes(keys: min(keys, index.liveCount))
    }

    private static func deletedRanges(_ plan: borrowing TxnPlan, level: Int, in message: RawSpan) -> [(start: [UInt8], end: [UInt8])] {
        var ranges: [(start: [UInt8], end: [UInt8])] = []
        for index in plan.taken(level) {
            switch plan.operations[index] {
            case .deleteRange(let request): ranges.append((message.subscripted(request.key).array, message.subscripted(request.rangeEnd).array))
            case .txn(let nested): ranges += deletedRanges(plan, level: nested, in: message)
            case .none, .put, .range: continue
            }
        }
        return ranges
    }

    /// Returns the number of live keys in the range, and adds the first ones to the sample.
    private func count(_ range: BorrowedKeyRange, _ sample: inout KeySample) -> Int {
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
