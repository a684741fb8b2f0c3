import Auth
import EtcdBase
import EtcdWire
import Histories
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import StoreV2

/// Gives `HistoryWatch` its events and the facts about this member, and carries out what it decides.
extension Replica {
    private var lastTakeover: Sitepb.Takeover? { sites.lastConfirmed(inDataWith: state.takeovers) }

    var lineage: Lineage { history.lineage(after: lastTakeover) }

    var lacksData: Bool { isWithoutDatabase || isInstalling || state.membership[configuration.memberID] == nil }

    var isBlank: Bool {
        // A member with a root password adds root and enables authentication without any client.
        let hasClientsUsers: Bool = state.auth.isEnabled && !(state.demandsLogin && state.auth.hasOnlyRoot)
        guard state.store.currentRevision <= 1, !state.v2.isStored, !hasClientsUsers else { return false }
        return state.applied >= committedAtStart && !lacksData
    }

    /// Also for a member that has lost its database, or has just joined.
    var knownMembers: [MemberRecord] { state.membership.sorted + published.joined.filter { state.membership[$0.id] == nil } }

    var historyFacts: HistoryFacts {
        var facts = HistoryFacts()
        facts.fence = sites.fence
        facts.lastTakeover = lastTakeover
        facts.members = knownMembers
        facts.removed = state.membership.removed
        facts.newcomer = raft.newcomer
        facts.isInPast = lacksData || sites.isBehind || state.applied < committedAtStart
        // This searches the entries that are not applied, which may be the whole log while the member is in the past.
        facts.isChangingMembers = !facts.isInPast && raft.holdsConfigurationChange
        facts.term = raft.term
        facts.leader = raft.leader
        facts.isLeaderless = isLeaderless
        facts.hasSeenLeader = raft.isLeader || leaderWatch.heardAt != nil
        facts.isCurrent = isCurrent
        facts.lastEntry = raft.lastKept
        facts.committed = raft.committed
        facts.applied = state.applied
        facts.revision = state.store.currentRevision
        facts.isBlank = isBlank
        facts.requiresLogin = state.auth.isEnabled
        facts.uptime = uptime
        facts.unixSeconds = monitors.unixSeconds(now)
        facts.hasStopped = leadership.stopsAt == .distantFuture
        return facts
    }

    mutating func meet(_ encounter: Encounter, into effects: inout Effects) {
        guard !sites.isFencedForGood else { return }
        noteRelease(in: encounter)
        if encounter.answer == .accepted {
            abandonedLocks.notePeer(encounter.target, isUpstream: encounter.peer.program == .upstream)
            checkRaisedRevision(of: encounter, into: &effects)
        }
        history.note(encounter, historyFacts, now: now)
        weighDisputes(into: &effects)
    }

    /// Raft has refused a message, because the sender's log contradicts this member's.
    mutating func noteContradiction(_ refusal: Refusal, into effects: inout Effects) {
        sites.doubt(refusal.from)
        history.noteContradiction(refusal, term: raft.term, hasSites: sites.isInUse, now: now)
        weighDisputes(into: &effects)
    }

    /// For each entry that is applied while the history is provisional.
    mutating func noteInProvisionalHistory(_ entry: Entry, _ outcome: EntryOutcome, into effects: inout Effects) {
        var revision: Int64 = state.store.currentRevision
        // The leap of a forced start changes no key, and the earlier history has not reached its revision.
        if let leap = state.takeovers.last, leap.onlyRaisesRevision, leap.revision == revision { revision = leap.sharedRevision }
        carryOut(history.note(entry, outcome, revision: revision, isFenced: status.isFenced), into: &effects)
    }

    /// `etcdctl cluster keep`
    mutating func keepOwnHistory(_ request: Sitepb.SiteRequest, into effects: inout Effects) throws(CallError) -> Sitepb.SiteResponse {
        guard !waitsForRaisedRevision else {
            let reason: String = "an upstream member has another revision than this restored member, which cannot be overruled"
            throw .site("\(reason). Follow the advice in this member's log", mayPass: false)
        }
        var kept = try history.keepOwn(request, historyFacts, now: now)
        kept.response.state = ownState
        guard !kept.decisions.isEmpty else { return kept.response }
        carryOut(kept.decisions, into: &effects)
        weighDisputes(into: &effects)
        return kept.response
    }

    /// With every tick, and after each event that may change the verdict.
    mutating func weighDisputes(into effects: inout Effects) {
        if let abstains = history.takeAbstention(now: now) { raft.mayNotLead = abstains || sites.restriction != nil }
        let decisions: [HistoryDecision] = history.review(historyFacts, now: now)
        if !decisions.isEmpty {
            carryOut(decisions, into: &effects)
            reviewStatus(into: &effects)
        }
        // A single voter may serve before every peer has had the time to dial it.
        let mayYetBeDialled: Bool = raft.isOnlyVoter && uptime < configuration.listeningTime
        history.reviewService(isFenced: status.isFenced, isReady: isCurrent && !mayYetBeDialled)
    }

    private mutating func carryOut(_ decisions: [HistoryDecision], into effects: inout Effects) {
        for decision in decisions {
            switch decision {
            case .report(let text): effects.errors.append(text)
            case .store(let change): carryOut(sites.apply(change, now: now), into: &effects)
            case .exit(let reason): effects.fatal = reason
            case .stop:
                answerOwnRemovals(into: &effects)
                leadership.stopsAt = .distantFuture
                effects.stopped = true
            }
        }
    }

    /// For a week after a restore, clients may come back that have seen later revisions than the cluster has.
    var wasRewoundLately: Bool {
        guard let time = configuration.origin?.rewoundAt, time > 0 else { return false }
        return monitors.unixSeconds(now) - 7 * 86_400 < time
    }
}
