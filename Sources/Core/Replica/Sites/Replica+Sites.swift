import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft

/// The turn and the tick of the sites, and what a leader does for its standby (ARCHITECTURE §5.16).
extension Replica {
    /// A standby gets the entries of so long a time in one message, so that a write costs the leader no work for it.
    private static var standbyInterval: Interval { .milliseconds(10) }

    /// To be called once, at the start.
    mutating func beginSites() {
        refreshSites()
        if sites.isBehind, published.joined.isEmpty {
            published.joined = sites.memory.members.map(ClusterMember.init)
            refreshSites()
        }
        if sites.isShutOut { raft.withdraw() }
        // Another site may have taken over while this member was down.
        sites.awaitsPeers = sites.isInUse && !sites.isShutOut && state.membership.members.values.contains { !$0.site.isEmpty }
    }

    /// After a change of the membership, or of what is known about takeovers.
    mutating func refreshSites() {
        sites.update(applied: state.takeovers, members: state.membership.sorted + published.joined, me: configuration.memberID)
        sites.membershipVersion = state.membershipVersion
        raft.mayNotLead = sites.isRestricted
        raft.deferredLearners = state.membership.standbys(of: configuration.site).map(\.id)
    }

    /// Part of every turn.
    mutating func tendSites(into effects: inout Effects) {
        if sites.membershipVersion != state.membershipVersion { refreshSites() }
        guard sites.isInUse else { return }
        if sites.awaitsPeers, sites.nextSurvey == 1 { beginSurvey(for: nil, into: &effects) }
        if !sites.surveys.isEmpty { finishSurveys(into: &effects) }
        if sites.order != nil || !sites.waiting.isEmpty { continueTakeover(into: &effects) }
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
        greetPeers(into: &effects)
        remindOfShutOut(into: &effects)
        sites.revisions.note(state.applied, revision: state.store.currentRevision, now: now)
        guard raft.isLeader else { return }
        sites.ledAt = now
        sites.revisions.forget(before: raft.deferredLearners.compactMap { raft.memberStatus(of: $0)?.confirmedMatch }.min() ?? state.applied)
    }

    /// Such a member may win an election, because it can be the only one with the last entries.
    private mutating func passLeadershipOn() {
        guard raft.transferee == .zero, state.appliedTerm == raft.term, !isInheritingLeases else { return }
        let voters: [MemberStatus] = raft.memberStatuses.filter { !$0.isLearner && $0.silentTicks <= 2 && $0.match > .zero }
        guard let successor = successor(among: voters.filter { $0.id != configuration.memberID }) else { return }
        do throws(RaftError) { try raft.transferLeadership(to: successor) } catch { return }
        leadership.expected = (.priority, now)
    }

    /// Empty unless this member leads.
    var standbys: [Etcdserverpb.Standby] {
        guard raft.isLeader else { return [] }
        return raft.deferredLearners.compactMap { raft.memberStatus(of: $0) }.map { status in
            var standby: Etcdserverpb.Standby = Etcdserverpb.Standby()
            (standby.id, standby.silent) = (status.id.rawValue, status.silentTicks > configuration.electionTicks)
            standby.known = status.confirmedMatch > .zero
            let wasShutOut: Bool =
                sites.peers[status.id]?.shutOut ?? (sites.known.last?.shutOut.contains(standby.id) == true && sites.strangers.contains(status.id))
            standby.shutOut = !standby.known && wasShutOut
            guard standby.known else { return standby }
            let lag = sites.revisions.lag(of: status.confirmedMatch, behind: state.applied, revision: state.store.currentRevision, now: now)
            (standby.revisions, standby.milliseconds) = (lag.revisions, lag.time.milliseconds)
            return standby
        }
    }

    /// Whether the changes of this turn must not reach the watchers. After a takeover they all have to list again.
    mutating func withholdsEvents() -> Bool {
        guard exchange(&sites.hasLeapt, with: false) else { return sites.isShutOut }
        watches.hub.restored(revision: state.store.currentRevision)
        return true
    }
}

extension ClusterMember {
    package init(_ message: Etcdserverpb.Member) {
        self.init(
            id: MemberID(message.id), name: message.name, peerURLs: message.peerURLs, clientURLs: message.clientURLs, isLearner: message.isLearner)
        (site, neverLeads) = (message.site, message.neverLeads)
    }
}
