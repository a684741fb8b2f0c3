import EtcdBase
import EtcdWire
import Storage

extension Store {
    /// Applies a put, alone or in a transaction. Requires that its lease exists. Nothing is changed if this throws `keyNotFound`.
    mutating func apply(
        _ request: Etcdserverpb.PutRequest.View, in message: RawSpan, _ transaction: inout Transaction, stamp: ResponseStamp?,
        _ changes: inout ChangeSet, into out: inout ByteBuffer
    ) throws(StoreError) {
        let key = message.subscripted(request.key)
        let hash = index.hash(key)
        let found = index.find(key, hash)
        let previous = found.flatMap { $0.isAlive ? $0.latest : nil }
        if previous == nil, request.ignoreValue || request.ignoreLease { throw .keyNotFound }

        var lease = LeaseID(request.lease)
        var oldLease = LeaseID.zero
        var value = request.value
        if let found, let previous, found.hasLease || request.ignoreValue {
            let old = try request.ignoreValue ? rowView(of: rowBytes(previous), at: previous) : outlineView(previous)
            oldLease = LeaseID(old.lease)
            if request.ignoreLease { lease = oldLease }
            if request.ignoreValue { value = old.value }
        }
        out.appendResponseHeader(stamp, revision: transaction.main)
        if request.prevKv, let previous { try appendReplaced(0x12, previous, key, &transaction, into: &out) }

        let revision = transaction.nextRevision()
        var create = revision.main
        var version: Int64 = 1
        if let found, previous != nil { (create, version) = (found.create, found.version + 1) }
        let row: (kv: ByteRange, key: ByteRange)
        if request.ignoreValue, let previous {
            let old = try rowBytes(previous)
            row = changes.appendRow(
                key: key, value: old.subscripted(value), create: create, mod: revision.main, version: version, lease: lease)
        } else {
            row = changes.appendRow(
                key: key, value: message.subscripted(value), create: create, mod: revision.main, version: version, lease: lease)
        }
        backend.append(revision, tombstone: false, changes.bytes.span.subscripted(row.kv))
        index.put(found, key, hash, revision, hasLease: lease != .zero, valueBytes: value.count)
        changes.changes.append(
            ChangeSet.Change(
                revision: revision, isDelete: false, kv: row.kv, key: row.key, previous: previous, oldLease: oldLease, newLease: lease))
    }

    /// Applies a range deletion, alone or in a transaction. Sub revisions follow the order of the keys.
    mutating func apply(
        _ request: Etcdserverpb.DeleteRangeRequest.View, in message: RawSpan, _ transaction: inout Transaction, stamp: ResponseStamp?,
        _ changes: inout ChangeSet, into out: inout ByteBuffer
    ) throws(StoreError) {
        let range = BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))
        let deleted = index.liveCount(range)
        out.appendResponseHeader(stamp, revision: deleted > 0 ? transaction.main : transaction.visible)
        out.appendNumber(0x10, UInt64(deleted))
        guard deleted > 0 else { return }
        if range.isSingle, let ref = index.find(range.start) {
            if request.prevKv { try appendReplaced(0x1A, ref.latest, range.start, &transaction, into: &out) }
            try deleteUncounted(ref, &transaction, &changes)
            return index.countDeleted(1, beside: ref)
        }
        reserve(deletions: deleted, &changes)
        // Deletions only mark records, so that positions in the index stay valid.
        var walk = index.walk(range)
        if request.prevKv { try appendReplaced(range, walk, &transaction, into: &out) }
        var leaf = walk.leaf
        var (count, last) = (0, KeyRef?.none)
        while true {
            // The deletions of a leaf are counted together, since this costs a descent through the tree.
            let next = walk.leaf
            let ref = walk.next()
            if ref == nil || next != leaf {
                if let last { index.countDeleted(count, beside: last) }
                (leaf, count, last) = (next, 0, nil)
            }
            guard let ref else { return }
            guard ref.isAlive else { continue }
            try deleteUncounted(ref, &transaction, &changes)
            count += 1
            last = ref
        }
    }

    /// Appends the row of one key that a write replaces, for the write's answer.
    private func appendReplaced(
        _ field: UInt8, _ row: Revision, _ key: RawSpan, _ transaction: inout Transaction, into out: inout ByteBuffer
    ) throws(StoreError) {
        if try appendSingleRow(field, row, keysOnly: false, &transaction.budget, into: &out) { return }
        guard transaction.budget.leavesGaps else { return }
        transaction.leaveGap(RangeCursor(replacedIn: BorrowedKeyRange(key, RawSpan()), at: transaction.point, field: field), in: out)
    }

    /// The same for the rows of a range.
    private func appendReplaced(
        _ range: BorrowedKeyRange, _ walk: KeyIndex.Walk, _ transaction: inout Transaction, into out: inout ByteBuffer
    ) throws(StoreError) {
        var walk = walk
        var last: KeyRef?
        while !transaction.budget.isExceeded, let ref = walk.next() {
            if ref.isAlive {
                guard try appendRow(0x1A, ref.latest, keysOnly: false, &transaction.budget, into: &out) else { break }
            }
            last = ref
        }
        guard transaction.budget.isExceeded, transaction.budget.leavesGaps else { return }
        transaction.leaveGap(RangeCursor(replacedIn: range, at: transaction.point, after: last, field: 0x1A), in: out)
    }

    /// Deletes the keys of a lease that has ended, in the given order and as one transaction.
    package mutating func delete(keys: [Bytes], changes: inout ChangeSet) throws(StoreError) {
        var transaction = Transaction(after: currentRevision, .none)
        reserve(deletions: keys.count, &changes)
        for key in keys {
            guard let ref = index.find(key.span), ref.isAlive else { continue }
            try deleteUncounted(ref, &transaction, &changes)
            index.countDeleted(1, beside: ref)
        }
        finish(transaction)
    }

    /// An array that doubles its size needs the memory of both sizes.
    private mutating func reserve(deletions: Int, _ changes: inout ChangeSet) {
        if deletions > changes.changes.count { changes.changes.reserveCapacity(changes.changes.count + deletions) }
        backend.reserve(rows: deletions)
    }

    /// The caller has to count the deletion in the index.
    private mutating func deleteUncounted(_ ref: KeyRef, _ transaction: inout Transaction, _ changes: inout ChangeSet) throws(StoreError) {
        let previous = ref.latest
        let oldLease = ref.hasLease ? LeaseID(try outlineView(previous).lease) : .zero
        let revision = transaction.nextRevision()
        let row = changes.appendTombstone(key: ref.key)
        backend.append(revision, tombstone: true, changes.bytes.span.subscripted(row.kv))
        index.deleteUncounted(ref, revision)
        changes.changes.append(
            ChangeSet.Change(
                revision: revision, isDelete: true, kv: row.kv, key: row.key, previous: previous, oldLease: oldLease, newLease: .zero))
    }
}
