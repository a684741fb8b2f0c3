import EtcdBase
import Raft

/// Membership changes whose clients still wait. Each is proposed repeatedly until it is applied, since a leader silently drops a change while another
/// one is in progress. Applying a change twice has no effect, and only the first time is answered.
///
/// Known fault: if the first copy to be applied is refused, one that the network has delayed may still succeed after the membership has changed.
/// Seed 8000309 of the simulator ends with a learner whose addition was refused.
struct ProposedChanges {
    /// Oldest first. `id`: the request id under which the client waits.
    private var changes: [(id: UInt64, data: Bytes, nextAttempt: Instant)] = []

    private static let retry = Interval.seconds(1)

    var isEmpty: Bool { changes.isEmpty }

    func nextDeadline(after now: Instant) -> Instant? { changes.map(\.nextAttempt).filter { $0 > now }.min() }

    mutating func add(_ change: ConfigurationChange, now: Instant) { changes.append((change.id, change.encodedV1(), now)) }

    /// What was proposed before a fence may be lost. It is repeated after a tick, or at once for a new leader.
    mutating func noteFence(beginsTerm: Bool, now: Instant, tick: Interval) {
        let next = beginsTerm ? now : now + tick
        for position in changes.indices { changes[position].nextAttempt = min(next, changes[position].nextAttempt) }
    }

    /// Gives Raft the changes that are due.
    mutating func propose(to raft: inout RaftNode, waitingIn proposals: borrowing ProposalQueue, now: Instant) {
        for position in changes.indices.reversed() where !proposals.isWaiting(changes[position].id) { changes.remove(at: position) }
        for position in changes.indices where changes[position].nextAttempt <= now {
            // Without a leader, or while another change is under way, the next turn tries again.
            do throws(RaftError) { _ = try raft.propose(configurationChange: changes[position].data, kind: .configurationChange) } catch { return }
            changes[position].nextAttempt = now + Self.retry
        }
    }
}
