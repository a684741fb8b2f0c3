import EtcdBase
import EtcdWire
import Histories
import Raft

/// What a leader does for its standby (ARCHITECTURE §5.5).
extension SiteTracking {
    /// A standby gets the entries of so long a time in one message, so that a write costs the leader no work for it.
    private static var standbyInterval: Interval { .milliseconds(10) }

    /// Part of every turn. Whether the standby gets its entries now. `hasEntries`: it lacks some.
    package mutating func takeStandbyTurn(hasEntries: Bool, now: Instant) -> Bool {
        if sendsAt <= now {
            sendsAt = .distantFuture
            return true
        }
        if sendsAt == .distantFuture, hasEntries { sendsAt = now + Self.standbyInterval }
        return false
    }

    /// With every tick.
    mutating func noteProgress(_ raft: borrowing RaftNode, applied: LogIndex, revision: Int64, now: Instant) {
        revisions.note(applied, revision: revision, now: now)
        guard raft.isLeader else { return }
        ledAt = now
        revisions.forget(before: raft.deferredLearners.compactMap { raft.memberStatus(of: $0)?.confirmedMatch }.min() ?? applied)
    }

    /// Empty unless this member leads.
    package func standbys(_ raft: borrowing RaftNode, applied: LogIndex, revision: Int64, now: Instant) -> [Etcdserverpb.Standby] {
        guard raft.isLeader else { return [] }
        return raft.deferredLearners.compactMap { raft.memberStatus(of: $0) }.map { status in
            var standby: Etcdserverpb.Standby = Etcdserverpb.Standby()
            (standby.id, standby.silent) = (status.id.rawValue, status.silentTicks > configuration.electionTicks)
            standby.known = status.confirmedMatch > .zero
            let wasShutOut: Bool =
                peers[status.id]?.shutOut ?? (known.last?.shutOut.contains(standby.id) == true && strangers.contains(status.id))
            standby.shutOut = !standby.known && wasShutOut
            guard standby.known else { return standby }
            let lag = revisions.lag(of: status.confirmedMatch, behind: applied, revision: revision, now: now)
            (standby.revisions, standby.milliseconds) = (lag.revisions, lag.time.milliseconds)
            return standby
        }
    }
}
