import EtcdBase
import Raft

/// Membership changes whose clients still wait. Each is proposed again when it is lost, as it is if another change is in progress.
///
/// A change must reach the log only once: a second copy could succeed after the client was told that the first was refused. So it is a fenced proposal,
/// and is repeated only when a fence has overtaken it. A leader that keeps no fences gives no such proof, and gets a copy after each election timeout.
struct ProposedChanges {
    private struct Change {
        /// The request id under which the client waits.
        var id: UInt64
        var data: Bytes
        var nextAttempt: Instant
        /// A copy is under way. It is lost if a fence of a later term, or after this index, is applied first.
        var bound: LogPosition?
    }

    /// Oldest first.
    private var changes: [Change] = []

    var isEmpty: Bool { changes.isEmpty }

    func nextDeadline(after now: Instant) -> Instant? { changes.map(\.nextAttempt).filter { $0 > now }.min() }

    mutating func add(_ change: ConfigurationChange, now: Instant) {
        changes.append(Change(id: change.id, data: change.encodedV1(), nextAttempt: now))
    }

    /// What the fence has overtaken is repeated after a tick, or at once for a new leader.
    mutating func noteFence(_ fence: LogPosition, beginsTerm: Bool, now: Instant, tick: Interval) {
        let next = beginsTerm ? now : now + tick
        for position in changes.indices {
            if let bound = changes[position].bound, fence.term <= bound.term, fence.index <= bound.index { continue }
            changes[position].bound = nil
            changes[position].nextAttempt = min(next, changes[position].nextAttempt)
        }
    }

    /// A snapshot has taken the place of entries. It cannot be known whether the copies under way were among them, so their clients time out.
    mutating func forgetUnderWay() { changes.removeAll { $0.bound != nil } }

    /// Gives Raft the changes that are due. `applied`: the last entry that is applied here.
    mutating func propose(
        to raft: inout RaftNode, waitingIn proposals: borrowing ProposalQueue, applied: LogPosition, now: Instant, electionTimeout: Interval
    ) {
        for position in changes.indices.reversed() where !proposals.isWaiting(changes[position].id) { changes.remove(at: position) }
        // The fence with which the term begins would overtake them.
        guard applied.term == raft.term else { return }
        for position in changes.indices where changes[position].nextAttempt <= now {
            if changes[position].bound == nil {
                // Without a leader, or while another change is under way, the next turn tries again.
                do throws(RaftError) { changes[position].bound = try Self.propose(changes[position].data, to: &raft, after: applied) } catch {
                    return
                }
            } else if !raft.isLeader {
                raft.proposeFence(after: applied.index)
            }
            changes[position].nextAttempt = now + electionTimeout
        }
    }

    private static func propose(_ data: Bytes, to raft: inout RaftNode, after applied: LogPosition) throws(RaftError) -> LogPosition? {
        let isFenced: Bool = raft.leaderKeepsFences
        switch try raft.propose(configurationChange: data, kind: .configurationChange, after: isFenced ? applied.index : nil) {
        case .appended(let index, let term): return LogPosition(index: index, term: term)
        case .forwarded: return isFenced ? applied : nil
        }
    }
}
