import Base

/// Rebuilding the index from the rows of the backend, which have to come in ascending order. Ranges work only after `finishRestore`.
extension KeyIndex {
    /// With fewer keys, a second thread is not worth its start.
    private static let keysForThread = 1 << 15
    /// So many rows before its turn, the processor begins to load what the look-up of a key needs from the table.
    private static let fetchDistance = 32

    /// `rowCount`: all rows that will come, and so the most keys that there can be.
    mutating func beginRestore(rowCount: Int) {
        arena.isRestoring = true
        reserve(rowCount)
    }

    /// `leases`: of the records whose latest row names one, by the record's address.
    mutating func restore(_ rows: borrowing RestoredRows, leases: inout [UInt: Int64]) {
        let last = rows.rows.count - 1
        for index in rows.rows.indices {
            prefetch(rows.rows[min(index + KeyIndex.fetchDistance, last)].hash)
            prefetchRecord(rows.rows[min(index + KeyIndex.fetchDistance / 2, last)].hash)
            let row = rows.rows[index]
            let ref = restore(row, rows.key(index))
            if row.lease != 0 { leases[ref.address] = row.lease }
        }
    }

    private mutating func restore(_ row: RestoredRows.Row, _ key: RawSpan) -> KeyRef {
        if let found = find(key, row.hash) {
            supersede(found)
            found.set(row.revision, create: row.create, version: row.version, hasLease: row.lease != 0)
            return found
        }
        let ref = make(key)
        ref.set(row.revision, create: row.create, version: row.version, hasLease: row.lease != 0)
        add(ref, row.hash)
        // A compaction may have left only the tombstone of a key (etcd #19179).
        if !ref.isAlive { markDirty(ref) }
        return ref
    }

    /// Puts all restored keys in order: two halves side by side, each with its leaves of the tree.
    mutating func finishRestore() {
        arena.isRestoring = false
        var items = unordered
        unordered = []
        let isLong = items.count > KeyIndex.keysForThread
        var halves = KeySorter.Halves()
        HelperThread.run({ halves = KeySorter.halve(&items) }, beside: { fitTable() }, isLong: isLong)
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
