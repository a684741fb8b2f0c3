import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine

/// Gives `SiteTracking` its events, and carries out what it decides (ARCHITECTURE §5.5).
extension Replica {
    private var hearsLeader: Bool {
        raft.isLeader || raft.leader != .zero && leaderWatch.heardAt.map { now - $0 < configuration.leaderSilenceMin } == true
    }

    /// Empty unless this member leads.
    var standbys: [Etcdserverpb.Standby] { sites.standbys(raft, applied: state.applied, revision: state.store.currentRevision, now: now) }

    mutating func carryOut(_ output: SiteOutput, into effects: inout Effects) {
        if let memory = output.memory { effects.siteMemory = memory }
        for message in output.messages { effects.messages.append(OutgoingMessage(message: message, after: nil)) }
        for (peer, survey) in output.questions { monitors.calls.ask(peer, .peerState, for: .state(survey: survey), into: &effects) }
        effects.warnings += output.warnings
        effects.errors += output.errors
        for (call, result) in output.answers { answer(call, result, into: &effects) }
    }

    /// To be called once, at the start.
    mutating func beginSites() {
        sites.refresh(state.membership, version: state.membershipVersion, applied: state.takeovers, joined: published.joined)
        if published.joined.isEmpty { published.joined = sites.rejoinedMembers }
        var none: Effects = Effects(loops: 0)
        refreshSites(into: &none)
        sites.requireFirstSurvey()
    }

    /// After a change of the membership, or of the applied takeovers.
    private mutating func refreshSites(into effects: inout Effects) {
        sites.refresh(state.membership, version: state.membershipVersion, applied: state.takeovers, joined: published.joined)
        raft.deferredLearners = state.membership.standbys(of: configuration.site).map(\.id)
        reviewStatus(into: &effects)
    }

    @inline(__always)
    mutating func refreshSitesIfOutdated(into effects: inout Effects) {
        if sites.membershipVersion != state.membershipVersion { refreshSites(into: &effects) }
    }

    // MARK: Peers

    /// Whether Raft may see a peer's message. A note about sites is taken here, and a takeover or a dispute keeps some peers out.
    @inline(__always)
    mutating func passesSafeguards(_ message: Message, isConfirmed: Bool, into effects: inout Effects) -> Bool {
        if message.term == Term(1), let note = message.siteNote {
            take(note, from: message.from, isConfirmed: isConfirmed, into: &effects)
            return false
        }
        if sites.isInUse, !sites.admits(message, isConfirmed: isConfirmed, term: raft.term, hearsLeader: hearsLeader) { return false }
        if raisedRevision.isOpen, raisedRevision.differing.contains(message.from) { return false }
        return !history.isOpen || !history.ignores(message, now: now)
    }

    mutating func take(_ note: SiteNote, from peer: MemberID, isConfirmed: Bool, into effects: inout Effects) {
        refreshSites(into: &effects)
        carryOut(sites.take(note, from: peer, isConfirmed: isConfirmed, own: ownState, now: now), into: &effects)
        reviewStatus(into: &effects)
    }

    mutating func surveyAnswered(_ survey: UInt64, by peer: MemberID, _ answer: PeerAnswer, into effects: inout Effects) {
        guard let theirs = sites.surveyAnswered(survey, by: peer, answer.successfulBody) else { return }
        take(.greeting(theirs), from: peer, isConfirmed: true, into: &effects)
    }

    // MARK: Takeovers

    mutating func apply(_ takeover: Sitepb.Takeover, _ entry: Entry, into effects: inout Effects) {
        _ = raft.applyTakeover(voters: takeover.voters.map { MemberID($0) }, at: entry.index)
        guard state.apply(takeover, entry) else { return }
        state.storeConfiguration(raft.confState)
        sites.takeoverApplied()
        refreshSites(into: &effects)
    }

    /// Keeps this turn's changes from the watchers if their history has ended. After a takeover all watchers have to list again.
    @inline(__always)
    mutating func dropEventsOfEndedHistory() {
        if sites.hasLeapt {
            watches.hub.restored(revision: state.store.currentRevision)
            sites.watchersRestarted()
            state.forgetChanges()
        } else if status.isFenced, sites.isFencedForGood {
            state.forgetChanges()
        }
    }

    private mutating func campaignIfOrdered() {
        let due: Sitepb.Order? = sites.dueOrder(term: raft.term, ownEntry: raft.takeoverIndex, hearsLeader: hearsLeader, now: now)
        guard let order = due, let takeover = order.takeover else { return }
        raft.learnCommit(of: LogPosition(index: LogIndex(order.commitIndex), term: Term(order.commitTerm)))
        let entry: Bytes = ConfigurationChange(takeover: takeover.encoded()).encodedV1()
        guard raft.takeOver(with: takeover.voters.map { MemberID($0) }, in: Term(order.newTerm), entry: entry) else { return }
        sites.campaignBegan(ownEntry: raft.takeoverIndex)
    }

    // MARK: The turn and the tick

    /// Part of every turn.
    mutating func tendSites(into effects: inout Effects) {
        refreshSitesIfOutdated(into: &effects)
        guard sites.isInUse else { return }
        if sites.isFirstSurveyDue { carryOut(sites.beginFirstSurvey(own: ownState, now: now), into: &effects) }
        continueSiteCalls(into: &effects)
        campaignIfOrdered()
        if let output = sites.answerTakeovers(hasLeader: raft.leader != .zero, now: now) { carryOut(output, into: &effects) }
        if configuration.neverLeads, raft.isLeader { passLeadershipOn() }
        if sites.takeStandbyTurn(hasEntries: raft.hasDeferredAppends, now: now) { raft.sendDeferredAppends() }
    }

    /// With every tick, before Raft's heartbeats leave.
    mutating func tickSites(into effects: inout Effects) {
        guard sites.isInUse else { return }
        carryOut(sites.tick(raft, own: ownState, connected: monitors.connectedSince, now: now), into: &effects)
    }

    /// Such a member may win an election, because it can be the only one with the last entries.
    private mutating func passLeadershipOn() {
        guard raft.transferee == .zero, state.appliedTerm == raft.term, !isInheritingLeases else { return }
        let voters: [RaftMemberStatus] = raft.memberStatuses.filter { !$0.isLearner && $0.silentTicks <= 2 && $0.match > .zero }
        guard let successor = state.membership.successor(among: voters.filter { $0.id != configuration.memberID }) else { return }
        do throws(RaftError) { try raft.transferLeadership(to: successor) } catch { return }
        leadership.expected = (.priority, now)
    }
}
