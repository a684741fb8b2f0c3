import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import Safeguards
import StateMachine
import Storage

/// Carries out what `SpaceTracking` decides.
extension Replica {
    /// With every tick.
    mutating func tendSpace(into effects: inout Effects) {
        guard !isInstalling, !isWithoutDatabase else { return }
        let awaitsRoom: Bool = state.alarms.isRaised(Alarms.noSpace) || space.hasWaitingWrites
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
        var waiting: WaitingRequest = WaitingRequest(request, of: batch).alone()
        waiting.isPostponed = batch.hasWaited || batch.isItsTurn
        return space.hold(waiting, bytes: waiting.block.count + EarlyRequests.overheadBytes, now: now)
    }

    /// Part of every turn.
    mutating func admitWritesWithoutRoom(into effects: inout Effects) {
        guard space.hasWaitingWrites else { return }
        for write in space.takeExpiredWrites(now: now) {
            effects.responses[Int(write.loop)].fail(write.request.ticket, write.request.method, .timeout)
        }
        guard space.beginRetries(state, now: now) else { return }
        while let write = space.nextRetry() {
            let responses = effects.responses[Int(write.loop)]
            admit(write.batch(deliveredBytes: responses.deliveredBytes, queuedBytes: responses.queuedBytes), into: &effects)
        }
        if space.hasWaitingWrites, isCurrent, let revision = space.takeCompaction(state, now: now) { proposeCompaction(to: revision) }
    }

    mutating func proposeAlarms() {
        // A refused proposal is made again later.
        for message in space.takeProposals() where !isApplyingLate {
            try? proposals.add(message.span, field: RequestField.alarm, by: RawSpan(), authRevision: 0, for: noClient(.alarm))
        }
    }
}
