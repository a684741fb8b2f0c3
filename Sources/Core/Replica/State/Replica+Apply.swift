import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Safeguards
import StateMachine
import Storage

/// Committed entries go into the state, in the order of the log, and their answers to the clients that wait.
extension Replica {
    mutating func apply(into effects: inout Effects) {
        guard output.hasEntriesToApply else { return }
        precondition(!isInstalling && !snapshots.receiving.hasArrived, "no entry is applied to a state that is about to be replaced")
        #if PLANTED_BUGS
            if PlantedBug.isActive(.indexAheadOfData), !state.isReplayed(output.lastToApply) {
                state.store.backend.setAppliedIndex(output.lastToApply, term: raft.term)
                sealOpenBatch(into: &effects)
            }
        #endif
        meter.begin()
        notePosition()
        let firstChange = state.changes.changes.count
        var index = output.firstToApply
        while index <= output.lastToApply {
            let entry = raft.entry(at: index)
            position.beginApplying(entry)
            defer { position.endApplying(applied: state.applied) }
            let outcome: EntryOutcome =
                switch entry.kind {
                case .normal: applyRequest(entry, into: &effects)
                case .configurationChange, .configurationChangeV2: applyConfigurationChange(entry, into: &effects)
                }
            if history.isProvisional { noteInProvisionalHistory(entry, outcome, into: &effects) }
            // The turn has no effect, and the next start applies the entry again.
            guard !state.store.backend.isDamaged else { return }
            state.advance(to: entry)
            index = index.next
            if hasAppliedEnough { break }
        }
        quotas.note(state.changes, from: firstChange, in: state.store, now: now)
        quotas.release(answeredIn: proposals)
        endApplied(through: index.previous, into: &effects)
        state.storePosition()
        raft.applied(through: state.applied)
        if index <= output.lastToApply { raft.takeBackUnapplied() }
        raft.holdApplying(hasAppliedEnough)
        noteNewcomer()
    }

    /// A short entry can change many keys or long values, so the work is bounded by what it has produced. Applying continues when the watches
    /// have the turn's changes, and the database has committed enough. Only the time of an entry depends on this, not its effect.
    var hasAppliedEnough: Bool { state.changes.memoryBytes > configuration.appliedBytesMax || isOverlayFull }

    var isOverlayFull: Bool { state.store.backend.overlayBytes > configuration.overlayBytesMax }

    private mutating func applyRequest(_ entry: Entry, into effects: inout Effects) -> EntryOutcome {
        let isReplayed: Bool = state.isReplayed(entry.index)
        guard !entry.data.isEmpty else {
            applyFence(entry)
            return isReplayed ? .ignored : .barrier
        }
        let data = entry.data.span
        // An entry that the database holds already must not be applied twice (formats.md §4.4).
        guard !isReplayed else {
            if state.replaysV2 { state.replayV2(data, unixTime: unixTime) }
            return .replayed
        }
        guard let request = CommittedRequest(decoding: data) else {
            position.noteRequest(.v2)
            return applyV2(data, into: &effects)
        }
        position.noteRequest(request.kind)
        if request.kind == .v2 { return applyV2(data.subscripted(request.body), into: &effects) }
        guard let waiter = proposals.take(request.id), waiter.ticket != 0 else { return applyWithoutClient(request, entry, into: &effects) }
        return applyAndAnswer(request, entry, waiter, into: &effects)
    }

    /// For a request that another member has received, or whose client has left.
    @inline(__always)
    private mutating func applyWithoutClient(_ request: CommittedRequest, _ entry: Entry, into effects: inout Effects) -> EntryOutcome {
        let data = entry.data.span
        let revision: Int64 = state.store.currentRevision
        let applied: AppliedRequest
        if let call = CallOutcomes.id(in: data) {
            applied = trackedCalls.apply(request, call, entry, to: &state, stamp: stamp, now: now)
        } else {
            var discarded = ByteBuffer()
            applied = state.apply(request, in: data, now: now, stamp: stamp, budget: .none, into: &discarded)
        }
        noteApplied(request, entry, applied.result, answerBytes: 0, into: &effects)
        react(to: applied.notices)
        if abandonedLocks.takeOverdue(request.id), state.store.currentRevision > revision {
            abandonedLocks.noteLateWrite(data.subscripted(request.body), revision: state.store.currentRevision, now: now)
        }
        return applied.result.isFailure ? .ignored : .applied
    }

    @inline(__always)
    private mutating func applyAndAnswer(_ request: CommittedRequest, _ entry: Entry, _ waiter: WaitingClient, into effects: inout Effects)
        -> EntryOutcome
    {
        let data = entry.data.span
        let responses = effects.responses[Int(waiter.loop)]
        let start = responses.bytes.count
        let budget = budgetAtOnce
        let applied = state.apply(request, in: data, now: now, stamp: stamp, budget: budget, into: &responses.bytes)
        let answerBytes = responses.bytes.count - start
        turn.spend(bytes: answerBytes)
        noteApplied(request, entry, applied.result, answerBytes: answerBytes, into: &effects)
        let succeeded: Bool = !applied.result.isFailure
        let askedAt = waiter.deadline - configuration.requestTimeout
        meter.answered(.applied(request.kind), succeeded: succeeded, askedAt: askedAt, now: now)
        if isSlow(askedAt: askedAt) {
            let message = entry.data.slice(Int(request.body.offset), count: request.body.count)
            report(waiter.ticket, waiter.method, message, askedAt: askedAt, answerBytes: answerBytes, in: responses)
        }
        react(to: applied.notices)
        finishAnswer(to: waiter, from: start, in: responses, applied.result, of: request, entry, into: &effects)
        return succeeded ? .answered : .ignored
    }

    /// The state has written its answer from `start` on. That answer is sent now, unless it is long or has to wait for something.
    @inline(__always)
    private mutating func finishAnswer(
        to waiter: WaitingClient, from start: Int, in responses: ResponseBuilder, _ result: AppliedRequest.Result, of request: CommittedRequest,
        _ entry: Entry, into effects: inout Effects
    ) {
        let data = entry.data.span
        let call = CallOutcomes.id(in: data)
        if let gaps = state.store.takeGaps() {
            if let call { trackedCalls.noteLongAnswer(call, at: entry.index, now: now) }
            let outline = AnswerOutline(&responses.bytes, from: start, gaps)
            let client = ClientConnection(loop: waiter.loop, number: waiter.connection)
            return beginLongAnswer(outline, to: ClientStream(loop: waiter.loop, ticket: waiter.ticket), waiter.method, of: client, isApplied: true)
        }
        if let call { trackedCalls.note(call, result, response: responses.bytes, from: start, at: entry.index, now: now) }
        switch result {
        case .answered where waiter.method == .authenticate: loginApplied(request.id, waiter, from: start, into: &effects)
        case .answered where waiter.method == .roleGrantPermission: grantApplied(request, in: data, waiter, from: start, responses)
        case .answered: responses.finishMessage(waiter.ticket, from: start)
        case .answeredAfterCompaction(let revision):
            responses.bytes.truncate(to: start)
            compactions.waiting.append((revision, waiter))
        case .failed(let error):
            // A tracked call has one entry at most. Its proxy sends it anew.
            guard error == .grpc(.authOldRevision), call == nil else { return responses.fail(waiter.ticket, error) }
            do throws(CallError) { try proposeAgain(overtaken: request, in: data, for: waiter) } catch { responses.fail(waiter.ticket, error) }
        }
    }

    mutating func react(to notices: AppliedRequest.Notices) {
        // `isEmpty` would run generic code, because the type is in another module.
        guard notices.rawValue != 0 else { return }
        space.note(notices, state, now: now)
        rollback.note(notices, at: state.applied.next, now: now)
        // A member that rejoins finds announcements in the log that it has made before the takeover.
        if notices.contains(.announced), !sites.isBehind { leadership.isAnnounced = true }
        if notices.contains(.siteLearnt), leadership.isAnnounced, !configuration.site.isEmpty {
            (leadership.isAnnounced, leadership.nextAnnouncement) = (false, now)
        }
        if notices.contains(.clusterVersionSet) { monitors.versions.proposedUntil = now }
    }
}
