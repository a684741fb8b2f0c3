import EtcdBase

/// Rebuilding the index from the rows of the backend, which may come in any order. Reads work only after `finishRestore`.
extension KeyIndex {
    /// With fewer keys, a second thread is not worth its start.
    private static let keysForThread = 1 << 15
    /// The processor loads what the look-ups of so many keys need at one go. It finds several pages of the memory at the same time only for
    /// instructions that closely follow each other.
    private static let fetchCount = 64

    /// `rowCount`: all rows that will come, and so the most keys that there can be.
    mutating func beginRestore(rowCount: Int) {
        arena.isRestoring = true
        reserve(rowCount)
    }

    /// `leases`: of the records whose latest row names one, by the record's address.
    mutating func restore(_ rows: borrowing RestoredRows, leases: inout [UInt: Int64]) {
        for start in stride(from: 0, to: rows.rows.count, by: KeyIndex.fetchCount) {
            let group = start..<min(start + KeyIndex.fetchCount, rows.rows.count)
            let all = rows.rows.span
            for index in group { prefetch(all[index].hash) }
            for index in group { prefetchRecord(all[index].hash) }
            for index in group {
                let row = all[index]
                let ref = restore(row, rows.key(index))
                if row.lease != 0, let ref { leases[ref.address] = row.lease }
            }
        }
    }

    /// Returns the key's record if the row is its latest so far.
    private mutating func restore(_ row: RestoredRows.Row, _ key: RawSpan) -> KeyRef? {
        if let found = find(key, row.hash) {
            let entry = KeyHistory.Entry(row.revision, isTombstone: row.version == 0)
            guard KeyHistory.Entry(latestOf: found).isBefore(entry) else {
                addToHistory(entry, of: found)
                hasUnorderedHistories = true
                return nil
            }
            supersede(found)
            found.set(row.revision, create: row.create, version: row.version, hasLease: row.lease != 0, valueBytes: row.valueBytes)
            return found
        }
        let ref = make(key)
        ref.set(row.revision, create: row.create, version: row.version, hasLease: row.lease != 0, valueBytes: row.valueBytes)
        add(ref, row.hash)
        // A compaction may have left only the tombstone of a key (etcd #19179).
        if !ref.isAlive { markDirty(ref) }
        return ref
    }

    private mutating func orderHistories() {
        guard exchange(&hasUnorderedHistories, with: false) else { return }
        for index in dirty.indices {
            KeyRef(address: dirty[min(index + 2 * KeyRef.fetchDistance, dirty.count - 1)])?.prefetch()
            KeyRef(address: dirty[min(index + KeyRef.fetchDistance, dirty.count - 1)]).flatMap(KeyHistory.init)?.prefetch()
            KeyRef(address: dirty[index]).flatMap(KeyHistory.init)?.order()
        }
    }

    /// Puts all restored keys in order: two halves side by side, each with its leaves of the tree.
    mutating func finishRestore() {
        arena.isRestoring = false
        var items = unordered
        unordered = []
        let isLong = items.count > KeyIndex.keysForThread
        var halves = KeySorter.Halves()
        HelperThread.run(
            { halves = KeySorter.halve(&items) },
            beside: {
                fitTable()
                orderHistories()
            }, isLong: isLong)
        var (left, right): (KeyTree.Leaves?, KeyTree.Leaves?)
        let middle = halves.middle
        unsafe items.withUnsafeMutableBufferPointer { items in
            let (first, second) = (items.extracting(..<middle), items.extracting(middle...))
            HelperThread.run(
                { left = unsafe KeyTree.leaves(KeySorter.sort(first, halves.first)) },
                beside: { right = unsafe KeyTree.leaves(KeySorter.sort(second, halves.second)) }, isLong: isLong)
        }
        tree.build(left, right)
    }
}
