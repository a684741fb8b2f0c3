import EtcdBase

/// What a follower knows about its way to the leader. Messages from the leader say nothing about the other direction.
struct LeaderContact: Sendable {
    /// Ticks since the last sign that the leader gets this member's messages.
    var unansweredTicks = 0
    /// The leader's heartbeats give that sign. Those of etcd do not, so that such a leader has to be asked.
    var isToldByHeartbeats = true
    /// The leader that is heard and cannot be reached; zero if there is none.
    var unreachable = MemberID.zero
    /// The leader no longer has the entries that this member needs next, and has to deliver a snapshot.
    var lacksEntries = false
}

/// A follower that cannot reach its leader counts as one without a leader: it holds proposals and reads, and its status says so. It still answers
/// the leader and starts no election, so that it disturbs nobody and is back with the first answer that arrives.
extension RaftNode {
    /// After so many heartbeats without an answer, a leader tells the follower.
    static let silentTicksMax = 2

    /// Whether this member can catch up only by a snapshot, as its leader has last said.
    package var lacksEntries: Bool { contact.lacksEntries }

    /// Reports that a long message from `member` is arriving. Heartbeats and their answers may wait behind that message, so the member is not silent.
    package mutating func reportReceiving(from member: MemberID) {
        if role == .follower, member == leader { electionElapsed = 0 }
        guard role == .leader, let position = membership.position(of: member) else { return }
        membership[position].silentTicks = 0
    }

    mutating func tickContact() {
        let target = leader == .zero ? contact.unreachable : leader
        guard role == .follower, target != .zero else { return }
        contact.unansweredTicks += 1
        guard !contact.isToldByHeartbeats, contact.unansweredTicks.isMultiple(of: (configuration.electionTicks + 1) / 2) else { return }
        send(Message(.readIndex, to: target, entries: [Entry(term: .zero, index: .zero, data: reads.probe(from: id))]))
    }

    /// For each message of the present term's leader.
    mutating func noteLeader(_ message: borrowing Message) {
        if message.kind == .heartbeat {
            let report = message.leaderReport
            contact.isToldByHeartbeats = report != nil
            contact.lacksEntries = report?.lacksEntries ?? false
            if let report, !report.missesAnswers { contact.unansweredTicks = 0 }
        }
        // The answer to a question also waits for a quorum.
        let isReached = contact.unansweredTicks <= configuration.electionTicks * (contact.isToldByHeartbeats ? 1 : 2)
        (leader, contact.unreachable) = isReached ? (message.from, .zero) : (.zero, message.from)
    }
}
