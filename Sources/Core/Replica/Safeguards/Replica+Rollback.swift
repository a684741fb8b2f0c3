import MVCC
import Raft
import Safeguards
import StateMachine

/// Carries out what `RollbackTracking` decides.
extension Replica {
    private var logExtent: RollbackTracking.LogExtent { .init(snapshot: snapshots.own.index, applied: state.applied, last: raft.lastIndex) }

    /// Nil without `--keep-bbolt`.
    var rollbackOutlook: RollbackOutlook? {
        rollback.outlook(
            state.membership, state.alarms, state.store.backend, logExtent, quotaBytes: configuration.quotaBytes,
            refusingStatus: status.refusal == nil ? nil : status.rawValue)
    }

    var isSnapshotDueForAmbiguousEntry: Bool { rollback.hasAmbiguousEntry && rollback.isSnapshotDue(logExtent, now: now) }

    /// Removes the entry from the log in memory once a snapshot covers it.
    mutating func dropAmbiguousEntry() {
        guard let index = rollback.indexToDrop(logExtent), !isInstalling, !isLogNeededForSnapshots() else { return }
        let before: Int = raft.logBytes
        raft.compact(through: index)
        snapshots.own.logBytes -= before - raft.logBytes
        rollback.ambiguousEntryDropped()
    }
}
