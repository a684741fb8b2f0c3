import EtcdBase
import EtcdWire
import Raft

/// When a follower gives up its leader, and when it then asks for votes. Raft's ticks are too coarse for that.
struct LeaderWatch {
    /// `RaftNode.leaderMessages` as of the last turn.
    var messages: UInt64 = 0
    /// When the last message of a leader came, and in which term.
    var heardAt: Instant?
    var term = Term.zero
    var givesUpAt = Instant.distantFuture
    var campaignsAt = Instant.distantFuture

    var nextDeadline: Instant { min(givesUpAt, campaignsAt) }

    /// The process has stood still for so long, which says nothing about the leader.
    mutating func postpone(by pause: Interval) { if givesUpAt != .distantFuture { givesUpAt = givesUpAt + pause } }
}

/// Fast elections (`Raft/Node/RaftNode+Succession.swift`).
extension Replica {
    /// Part of every turn.
    mutating func watchLeader() {
        noteLeaderMessages()
        if leaderWatch.givesUpAt <= now { giveUpLeader(.leaderSilent) }
        guard leaderWatch.campaignsAt <= now else { return }
        leaderWatch.campaignsAt = .distantFuture
        raft.succeedLeader()
    }

    /// After Raft's tick, whose timer may expire before `givesUpAt`. Two followers would then grant each other's pre-votes, and split the vote.
    mutating func noteElectionTimeout() {
        if raft.role == .preCandidate, leaderWatch.givesUpAt != .distantFuture { giveUpLeader(.leaderSilent) }
    }

    private mutating func noteLeaderMessages() {
        guard raft.leaderMessages != leaderWatch.messages else { return }
        leaderWatch.messages = raft.leaderMessages
        (leaderWatch.heardAt, leaderWatch.term) = (now, raft.term)
        // A leader that stands still for an election timeout less one heartbeat interval is late by a moment more.
        leaderWatch.givesUpAt = now + configuration.electionTimeout + .milliseconds(20)
        leaderWatch.campaignsAt = .distantFuture
    }

    /// A long message from `member` is arriving, and may delay its heartbeats. A leader gets at most one more election timeout for this,
    /// because the kernel of a frozen leader keeps sending too.
    mutating func noteReceiving(from member: MemberID) {
        if member == raft.leader {
            guard let heardAt = leaderWatch.heardAt, now < heardAt + configuration.electionTimeout else { return }
            leaderWatch.givesUpAt = max(leaderWatch.givesUpAt, now + configuration.electionTimeout)
        }
        raft.reportReceiving(from: member)
    }

    /// The member's connections have closed, and its address takes no new one.
    mutating func memberEnded(_ member: MemberID) {
        raft.cancelTransfer(to: member)
        noteLeaderMessages()
        guard member == raft.leader else { return }
        giveUpLeader(.leaderEnded)
    }

    private mutating func giveUpLeader(_ cause: ElectionCause) {
        leaderWatch.givesUpAt = .distantFuture
        if raft.term == leaderWatch.term, !raft.isLeader { leadership.expected = (cause, now) }
        let lost = raft.leader == .zero ? leadership.last : raft.leader
        guard raft.term == leaderWatch.term, let rank = raft.giveUp(leader: lost, mayLead: !disk.isOverdue) else { return }
        // Even the first waits a moment, in which the others notice the loss too.
        leaderWatch.campaignsAt = now + .milliseconds(2) + Interval.milliseconds(15).scaled(by: Int64(rank))
    }

    /// The leader was lost moments ago. Calls that require one (`hasleader`) wait for the next, instead of failing at once.
    var isElecting: Bool {
        guard raft.leader == .zero, leadership.last != .zero else { return false }
        return (now - (leadership.lostAt ?? now)).scaled(by: 2) < configuration.electionTimeout
    }
}
