import EtcdBase
import MVCC
import Replica
import Storage

/// A member's database, and what a power loss may leave of it. As with LMDB's MDB_NOMETASYNC, a power loss may undo the last
/// commit unless it was synced, and nothing else. The end of the process alone undoes nothing.
final class VirtualDatabase {
    private(set) var disk = MemoryDisk()
    /// The state before the last commit; nil once that commit is durable.
    private var undo: MemoryDisk?
    /// Databases of accepted snapshots, durable, by the index in their file's name; ascending.
    private(set) var received: [(index: LogIndex, disk: MemoryDisk)] = []

    var engine: Engine { .memory(disk) }
    var writer: BackendWriter { BackendWriter(engine) }

    /// To be called before each transaction.
    func willCommit() { undo = disk.copy() }

    func sync() { undo = nil }

    func losePower(_ dice: inout Dice) {
        if let undo, dice.happens(1, in: 2) { disk = undo }
        undo = nil
    }

    func keep(_ file: MemoryDisk, index: LogIndex) {
        received.removeAll { $0.index == index }
        let place = received.firstIndex { $0.index > index } ?? received.count
        received.insert((index, file.copy()), at: place)
    }

    func received(at index: LogIndex) -> MemoryDisk? { received.first { $0.index == index }?.disk }

    /// Durably replaces the present database by a received one.
    func install(_ fresh: MemoryDisk) {
        disk = fresh
        undo = nil
    }

    /// Deletes the databases older than the newest snapshot, which are no longer needed.
    func purge(before index: LogIndex) { received.removeAll { $0.index < index } }
}
