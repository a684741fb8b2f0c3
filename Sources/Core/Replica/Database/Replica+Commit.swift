import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Safeguards
import StateMachine
import Storage

/// Batches of writes that the background thread has not committed yet.
struct CommitTracking {
    var inFlight = 0
    /// When the last batch was handed over.
    var sealedAt: Instant
    /// The database's `EntryMark` is the latest possible one up to here.
    var marked = LogIndex.zero
}

/// Hands writes to the database. When the database has them, raft snapshots shorten the log.
extension Replica {
    mutating func commitIfDue(into effects: inout Effects) {
        guard !isInstalling else { return }
        startSnapshotIfDue(into: &effects)
        if rollback.isCheckpointDue, commits.inFlight < configuration.commitsInFlight {
            rollback.checkpointBegan()
            sealOpenBatch(isFinal: true, into: &effects)
        }
        let open = state.store.backend.openOperations
        guard open > 0, commits.inFlight < configuration.commitsInFlight else { return }
        let isFull = open >= configuration.commitOperations || state.store.backend.openByteCount >= configuration.commitBytes
        guard isFull || isOverlayFull || nextCommit <= now else { return }
        sealOpenBatch(into: &effects)
    }

    /// When the open batch is handed over at the latest.
    var nextCommit: Instant {
        let isSmall = state.store.backend.openByteCount < configuration.smallCommitBytes
        return commits.sealedAt + max(configuration.commitInterval, isSmall ? configuration.smallCommitInterval : .zero)
    }

    @discardableResult
    mutating func sealOpenBatch(isFinal: Bool = false, into effects: inout Effects) -> CommitBatch.ID? {
        // The database is being replaced.
        guard !isInstalling else { return nil }
        commits.sealedAt = now
        markEntry()
        guard let batch = state.store.backend.seal() else { return nil }
        assert(state.store.backend.openOperations == 0)
        commits.inFlight += 1
        let id = batch.id
        effects.background.append(.commit(batch, isFinal: isFinal))
        return id
    }

    /// Entries without data say nothing about their log, and there are few of them in a row.
    private mutating func markEntry() {
        var index = state.applied
        while index > max(commits.marked, state.consistentIndex), index >= raft.firstIndex, index <= raft.lastIndex {
            let entry = raft.entry(at: index)
            if entry.kind == .normal, !entry.data.isEmpty {
                state.store.backend.store(EntryMark(index, data: entry.data.span))
                break
            }
            index = index.previous
        }
        commits.marked = state.applied
    }

    mutating func databaseCommitted(_ id: CommitBatch.ID, into effects: inout Effects) {
        precondition(commits.inFlight > 0, "the database has committed a batch that it was not given")
        commits.inFlight -= 1
        disk.noteCommit()
        state.store.backend.committed(id)
        if let (snapshot, batch) = snapshots.own.underWay, batch == id {
            snapshots.own.underWay = (snapshot, nil)
            effects.log.append(.saveSnapshot(snapshot))
        }
    }

    /// Upstream etcd replays changes of members and versions even if its database has them, and exits at some that are valid here. A `.snap` file of the
    /// first term would be taken for that of a restore.
    private var hasNewMembers: Bool {
        snapshots.own.membershipVersion != state.membershipVersion && state.store.backend.openOperations > 0 && state.appliedTerm > Term(1)
    }

    private mutating func startSnapshotIfDue(into effects: inout Effects) {
        // Only a snapshot lets old segments go, which a nearly full disk needs.
        let bytesMax: Int = raft.report.isDiskLow ? min(1 << 20, configuration.snapshotBytes) : configuration.snapshotBytes
        // etcd's rule: strictly more than the count.
        guard state.applied > state.consistentIndex,
            state.applied.rawValue - snapshots.own.index.rawValue > configuration.snapshotCount
                || raft.logBytes - snapshots.own.logBytes > min(configuration.logBytesMax, bytesMax)
                || rollback.isKept && hasNewMembers || isSnapshotDueForAmbiguousEntry,
            snapshots.own.underWay == nil, !snapshots.receiving.hasArrived
        else { return }
        // The file shortens the log, from which v2 keys of a Go member's directory could be had until now.
        state.keepV2()
        #if PLANTED_BUGS
            let members: ConfState = PlantedBug.isActive(.snapshotWithoutMembers) ? ConfState() : raft.confState
        #else
            let members: ConfState = raft.confState
        #endif
        let snapshot = RaftSnapshot(
            index: state.applied, term: state.appliedTerm, configuration: members,
            data: state.v2Snapshot(bytesMax: configuration.ownV2SnapshotBytesMax).bytes)
        // There may be no next entry to wait for. Storing the entry mark again opens a batch.
        if isSnapshotDueForAmbiguousEntry { commits.marked = .zero }
        // Without an open batch, everything is in earlier ones, which may not be committed yet. The next entry is soon enough.
        guard let batch = sealOpenBatch(isFinal: true, into: &effects) else { return }
        (snapshots.own.underWay, snapshots.own.membershipVersion) = ((snapshot, batch), state.membershipVersion)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.snapshotBeforeDatabase) { effects.log.append(.saveSnapshot(snapshot)) }
        #endif
    }

    mutating func snapshotSaved(_ index: LogIndex) {
        precondition(index <= state.applied, "a member's own snapshot holds what it has applied")
        snapshots.own.index = max(index, snapshots.own.index)
        snapshots.own.underWay = nil
        let kept = entriesKept(behind: index)
        if index.rawValue > kept, !isLogNeededForSnapshots() { raft.compact(through: LogIndex(index.rawValue - kept)) }
        snapshots.own.logBytes = raft.logBytes
        dropAmbiguousEntry()
    }

    /// With every tick. While all members keep up, nobody needs the entries since the last snapshot, which are most of a member's memory.
    mutating func forgetSharedEntries() {
        dropAmbiguousEntry()
        // A follower keeps entries only in case it is elected. On a slow disk, its next snapshot would remove them too late.
        if !raft.isLeader { forgetSurplusEntries() }
        let before = raft.logBytes
        guard before > configuration.sharedLogBytes, !isLogNeededForSnapshots() else { return }
        raft.compactShared(keeping: configuration.sharedLogBytes)
        // A start reads them again, so they still count for the next snapshot.
        snapshots.own.logBytes -= before - raft.logBytes
    }

    /// Keeps no more applied entries than after a snapshot, whoever still needs them. Returns whether any were removed.
    @discardableResult
    mutating func forgetSurplusEntries() -> Bool {
        let before = raft.logBytes
        raft.compactApplied(keeping: configuration.logBytesMax)
        snapshots.own.logBytes -= before - raft.logBytes
        return raft.logBytes < before
    }

    /// For slow followers: as many as the flag says, or as fit into `logBytesMax`.
    private func entriesKept(behind index: LogIndex) -> UInt64 {
        guard configuration.logBytesMax < .max else { return configuration.catchUpEntries }
        var (count, bytes) = (UInt64(0), 0)
        while count < configuration.catchUpEntries, index.rawValue - count >= raft.firstIndex.rawValue {
            bytes += raft.entry(at: LogIndex(index.rawValue - count)).data.count
            guard bytes <= configuration.logBytesMax else { return count }
            count += 1
        }
        return configuration.catchUpEntries
    }
}
