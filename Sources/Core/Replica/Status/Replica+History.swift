import Auth
import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import StoreV2

/// Gives `HistoryRule` the facts about this member, and carries its verdict out.
extension Replica {
    private var descent: Descent { sites.memory.descent(of: configuration.origin) }

    /// In this member's data. One that is shut out knows later takeovers than that has.
    private var lastTakeover: Sitepb.Takeover? { (sites.isShutOut ? state.takeovers : sites.known).last(where: \.confirmed) }

    var lineage: Lineage { Lineage(configuration.origin, takeover: lastTakeover, descent: descent) }

    var lacksData: Bool { isWithoutDatabase || isInstalling || state.membership[configuration.memberID] == nil }

    var isBlank: Bool {
        // A member with a root password adds root and enables authentication without any client.
        let hasClientsUsers: Bool = state.auth.isEnabled && !(state.demandsLogin && state.auth.hasOnlyRoot)
        guard state.store.currentRevision <= 1, !state.v2.isStored, !hasClientsUsers else { return false }
        return state.applied >= committedAtStart && !lacksData
    }

    /// Also for a member that has lost its database, or has just joined.
    var knownMembers: [ClusterMember] { state.membership.sorted + published.joined.filter { state.membership[$0.id] == nil } }

    var ownHistory: MemberHistory {
        var own = MemberHistory(configuration.memberID)
        own.directory = configuration.directory
        own.origin = configuration.origin
        own.descent = descent
        own.lineage = lineage
        own.shutOut = Set(lastTakeover?.shutOut.map { MemberID($0) } ?? [])
        own.list(knownMembers)
        own.removed = state.membership.removed.subtracting(sites.memory.provisionallyRemoved(configuration.origin))
        own.leader = raft.leader == .zero ? nil : raft.leader
        own.isBlank = isBlank
        own.requiresLogin = state.auth.isEnabled
        own.isFenced = sites.status?.isFenced == true
        own.isNewcomer = !history.isInService
        if own.isNewcomer || own.leader == nil { own.lastWriteSeconds = history.lastWriteSeconds }
        if history.splitBrain != nil { own.revision = state.store.currentRevision }
        let isInPast: Bool = lacksData || sites.isBehind || state.applied < committedAtStart
        guard !isInPast, own.hasSeenStart(of: own.id) else { return own }
        own.view = raft.holdsConfigurationChange ? .changing : .settled
        own.isOnlyVoter = own.view == .settled && own.voters.subtracting([raft.newcomer]) == [own.id]
        return own
    }

    var historyEvidence: Evidence { history.disputes.evidence(for: ownStanding, now: now) }

    private var ownStanding: Standing {
        var own = Standing(ownHistory)
        own.isLeaderless = isLeaderless
        own.revision = state.store.currentRevision
        own.rivals = sites.memory.rivals
        own.overruledRivals = sites.memory.overruledRivals
        // A stored fence expires if the recovery does not answer after a restart. Otherwise stopping a mistaken recovery would not undo it.
        // The monotonic clock counts from the boot of the machine.
        let mayFollowPowerCut: Bool = now.nanoseconds < Disputes.machineBootTime.nanoseconds
        let fenceHolds: Bool = history.hasMetRecovery || uptime < Disputes.bootTime || mayFollowPowerCut
        if sites.memory.supersededAt != 0, fenceHolds { own.supersededAt = MemberID(sites.memory.supersededAt) }
        let last: LogPosition = raft.lastKept
        // The first leader has term 2.
        own.hasHadLeader = last.term != Term(1) || raft.isLeader || leaderWatch.heardAt != nil
        // An entry that is not applied yet may be a write that another member has acknowledged.
        let hasAppliedAll: Bool = state.applied == last.index && (isCurrent || isLeaderless)
        own.hasNothingToLose = last.term <= Term(1) || own.history.isBlank && hasAppliedAll
        return own
    }

    mutating func meet(_ encounter: Encounter, into effects: inout Effects) {
        guard !sites.isFencedForGood else { return }
        // A site of an earlier release does not say in its refusal that it has taken over.
        if case .removed = encounter.answer, sites.isInUse, !status.isFenced {
            monitors.calls.ask(encounter.target, .peerState, for: .state(survey: 0), into: &effects)
        }
        history.disputes.note(encounter, own: ownHistory, now: now)
        history.isOpen = true
        weighDisputes(into: &effects)
    }

    /// With every tick.
    mutating func weighDisputes(into effects: inout Effects) {
        history.isPublicationDue = true
        if let end = history.abstainsUntil {
            raft.mayNotLead = now < end || sites.status != nil
            if end <= now { history.abstainsUntil = nil }
        }
        history.sample(revision: state.store.currentRevision, unixSeconds: monitors.unixSeconds(now))
        if isLeaderless { history.isInService = false }
        // A member that is fenced for good keeps running, because its data may have yet to be exported.
        let hasQuestion: Bool = (history.isOpen || status.isFenced) && !sites.isFencedForGood
        if hasQuestion, leadership.stopsAt != .distantFuture { applyHistoryRules(into: &effects) }
        reviewService()
    }

    /// Runs after the rules, so that a member is checked as a newcomer before it enters service.
    private mutating func reviewService() {
        // A single voter may serve before every peer has had the time to dial it.
        let mayYetBeDialled: Bool = raft.isOnlyVoter && uptime < configuration.listeningTime
        if history.isDiverged || status.isFenced || history.isProvisional {
            history.isInService = false
        } else if isCurrent, !mayYetBeDialled {
            history.isInService = true
            history.disputes.noteService()
        }
    }

    private mutating func applyHistoryRules(into effects: inout Effects) {
        history.disputes.age(removed: state.membership.removed, term: raft.term, now: now)
        keep(historyEvidence.descent, into: &effects)
        let evidence: Evidence = historyEvidence
        let texts = VerdictTexts(evidence, among: knownMembers, keepCommand: sites.configuration.keepCommand)
        switch history.weigh(evidence, texts, now: now, into: &effects) {
        case .goOn, .wait:
            sites.liftFence(into: &effects)
            rememberRivals(evidence.splitBrain, into: &effects)
        case .stayFenced, .ignoreForce: break
        case .exit(let reason): effects.fatal = texts.text(reason)
        case .removed(let peer, let spare):
            if let spare { effects.errors.append("\(Advice.replacedBySpare). The spare is member \(spare.hex)") }
            effects.errors.append("the member has been permanently removed from the cluster, says member \(peer.hex)")
            answerOwnRemovals(into: &effects)
            leadership.stopsAt = .distantFuture
            effects.stopped = true
        case .yielded(let peer):
            let shared: Int64 = history.isProvisional ? state.store.currentRevision : 0
            sites.noteFence(by: evidence.rivals, into: &effects)
            sites.fence(because: texts.yielded(to: peer), sharedRevision: shared, now: now, into: &effects)
        case .takenOver(let peer, let shared):
            sites.noteFence(by: evidence.rivals, into: &effects)
            sites.fence(because: texts.takenOver(by: peer), sharedRevision: shared, now: now, into: &effects)
        case .superseded(let peer, let shared):
            history.hasMetRecovery = true
            sites.noteFence(by: evidence.rivals, into: &effects)
            sites.fence(supersededAt: peer, sharedRevision: shared, now: now, into: &effects)
        }
        reviewStatus(into: &effects)
    }

    private mutating func rememberRivals(_ encounters: [Encounter], into effects: inout Effects) {
        let rivalsMax: Int = 16
        let stored: [UInt64] = sites.memory.rivals
        let current: [UInt64] = Set(encounters.filter(\.peer.isRecovery).map(\.peer.fingerprint)).ordered()
        let rivals = [UInt64]((current + stored.filter { !current.contains($0) }).prefix(rivalsMax))
        if rivals != stored { sites.remember(into: &effects) { $0.rivals = rivals } }
    }

    // MARK: A provisional recovery

    /// A request has succeeded. `isAwaited`: by a client of this member.
    mutating func confirmHistory(by kind: CommittedRequest.Kind, _ entry: Entry, isAwaited: Bool, into effects: inout Effects) {
        let firstRevision: Int64 = max(descent.ancestors.first?.sharedRevision ?? 0, configuration.origin?.revision ?? 0)
        let hasChangedKeys: Bool = state.store.currentRevision > firstRevision
        if kind.isClientWrite(isAwaited: isAwaited, hasChangedKeys: hasChangedKeys) { confirmHistory(by: entry, into: &effects) }
    }

    /// A client's write is applied. The driver stores what follows from it before the client gets its answer.
    mutating func confirmHistory(by entry: Entry, into effects: inout Effects) {
        guard entry.term > history.provisionalTerm, !status.isFenced else { return }
        var confirmed: Descent = descent
        confirmed.provisionalTerm = 0
        keep(confirmed, into: &effects)
    }

    /// At the first entry of a forced history, all of its parent's are applied.
    mutating func noteSharedRevision(before entry: Entry, into effects: inout Effects) {
        var noted: Descent = descent
        guard entry.term > history.provisionalTerm, noted.ancestors.first?.sharedRevision == 0, !state.isReplayed(entry.index) else { return }
        noted.ancestors[0].sharedRevision = state.store.currentRevision
        keep(noted, into: &effects)
    }

    private mutating func keep(_ changed: Descent, into effects: inout Effects) {
        guard changed != descent else { return }
        history.provisionalTerm = Term(changed.provisionalTerm)
        sites.remember(into: &effects) { memory in
            memory.descent = changed
            if !changed.isProvisional { memory.forcedOut = [] }
        }
    }

    /// For a week after a restore, clients may come back that have seen later revisions than the cluster has.
    var wasRewoundLately: Bool {
        guard let time = configuration.origin?.rewoundAt, time > 0 else { return false }
        return monitors.unixSeconds(now) - 7 * 86_400 < time
    }
}

extension CommittedRequest.Kind {
    /// Members propose some kinds by themselves too. Those count at the member where a client waits for the answer.
    fileprivate func isClientWrite(isAwaited: Bool, hasChangedKeys: Bool) -> Bool {
        switch self {
        case .put, .leaseGrant: true
        case .deleteRange, .txn: hasChangedKeys
        case .leaseRevoke, .authEnable, .authDisable, .authUserAdd, .authUserDelete, .authUserChangePassword, .authUserGrantRole,
            .authUserRevokeRole, .authRoleAdd, .authRoleDelete, .authRoleGrantPermission, .authRoleRevokePermission:
            isAwaited
        case .none, .v2, .range, .alarm, .leaseCheckpoint, .authenticate, .authStatus, .authUserGet, .authUserList, .authRoleGet, .authRoleList,
            .compaction, .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet, .downgradeVersionTest:
            false
        }
    }
}

extension V2Request {
    /// Members describe themselves and the cluster's version below `/0`.
    var isClientWrite: Bool { [.put, .post, .delete].contains(method) && !V2Path(path).isInside(V2Path("/0")) }
}
