import EtcdBase
import EtcdWire
import Storage
import Synchronization

/// Builds an index from rows, which may come in any order and from several threads. Each thread decodes its rows by itself, and adds them to the index
/// in batches while no other does. The keys are sorted once at the end, which is several times faster than inserting each into the tree.
///
/// Given to `Engine.open`, it gets the rows while the file is checked. The next `Store` of that engine then needs no scan.
package final class IndexLoader: RowReceiver {
    private let hashSeed: UInt64
    private let state: Mutex<State>

    /// The records of the index are used by the thread that holds the lock alone, and after `finish` by its caller.
    private struct State: ~Copyable, @unchecked Sendable {
        var index: KeyIndex
        /// Leases of records whose latest row names one, by the record's address.
        var leases: [UInt: Int64] = [:]
        var rowCount = 0
        var greatest: Int64 = 1
        var damaged: Revision?

        mutating func add(_ rows: inout RestoredRows) {
            index.restore(rows, leases: &leases)
            rowCount += rows.rows.count
            greatest = max(greatest, rows.greatest)
            rows.removeAll()
        }
    }

    /// A batch stays in the processor's cache. While another thread has the index, it grows up to `waitingFactor` times that.
    private static let (batchRows, batchKeyBytes, waitingFactor) = (1 << 12, 1 << 20, 16)
    /// Memory is reserved for no more keys than this. The number of rows may come from a damaged file, and most rows may be history.
    private let expectedRowsMax: Int

    /// `hashSeed` should be different for each process. `reservedBytesMax`: for a table that may stay nearly empty. Further keys make it grow.
    package init(hashSeed: UInt64 = Store.fixedHashSeed, reservedBytesMax: Int = .max) {
        expectedRowsMax = min(1 << 27, reservedBytesMax / 11)
        self.hashSeed = hashSeed
        state = Mutex(State(index: KeyIndex(hashSeed: hashSeed)))
    }

    /// Rows in the index.
    var rowCount: Int { state.withLock { $0.rowCount } }
    /// The greatest main revision of all rows, and at least 1.
    var greatest: Int64 { state.withLock { $0.greatest } }
    /// A row that is no KeyValue.
    var damaged: Revision? { state.withLock { $0.damaged } }

    package func expect(rowCount: Int) { state.withLock { $0.index.beginRestore(rowCount: min(rowCount, expectedRowsMax)) } }

    package func receive(_ produce: (Take) -> Void) {
        var rows = RestoredRows()
        var batches = 1
        let hashSeed = hashSeed
        produce { revision, isTombstone, row, long in
            guard let view = try? Mvccpb.KeyValue.View(decoding: row) else {
                state.withLock { $0.damaged = revision }
                return false
            }
            let key = row.subscripted(view.key)
            rows.append(
                key, hash: keyHash(key, seed: hashSeed), revision, isTombstone: isTombstone, create: view.createRevision, version: view.version,
                lease: view.lease, valueBytes: long?.valueBytes ?? view.value.count)
            guard rows.rows.count >= batches * Self.batchRows || rows.keyBytes >= batches * Self.batchKeyBytes else { return true }
            batches = add(&rows, waits: batches == Self.waitingFactor) ? 1 : batches + 1
            return true
        }
        _ = add(&rows, waits: true)
    }

    /// False: another thread has the index.
    private func add(_ rows: inout RestoredRows, waits: Bool) -> Bool {
        guard waits else { return state.withLockIfAvailable { $0.add(&rows) } != nil }
        state.withLock { $0.add(&rows) }
        return true
    }

    /// To be called once, after the last row. Calls back for each live key with a lease, in the order of the keys.
    func finish(_ attach: (LeaseID, RawSpan) -> Void) -> KeyIndex {
        var done = state.withLock { exchange(&$0, with: State(index: KeyIndex(hashSeed: hashSeed))) }
        done.index.finishRestore()
        var leased = done.leases.keys.compactMap(KeyRef.init(address:)).filter { $0.isAlive && $0.hasLease }.map(KeySorter.Item.init)
        KeySorter.sort(&leased)
        for item in leased { if let lease = done.leases[item.ref.address] { attach(LeaseID(lease), item.ref.key) } }
        return done.index
    }
}
