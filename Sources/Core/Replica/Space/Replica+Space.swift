import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import Storage

/// Carries out what `SpaceTracking` decides.
extension Replica {
    /// With every tick.
    mutating func tendSpace(into effects: inout Effects) {
        guard !isInstalling, !isWithoutDatabase else { return }
        let isAlarmed = state.alarms.isRaised(Alarms.noSpace)
        if !isAlarmed, monitors.alarmProposedUntil <= now { space.refusedBytes = nil }
        // A long compaction makes room before it ends.
        if isAlarmed || !space.writes.isEmpty, state.store.isCompacting { state.store.backend.renew() }
        let isFull = isAlarmed && !state.fitsQuota(roomToDisarm)
        let isShort = isFull || raft.report.isDiskLow
        if space.early.isDue(dataBytes: state.store.backend.dataBytes, quotaBytes: configuration.quotaBytes, isShort: isShort, now: now) {
            compactExpiredHistory()
        }
        endAlarmsWithoutCause()
        shrinkFile(into: &effects)
        if let text = space.report.advance(isFull: isFull, in: state.store, quotaBytes: configuration.quotaBytes, now: now) {
            effects.warnings.append(text)
        }
    }

    // MARK: Compaction before refusal

    private var isCompactionUnderWay: Bool {
        state.store.isCompacting || space.early.isOnItsWay(compactRevision: state.store.compactRevision, patience: configuration.patience, now: now)
    }

    /// Any member that is short of space does so, since the leader may have a larger quota or be etcd.
    private mutating func compactExpiredHistory() {
        guard let revision = state.expiredRevision, !isCompactionUnderWay, isCurrent, !state.alarms.isRaised(Alarms.corrupt) else { return }
        space.early.proposed(revision, dataBytes: state.store.backend.dataBytes, now: now)
        space.early.putBytesBefore = state.counted.putBytes
        proposeCompaction(to: revision)
    }

    /// A write waits until this member has compacted for it. It waits for a further compaction only if other writes have taken the room meanwhile.
    var mayWaitForRoom: Bool {
        guard state.alarms.isEmpty, state.mayGainRoom else { return false }
        guard let since = space.writes.retriedSince, let proposedAt = space.early.proposedAt, proposedAt >= since, !isCompactionUnderWay else {
            return true
        }
        return state.fitsQuota(roomToDisarm - Int64(clamping: state.counted.putBytes - space.early.putBytesBefore))
    }

    /// For a write that `checkQuota` has refused. True: it is admitted again after the compaction.
    mutating func waitsForRoom(_ request: Request, _ batch: RequestBatch) -> Bool {
        guard mayWaitForRoom else { return false }
        var waiting = WaitingRequest(request, of: batch).alone()
        waiting.isPostponed = batch.hasWaited || batch.isItsTurn
        return space.writes.add(waiting, now: now)
    }

    /// Part of every turn.
    mutating func admitWritesWithoutRoom(into effects: inout Effects) {
        guard !space.writes.isEmpty else { return }
        for (write, _) in space.writes.take(since: now - configuration.requestTimeout) {
            effects.responses[Int(write.loop)].fail(write.request.ticket, write.request.method, .timeout)
        }
        guard !isCompactionUnderWay || state.fitsQuota(roomToDisarm) else { return }
        for (write, since) in space.writes.take(since: now) {
            space.writes.retriedSince = since
            let responses = effects.responses[Int(write.loop)]
            admit(write.batch(deliveredBytes: responses.deliveredBytes, queuedBytes: responses.queuedBytes), into: &effects)
        }
        space.writes.retriedSince = nil
        if !space.writes.isEmpty { compactExpiredHistory() }
    }

    // MARK: Defragmentation

    private var needToShrink: AutoDefragmenter.Need {
        let quota = configuration.quotaBytes
        return AutoDefragmenter.Need(
            fileBytes: state.store.backend.sizeBytes, bytesInUse: state.store.backend.sizeInUseBytes, quotaBytes: quota,
            isInTheWay: quota > 0 && !state.fitsFile(roomToDisarm), isDiskLow: raft.report.isDiskLow)
    }

    private mutating func shrinkFile(into effects: inout Effects) {
        guard configuration.defragmentsByItself else { return }
        // A member's data is left as it is while it may be evidence of damage.
        let isReady =
            isCurrent && !state.store.isCompacting && !jobs.isDefragmenting && !disk.isDatabaseStalled && !state.alarms.isRaised(Alarms.corrupt)
        let (need, holder) = (needToShrink, state.space.turn.holder(now: now))
        switch space.shrinking.step(need, isReady: isReady, holder: holder, me: configuration.memberID, now: now) {
        case nil: break
        case .tell(let note): tell(note)
        case .start:
            sealOpenBatch(into: &effects)
            jobs.start(.defragment, waiter: nil, into: &effects)
        }
    }

    /// The job that `shrinkFile` has started is over.
    mutating func fileShrunk() {
        space.shrinking.finished(hasHelped: needToShrink == .none, now: now)
        tell(.endsTurn)
    }

    private mutating func tell(_ note: MemberNote) {
        let request = Etcdserverpb.AlarmRequest.with { ($0.action, $0.memberID) = (.get, configuration.memberID.rawValue) }
        propose(request, note)
    }
}
