import Auth
import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StoreV2

/// The member's status, and what `Disputes` decides.
extension Replica {
    /// To be called when one of the causes below may have changed. The first that holds decides.
    mutating func reviewStatus(into effects: inout Effects) {
        let next: ServiceStatus =
            if let status = sites.status { status } else if isWithoutDatabase { .rebuilding } else if history.isDiverged {
                .diverged
            } else if corruption.isContested { .contested } else if early.hasCaughtUp { .serving } else { .starting }
        guard next != status else { return }
        precondition(status.mayBecome(next), "\(status) cannot become \(next)")
        (status, raft.mayNotLead) = (next, sites.status != nil)
        guard next.isFenced else { return }
        // Their entries stay in this member's data, and are in no cluster.
        while let client = proposals.takeExpired(now: .distantFuture) {
            if client.ticket != 0 { effects.responses[Int(client.loop)].fail(client.ticket, client.method, .timeout) }
        }
        raft.withdraw()
    }

    /// The state is not one of the past, through which the member goes after a start.
    var isCurrent: Bool { early.hasCaughtUp && raft.leader != .zero && state.appliedTerm == raft.term && !isInstalling && !isWithoutDatabase }

    /// Of this member's data. One that is shut out knows later takeovers than that has.
    var lineage: Lineage { Lineage(history.disputes.origin, takeover: (sites.isShutOut ? state.takeovers : sites.known).last(where: \.confirmed)) }

    /// What this member tells others about itself.
    var ownState: Sitepb.MemberState {
        var own: Sitepb.MemberState = Sitepb.MemberState()
        (own.id, own.term, own.leader) = (configuration.memberID.rawValue, raft.term.rawValue, raft.leader.rawValue)
        let ledAt: Instant? = raft.isLeader ? now : [leaderWatch.heardAt, sites.ledAt].compactMap(\.self).max()
        (own.silenceMilliseconds, own.hasHeardLeader) = ((now - (ledAt ?? leadership.startedAt)).milliseconds, ledAt != nil)
        (own.lastIndex, own.lastTerm) = (raft.lastKept.index.rawValue, raft.lastKept.term.rawValue)
        (own.commitIndex, own.commitTerm) = (raft.committed.rawValue, raft.term(at: raft.committed)?.rawValue ?? 0)
        (own.appliedIndex, own.appliedTerm, own.revision) = (state.applied.rawValue, state.appliedTerm.rawValue, state.store.currentRevision)
        (own.voters, own.holdsTakeover, own.members) = (state.membership.votersSum, raft.holdsTakeover, state.membership.sorted.map(\.id.rawValue))
        // Also for a member that has lost its database, or has just joined.
        own.listed = (state.membership.sorted + published.joined.filter { state.membership[$0.id] == nil }).map(\.message)
        own.lacksData = isWithoutDatabase || isInstalling || state.membership[configuration.memberID] == nil
        own.blank = own.revision <= 1 && !state.v2.isStored && !state.auth.isEnabled && state.applied >= committedAtStart && !own.lacksData
        (own.lacksRoom, own.rewoundAt) = (raft.report.isDiskLow || !state.fitsQuota(0), history.disputes.origin?.rewoundAt ?? 0)
        return sites.completed(own)
    }

    mutating func meet(_ encounter: Encounter, into effects: inout Effects) {
        if case .successor(let theirs) = encounter.finding { return take(.greeting(theirs), from: encounter.peer, isConfirmed: true, into: &effects) }
        // A site of an earlier release does not say in its refusal that it has taken over.
        if case .removed = encounter.finding, sites.isInUse, !status.isFenced {
            monitors.calls.ask(encounter.peer, .peerState, for: .state(survey: 0), into: &effects)
        }
        history.disputes.note(encounter, leader: raft.leader, now: now)
        history.isOpen = true
        weighDisputes(into: &effects)
    }

    /// With every tick.
    mutating func weighDisputes(into effects: inout Effects) {
        // A fenced member stays, because its data may have yet to be exported.
        guard history.isOpen, !status.isFenced, leadership.stopsAt != .distantFuture else { return }
        let contact: Disputes.Contact = isCurrent ? .current : isLeaderless ? .lost : .awaited
        switch history.weigh(ownState, contact, removed: state.membership.removed, now: now, into: &effects) {
        case .goOn, .diverged: break
        case .fenced(let reason, let others): sites.fence(because: reason, with: others, now: now, into: &effects)
        case .exit(let text): effects.fatal = text
        case .removed(let peer, let spare):
            if let spare { effects.errors.append("\(Advice.replacedBySpare). The spare is member \(spare.hex)") }
            effects.errors.append("the member has been permanently removed from the cluster, says member \(peer.hex)")
            (leadership.stopsAt, effects.stopped) = (.distantFuture, true)
        }
        reviewStatus(into: &effects)
    }

    /// For a week after a restore, clients may come back that have seen later revisions than the cluster has.
    var wasRewoundLately: Bool {
        guard let time = history.disputes.origin?.rewoundAt, time > 0 else { return false }
        return monitors.unixSeconds(now) - 7 * 86_400 < time
    }
}

/// The disputes with peers, their last verdict, and when the log is told of them.
struct HistoryWatch {
    var disputes: Disputes
    /// There may be something to weigh.
    var isOpen: Bool = false
    private(set) var isDiverged: Bool = false
    private(set) var peers: Int = 0
    private var nextLine: Instant = .distantFuture

    init(_ configuration: ReplicaConfiguration) { disputes = Disputes(origin: configuration.origin, patience: configuration.patience) }

    mutating func weigh(
        _ own: Sitepb.MemberState, _ contact: Disputes.Contact, removed: Set<MemberID>, now: Instant, into effects: inout Effects
    ) -> Disputes.Verdict {
        disputes.age(removed: removed, term: Term(own.term), now: now)
        let verdict: Disputes.Verdict = disputes.verdict(own, contact)
        let reason: String? = if case .diverged(let text) = verdict { text } else { nil }
        // Where a claim is true, the other peers soon repeat it.
        if exchange(&peers, with: disputes.peers.count) < peers { nextLine = min(nextLine, now + .milliseconds(500)) }
        if reason != nil && !isDiverged || nextLine <= now {
            effects.errors += reason.map { [$0] } ?? disputes.complaints(own)
            nextLine = now + .seconds(30)
        }
        (isOpen, isDiverged) = (peers > 0, reason != nil)
        if !isOpen { nextLine = .distantFuture }
        return verdict
    }
}
