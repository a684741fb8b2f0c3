import EtcdBase
import Raft
import StateMachine

/// No write is left in doubt: a proposal that a fence has overtaken is proposed again (ARCHITECTURE §5.4).
extension Replica {
    mutating func applyFence(_ entry: Entry) {
        if entry.term > state.appliedTerm { leaseLeadership.noteEnd(of: state.appliedTerm, now: now) }
        fences.applied(entry, after: state.appliedTerm)
        if !state.isReplayed(entry.index) { state.confirmTakeovers() }
    }

    /// To be called after entries were applied among which was a fence. Tells the parts that wait for one.
    mutating func passFence(into effects: inout Effects) {
        let beginsTerm = fences.pass()
        holdLostProposals(into: &effects)
        refuseTrackedCalls(into: &effects)
        trackedCalls.answerInquiries(callWindow, now: now, effects.responses)
        monitors.changes.noteFence(
            LogPosition(index: fences.last, term: state.appliedTerm), beginsTerm: beginsTerm, now: now, tick: configuration.tick)
        proposeToRaft(into: &effects)
    }

    private mutating func holdLostProposals(into effects: inout Effects) {
        let fences = fences
        let (count, left) = proposals.holdLost(fence: fences.last, of: state.appliedTerm) {
            fences.isCancelled(ClientStream(loop: $0.loop, ticket: $0.ticket))
        }
        counted.repeatedProposals += UInt64(count)
        for client in left { effects.responses[Int(client.loop)].audit?.end(client.ticket, code: 1) }
    }

    mutating func proposeToRaft(into effects: inout Effects) {
        if proposals.hasTracked, !callWindow.isOpen { refuseTrackedCalls(into: &effects) }
        if proposals.hasHeld, raft.leader != .zero { dropCancelledProposals(into: &effects) }
        proposals.propose(to: &raft, applied: positionOfProposals, now: now, holdingUntil: now + configuration.requestTimeout)
    }

    /// A write whose client has given up while it waited for a leader could overwrite a later one.
    private mutating func dropCancelledProposals(into effects: inout Effects) {
        let fences: FenceTracking = fences
        let left: [WaitingClient] = proposals.dropHeld { fences.isCancelled(ClientStream(loop: $0.loop, ticket: $0.ticket)) }
        for client in left { effects.responses[Int(client.loop)].audit?.end(client.ticket, code: 1) }
    }

    /// The last applied entry. It has no term while a proposal would be left in doubt: before the leader has said whether it keeps fences, and while a
    /// snapshot is on its way into the state, since the entries before that will never be applied here.
    var positionOfProposals: LogPosition {
        LogPosition(index: state.applied, term: raft.awaitsHeartbeat || isInstalling || snapshots.receiving.hasArrived ? .zero : state.appliedTerm)
    }

    /// A message to or from `member` may be lost.
    mutating func doubtProposals(to member: MemberID) {
        if member == leadership.last, proposals.hasForwarded { fences.doubtProposals() }
    }

    /// Part of every turn.
    mutating func requestFence() {
        guard fences.isWanted || trackedCalls.hasInquiries, fences.nextRequest <= now else { return }
        let isAwaited = trackedCalls.awaitsFence(applied: state.applied)
        guard fences.takeRequest(hasForwarded: proposals.hasForwarded, isAwaited: isAwaited, now: now, tick: configuration.tick) else { return }
        raft.proposeFence(after: state.applied)
    }

    /// A snapshot has taken the place of entries.
    mutating func forgetFences(into effects: inout Effects) {
        proposals.forgetInFlight()
        monitors.changes.forgetUnderWay()
        fences.forget(through: state.applied)
        leaseLeadership.noteEnd(of: .zero, now: now)
        trackedCalls.forget(through: state.applied)
        refuseTrackedCalls(into: &effects)
        trackedCalls.answerInquiries(callWindow, now: now, effects.responses)
    }
}
