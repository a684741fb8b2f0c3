import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// The last log entry that upstream etcd may read differently: a deletion or a transaction that is not in its canonical encoding (`RequestEncoding`).
///
/// Only earlier releases write such entries, and they keep the meaning that those releases gave them. So the member takes a Raft snapshot and drops
/// the entry from its log. Then upstream etcd does not replay the entry after a rollback, and a new upstream member gets the database instead of the entry.
struct AmbiguousEntry {
    let index: LogIndex
    let snapshotAt: Instant

    /// During a rolling upgrade, a member of an earlier release may propose many such entries. One snapshot after the last of them is enough.
    static var quietPeriod: Interval { .seconds(5) }
}

extension Replica {
    /// Searches the log with which the member starts. That includes uncommitted entries, because another member may have acknowledged them.
    mutating func findAmbiguousEntry(in entries: [Entry]) {
        let last: Entry? = entries.last { entry in
            entry.kind == .normal && CommittedRequest(decoding: entry.data.span)?.isAmbiguous(in: entry.data.span) == true
        }
        commits.ambiguousEntry = last.map { AmbiguousEntry(index: $0.index, snapshotAt: now) }
    }

    mutating func noteAmbiguousEntry(at index: LogIndex) {
        guard index > commits.ambiguousEntry?.index ?? .zero else { return }
        commits.ambiguousEntry = AmbiguousEntry(index: index, snapshotAt: now + AmbiguousEntry.quietPeriod)
    }

    /// Whether upstream etcd would replay an ambiguous entry if it started on this data directory.
    var wouldReplayAmbiguousEntry: Bool { min(commits.ambiguousEntry?.index ?? .zero, raft.lastIndex) > snapshots.own.index }

    var isSnapshotDueForAmbiguousEntry: Bool {
        guard let entry = commits.ambiguousEntry else { return false }
        return wouldReplayAmbiguousEntry && state.applied >= min(entry.index, raft.lastIndex) && entry.snapshotAt <= now
    }

    /// Removes the entry from the log in memory once a snapshot covers it.
    mutating func dropAmbiguousEntry() {
        guard let entry = commits.ambiguousEntry, !wouldReplayAmbiguousEntry, !isInstalling, !isLogNeededForSnapshots() else { return }
        let before: Int = raft.logBytes
        raft.compact(through: min(entry.index, snapshots.own.index, state.applied))
        snapshots.own.logBytes -= before - raft.logBytes
        commits.ambiguousEntry = nil
    }
}
