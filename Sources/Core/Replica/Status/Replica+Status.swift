import EtcdBase
import EtcdWire
import Histories
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine

/// The member's status.
extension Replica {
    /// To be called when one of the causes below may have changed. The first that holds decides.
    mutating func reviewStatus(into effects: inout Effects) {
        let isDiverged: Bool = history.isDiverged || waitsForRaisedRevision
        let next: ServiceStatus =
            if let restriction = sites.restriction { ServiceStatus(restriction) } else if isWithoutDatabase { .rebuilding } else if isDiverged {
                .diverged
            } else if corruption.isContested { .contested } else if early.hasCaughtUp { .serving } else { .starting }
        guard next != status else { return }
        precondition(status.mayBecome(next), "\(status) cannot become \(next)")
        (status, raft.mayNotLead) = (next, sites.restriction != nil)
        guard next.isFenced else { return }
        // Their entries stay in this member's data, and are in no cluster.
        while let (_, client) = proposals.takeExpired(now: .distantFuture) {
            if client.ticket != 0 { effects.responses[Int(client.loop)].fail(client.ticket, client.method, .timeout) }
        }
        if sites.isFencedForGood { raft.withdraw() } else { raft.suspend() }
    }

    /// The state is not one of the past, through which the member goes after a start.
    var isCurrent: Bool { early.hasCaughtUp && raft.leader != .zero && state.appliedTerm == raft.term && !isInstalling && !isWithoutDatabase }

    /// With what `etcd-admin` shows before it replaces data.
    var stateForPeers: Sitepb.MemberState {
        var own: Sitepb.MemberState = ownState
        (own.keys, own.descent) = (Int64(state.store.keyCount), history.descent)
        return own
    }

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
        own.listed = knownMembers.map(\.message)
        own.lacksData = lacksData
        own.blank = isBlank
        (own.lacksRoom, own.rewoundAt) = (raft.report.isDiskLow || !state.fitsQuota(0), configuration.origin?.rewoundAt ?? 0)
        return sites.completed(own)
    }
}
