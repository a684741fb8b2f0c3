import EtcdBase
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import Storage

/// Carries out what `SpaceTracking` decides.
extension Replica {
    /// With every tick.
    mutating func tendSpace(into effects: inout Effects) {
        guard !isInstalling, !isWithoutDatabase else { return }
        let awaitsRoom: Bool = state.alarms.isRaised(Alarms.noSpace) || waitingRoom.count(.space) > 0
        // A long compaction makes room before it ends.
        if awaitsRoom, state.store.isCompacting { state.store.backend.renew() }
        let endsRollback: Bool = rollback.isEndedByDefragmentation(of: state.store.backend.sizeInUseBytes)
        let mayDefragment: Bool = !jobs.isDefragmenting && !disk.isDatabaseStalled && !endsRollback
        let work: SpaceWork = space.tick(raft, state, isCurrent: isCurrent, mayDefragment: mayDefragment, now: now)
        if let revision = work.compaction { proposeCompaction(to: revision) }
        if work.defragments {
            sealOpenBatch(into: &effects)
            jobs.start(.defragment, waiter: nil, into: &effects)
        }
        if let text = work.warning { effects.warnings.append(text) }
    }

    /// Part of every turn.
    mutating func watchDiskSpace() {
        let isAnyDiskLow: Bool = raft.report.isDiskLow || raft.hasFollowerLowOnDisk
        state.isDiskLow = isAnyDiskLow ? space.watchDisks(raft, state, now: now) : false
    }

    /// For a write that was refused for lack of space. True: it is admitted again after a compaction.
    mutating func waitsForRoom(_ request: Request, _ batch: RequestBatch) -> Bool {
        guard space.mayWaitForRoom(state, now: now) else { return false }
        return (try? wait(for: .space, request, batch)) != nil
    }

    /// Part of every turn.
    mutating func admitWritesWithoutRoom(into effects: inout Effects) {
        guard waitingRoom.count(.space) > 0 else { return }
        failOverdue(.space, with: .timeout, into: &effects)
        guard space.mayRetryWrites(state, now: now) else { return }
        for _ in 0..<waitingRoom.count(.space) {
            guard let write = waitingRoom.takeFirst(.space)?.waiting else { break }
            space.retriedSince = write.waits.since
            admitAgain(write, into: &effects)
        }
        space.retriedSince = nil
        if waitingRoom.count(.space) > 0, isCurrent, let revision = space.takeCompaction(state, now: now) { proposeCompaction(to: revision) }
    }

    mutating func proposeAlarms() {
        // A refused proposal is made again later.
        for message in space.takeProposals() where !isApplyingLate {
            try? proposals.add(message.span, field: RequestField.alarm, by: RawSpan(), authRevision: 0, for: noClient(.alarm))
        }
    }
}
