import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import Storage

/// Carries out what `SpaceTracking` decides.
extension Replica {
    /// With every tick.
    mutating func tendSpace(into effects: inout Effects) {
        guard !isInstalling, !isWithoutDatabase else { return }
        let isAlarmed = state.alarms.isRaised(Alarms.noSpace)
        if !isAlarmed, space.alarms.proposedUntil <= now { space.refusedBytes = nil }
        // A long compaction makes room before it ends.
        if isAlarmed || !space.writes.isEmpty, state.store.isCompacting { state.store.backend.renew() }
        let isFull = isAlarmed && !state.fitsQuota(space.roomToDisarm(state))
        let isShort = isFull || raft.report.isDiskLow
        if space.early.isDue(dataBytes: state.store.backend.dataBytes, quotaBytes: configuration.quotaBytes, isShort: isShort, now: now) {
            if isCurrent, let revision = space.takeCompaction(state, now: now) { proposeCompaction(to: revision) }
        }
        if isCurrent { space.endAlarmsWithoutCause(raft, state, now: now) }
        let isReady: Bool = isCurrent && !jobs.isDefragmenting && !disk.isDatabaseStalled && !defragmentationEndsRollback
        if space.shrinksFile(state, isReady: isReady, isDiskLow: raft.report.isDiskLow, now: now) {
            sealOpenBatch(into: &effects)
            jobs.start(.defragment, waiter: nil, into: &effects)
        }
        if let text = space.report.advance(isFull: isFull, in: state.store, quotaBytes: configuration.quotaBytes, now: now) {
            effects.warnings.append(text)
        }
    }

    /// Part of every turn.
    mutating func admitWritesWithoutRoom(into effects: inout Effects) {
        guard !space.writes.isEmpty else { return }
        for (write, _) in space.writes.take(since: now - configuration.requestTimeout) {
            effects.responses[Int(write.loop)].fail(write.request.ticket, write.request.method, .timeout)
        }
        guard !space.isCompacting(state, now: now) || state.fitsQuota(space.roomToDisarm(state)) else { return }
        for (write, since) in space.writes.take(since: now) {
            space.writes.retriedSince = since
            let responses = effects.responses[Int(write.loop)]
            admit(write.batch(deliveredBytes: responses.deliveredBytes, queuedBytes: responses.queuedBytes), into: &effects)
        }
        space.writes.retriedSince = nil
        if !space.writes.isEmpty, isCurrent, let revision = space.takeCompaction(state, now: now) { proposeCompaction(to: revision) }
    }

    mutating func proposeAlarms() {
        // A refused proposal is made again later.
        for message in exchange(&space.alarms.due, with: []) where !isApplyingLate {
            try? proposals.add(message.span, field: RequestField.alarm, by: RawSpan(), authRevision: 0, for: noClient(.alarm))
        }
    }
}
