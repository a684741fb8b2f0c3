import EtcdBase
import EtcdWire
import MVCC
import Raft
import Safeguards
import StateMachine
import Storage

/// Compactions that are to come, and clients that wait for one.
struct CompactionTracking {
    var automatic: AutoCompactor
    /// Clients that wait until the rows up to a revision have left the database.
    var waiting: [(revision: Int64, client: WaitingClient)] = []

    init(_ rule: AutoCompaction, now: Instant) { automatic = AutoCompactor(rule, now: now) }
}

/// Compactions: `--auto-compaction-mode` proposes them, the store drops their keys from its index in slices, and the background
/// thread removes their rows from the database.
extension Replica {
    /// To be called once, at the start.
    mutating func recallRevisionTimes() {
        guard compactions.automatic.isOn, let row = state.store.backend.value(.meta, key: MetaKey.revisionTimes.bytes) else { return }
        compactions.automatic.recall(row, revision: state.store.currentRevision, now: now, unixOffset: monitors.unixOffset)
        state.space.revisionOfPeriodAgo = compactions.automatic.revisionOfPeriodAgo(now: now)
    }

    /// With every tick. The leader proposes the compaction that `--auto-compaction-mode` asks for.
    mutating func compactByItself() {
        guard compactions.automatic.isOn, isCurrent else { return }
        if let row = compactions.automatic.note(revision: state.store.currentRevision, now: now, unixOffset: monitors.unixOffset) {
            state.store.backend.put(.meta, key: MetaKey.revisionTimes.bytes, value: row)
        }
        state.space.revisionOfPeriodAgo = compactions.automatic.revisionOfPeriodAgo(now: now)
        guard raft.isLeader, let revision = state.expiredRevision else { return }
        if compactions.automatic.takeDue(revision, compactRevision: state.store.compactRevision, now: now) { proposeCompaction(to: revision) }
    }

    mutating func proposeCompaction(to revision: Int64) {
        proposeInternally(Etcdserverpb.CompactionRequest.with { $0.revision = revision }, field: RequestField.compaction, .compact)
    }

    /// Removes some more keys from the index. When that is complete, the background thread gets the rows to delete.
    mutating func advanceCompaction(into effects: inout Effects) {
        guard state.store.needsCompactionTurn, !isInstalling else { return }
        state.store.isCompactionHeld = isCompactionHeld
        let start = meter.time
        let job = state.store.advanceCompaction(budget: isCompactionHeld ? 0 : 5_000)
        meter.compacted(since: start)
        guard let job else { return }
        sealOpenBatch(into: &effects)
        jobs.start(.compact(job), waiter: nil, into: &effects)
    }

    /// Clients still read revisions that the next compaction would remove.
    var isCompactionHeld: Bool {
        guard !longAnswers.isEmpty, let revision = state.store.untouchedCompaction else { return false }
        return longAnswers.holdsCompaction(to: revision, isAwaited: !compactions.waiting.isEmpty, now: now)
    }

    mutating func compactionFinished(_ revision: Int64, _ result: JobResult, into effects: inout Effects) {
        precondition(revision <= state.store.compactRevision, "the index is compacted before the database")
        guard case .compacted(let hash) = result else { preconditionFailure("the driver ends the member if a compaction fails") }
        state.store.compacted(revision, hash: hash)
        corruption.noteCompaction(revision, state.store)
        answerCompactions(through: revision, into: &effects)
    }

    /// The rows of compactions up to `revision` have left the database.
    mutating func answerCompactions(through revision: Int64, into effects: inout Effects) {
        for (waited, waiter) in compactions.waiting where waited <= revision {
            effects.responses[Int(waiter.loop)].answer(waiter.ticket, Etcdserverpb.CompactionResponse.with { $0.header = state.header(stamp) })
        }
        compactions.waiting.removeAll { $0.revision <= revision }
    }
}
