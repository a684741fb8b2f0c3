import Auth
import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StoreV2

/// Gives `Disputes` the facts about this member, and carries its verdict out.
extension Replica {
    private var descent: Descent { sites.memory.descent(of: configuration.origin) }

    /// In this member's data. One that is shut out knows later takeovers than that has.
    private var lastTakeover: Sitepb.Takeover? { (sites.isShutOut ? state.takeovers : sites.known).last(where: \.confirmed) }

    var lineage: Lineage { Lineage(configuration.origin, takeover: lastTakeover, descent: descent) }

    var lacksData: Bool { isWithoutDatabase || isInstalling || state.membership[configuration.memberID] == nil }

    var isBlank: Bool {
        guard state.store.currentRevision <= 1, !state.v2.isStored, !state.auth.isEnabled else { return false }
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
        own.isFenced = sites.status?.isFenced == true
        let isInPast: Bool = lacksData || sites.isBehind || state.applied < committedAtStart
        guard !isInPast, own.hasSeenStart(of: own.id) else { return own }
        own.view = raft.holdsConfigurationChange ? .changing : .settled
        own.isOnlyVoter = own.view == .settled && own.voters.subtracting([raft.newcomer]) == [own.id]
        return own
    }

    private var ownStanding: Disputes.Own {
        var own = Disputes.Own(ownHistory, isCurrent ? .current : isLeaderless ? .lost : .awaited)
        let last: LogPosition = raft.lastKept
        // The first leader has term 2.
        own.hasHadLeader = last.term != Term(1) || raft.isLeader || leaderWatch.heardAt != nil
        // An entry that is not applied yet may be a write that another member has acknowledged.
        let hasAppliedAll: Bool = state.applied == last.index && own.contact != .awaited
        own.hasNothingToLose = last.term <= Term(1) || own.history.isBlank && hasAppliedAll
        return own
    }

    mutating func meet(_ encounter: Encounter, into effects: inout Effects) {
        guard !status.isFenced else { return }
        // A site of an earlier release does not say in its refusal that it has taken over.
        if case .removed = encounter.answer, sites.isInUse {
            monitors.calls.ask(encounter.target, .peerState, for: .state(survey: 0), into: &effects)
        }
        let own: Disputes.Own = ownStanding
        history.disputes.note(encounter, own, now: now)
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
        // A fenced member stays, because its data may have yet to be exported.
        guard history.isOpen, !status.isFenced, leadership.stopsAt != .distantFuture else { return }
        history.disputes.age(removed: state.membership.removed, term: raft.term, now: now)
        var own: Disputes.Own = ownStanding
        own.history.descent = history.disputes.descent(of: own.history)
        keep(own.history.descent, into: &effects)
        let texts = VerdictTexts(own.history, among: knownMembers)
        switch history.weigh(own, texts, now: now, into: &effects) {
        case .goOn, .wait: break
        case .exit(let reason): effects.fatal = texts.text(reason)
        case .removed(let peer, let spare):
            if let spare { effects.errors.append("\(Advice.replacedBySpare). The spare is member \(spare.hex)") }
            effects.errors.append("the member has been permanently removed from the cluster, says member \(peer.hex)")
            leadership.stopsAt = .distantFuture
            effects.stopped = true
        case .yielded(let peer, let others):
            let shared: Int64 = history.isProvisional ? state.store.currentRevision : 0
            sites.fence(because: texts.yielded(to: peer), with: others, sharedRevision: shared, now: now, into: &effects)
        case .superseded(let peer, let shared):
            sites.fence(because: texts.superseded(at: peer, sharedRevision: shared), sharedRevision: shared, now: now, into: &effects)
        }
        reviewStatus(into: &effects)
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
