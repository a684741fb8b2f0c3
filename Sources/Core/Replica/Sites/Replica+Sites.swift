import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// The turn and the tick of the sites, and what a leader does for its standby (ARCHITECTURE §5.5).
extension Replica {
    /// A standby gets the entries of so long a time in one message, so that a write costs the leader no work for it.
    private static var standbyInterval: Interval { .milliseconds(10) }

    var hearsLeader: Bool {
        raft.isLeader || raft.leader != .zero && leaderWatch.heardAt.map { now - $0 < configuration.leaderSilenceMin } == true
    }

    /// After a change of the membership, or of the applied takeovers.
    mutating func refreshSites(into effects: inout Effects) {
        sites.refresh(state, joined: published.joined)
        raft.deferredLearners = state.membership.standbys(of: configuration.site).map(\.id)
        reviewStatus(into: &effects)
    }

    mutating func take(_ note: SiteNote, from peer: MemberID, isConfirmed: Bool, into effects: inout Effects) {
        refreshSites(into: &effects)
        sites.take(note, from: peer, isConfirmed: isConfirmed, own: ownState, now: now, into: &effects)
        reviewStatus(into: &effects)
    }

    mutating func apply(_ takeover: Sitepb.Takeover, _ entry: Entry, into effects: inout Effects) {
        _ = raft.applyTakeover(voters: takeover.voters.map { MemberID($0) }, at: entry.index)
        guard state.apply(takeover, entry) else { return }
        state.storeConfiguration(raft.confState)
        sites.hasLeapt = true
        refreshSites(into: &effects)
    }

    /// Part of every turn.
    mutating func tendSites(into effects: inout Effects) {
        if sites.membershipVersion != state.membershipVersion { refreshSites(into: &effects) }
        guard sites.isInUse else { return }
        let timeout: Interval = configuration.electionTimeout
        if sites.surveys.awaitsFirst, sites.surveys.begun == 0 {
            sites.surveys.begin(for: nil, own: ownState, electionTimeout: timeout, now: now, &monitors.calls, into: &effects)
        }
        while var survey = sites.surveys.takeFinished(electionTimeout: timeout, now: now) {
            guard let request = survey.request else { continue }
            survey.states[configuration.memberID] = ownState
            do throws(CallError) { try serveSiteCall(request, survey.states, into: &effects) } catch {
                effects.responses[Int(request.loop)].fail(request.request.ticket, error)
            }
        }
        if sites.order != nil || sites.ownEntry != nil {
            let isLed: Bool = hearsLeader
            sites.carryOutOrder(with: &raft, hearsLeader: isLed, now: now)
        }
        if !sites.waiting.isEmpty { sites.answerTakeovers(hasLeader: raft.leader != .zero, state.header(stamp), now: now, effects.responses) }
        if configuration.neverLeads, raft.isLeader { passLeadershipOn() }
        if sites.sendsAt <= now {
            sites.sendsAt = .distantFuture
            raft.sendDeferredAppends()
        } else if sites.sendsAt == .distantFuture, raft.hasDeferredAppends {
            sites.sendsAt = now + Self.standbyInterval
        }
    }

    /// With every tick, before Raft's heartbeats leave.
    mutating func tickSites(into effects: inout Effects) {
        guard sites.isInUse else { return }
        let peers: Set<MemberID> = sites.takePeersToGreet(raft, connected: monitors.connectedSince)
        if !peers.isEmpty { sites.greet(peers, ownState, into: &effects) }
        sites.remind(now: now, into: &effects)
        sites.revisions.note(state.applied, revision: state.store.currentRevision, now: now)
        guard raft.isLeader else { return }
        sites.ledAt = now
        sites.revisions.forget(before: raft.deferredLearners.compactMap { raft.memberStatus(of: $0)?.confirmedMatch }.min() ?? state.applied)
    }

    /// Such a member may win an election, because it can be the only one with the last entries.
    private mutating func passLeadershipOn() {
        guard raft.transferee == .zero, state.appliedTerm == raft.term, !isInheritingLeases else { return }
        let voters: [MemberStatus] = raft.memberStatuses.filter { !$0.isLearner && $0.silentTicks <= 2 && $0.match > .zero }
        guard let successor = state.membership.successor(among: voters.filter { $0.id != configuration.memberID }) else { return }
        do throws(RaftError) { try raft.transferLeadership(to: successor) } catch { return }
        leadership.expected = (.priority, now)
    }
}
