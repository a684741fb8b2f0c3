import EtcdBase
import EtcdWire
import Raft

/// What this member knows about fences, and whether it needs one (`Raft/Node/RaftNode+Fences.swift`).
struct FenceTracking {
    /// The last fence that is applied. After a start or a snapshot, the last entry that may have been one.
    var last: LogIndex
    /// `last` was applied in this turn, and what follows from that is still to be done.
    var isNew = false
    /// Among the fences of this turn is the first entry of a term.
    var beginsTerm = false
    /// The term of the entries before those of the term that is applied now.
    var previousTerm = Term.zero
    /// A message to the leader may be lost.
    var isWanted = false
    var nextRequest = Instant(nanoseconds: .min)

    /// Calls that clients have cancelled, in the present and in the previous request timeout. They are not proposed again.
    private var cancelled: (recent: Set<ClientStream>, older: Set<ClientStream>) = ([], [])
    private var nextAging = Instant(nanoseconds: .min)
    private static let cancelledMax = 1 << 16

    init(last: LogIndex) { self.last = last }

    mutating func noteCancelled(_ call: ClientStream) { if cancelled.recent.count < Self.cancelledMax { cancelled.recent.insert(call) } }

    func isCancelled(_ call: ClientStream) -> Bool { cancelled.recent.contains(call) || cancelled.older.contains(call) }

    mutating func age(now: Instant, requestTimeout: Interval) {
        guard nextAging <= now else { return }
        cancelled = ([], cancelled.recent)
        nextAging = now + requestTimeout
    }
}

/// No write is left in doubt: a proposal that a fence has overtaken is proposed again (ARCHITECTURE §5.11).
extension Replica {
    mutating func applyFence(_ entry: Entry) {
        if entry.term > state.appliedTerm {
            (fences.previousTerm, fences.beginsTerm) = (state.appliedTerm, true)
            noteEnd(of: state.appliedTerm)
        }
        (fences.last, fences.isNew) = (entry.index, true)
    }

    /// To be called after entries were applied among which was a fence.
    mutating func passFence(into effects: inout Effects) {
        (fences.isNew, fences.isWanted) = (false, false)
        holdLostProposals(into: &effects)
        refuseTrackedCalls(into: &effects)
        answerInquiries(into: &effects)
        // Membership changes have no effect when they are applied again.
        let next = exchange(&fences.beginsTerm, with: false) ? now : now + configuration.tick
        for position in monitors.changes.indices { monitors.changes[position].nextAttempt = min(next, monitors.changes[position].nextAttempt) }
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
        if proposals.hasTracked, !tracksCalls { refuseTrackedCalls(into: &effects) }
        // While a snapshot is on its way into the state, the entries before it will never be applied here.
        let term = isInstalling || snapshots.receiving.hasArrived ? .zero : state.appliedTerm
        proposals.propose(
            to: &raft, applied: LogPosition(index: state.applied, term: term), now: now, holdingUntil: now + configuration.requestTimeout)
    }

    /// A message to or from `member` may be lost.
    mutating func doubtProposals(to member: MemberID) {
        if member == leadership.last, proposals.hasForwarded { fences.isWanted = true }
    }

    /// Part of every turn. A member asks at most once in a tick, since each fence makes others propose again.
    mutating func requestFence() {
        guard fences.isWanted || !inquiries.isEmpty, fences.nextRequest <= now else { return }
        if !proposals.hasForwarded { fences.isWanted = false }
        // No fence is certain to follow an index that this member has not reached.
        let applied = state.applied.rawValue
        guard fences.isWanted || inquiries.contains(where: { $0.call.after <= applied }) else { return }
        fences.nextRequest = now + configuration.tick
        raft.proposeFence(after: state.applied)
    }

    /// A snapshot has taken the place of entries.
    mutating func forgetFences(into effects: inout Effects) {
        proposals.forgetInFlight()
        (fences.last, fences.previousTerm) = (state.applied, .zero)
        noteEnd(of: .zero)
        outcomes = CallOutcomes(configuration, completeAfter: state.applied)
        refuseTrackedCalls(into: &effects)
        answerInquiries(into: &effects)
    }
}
