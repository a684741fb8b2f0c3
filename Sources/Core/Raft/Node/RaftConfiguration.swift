import EtcdBase

/// The limits and options of one member's consensus. Defaults are etcd's (limits.tsv, "raft"). Times are in ticks of one
/// heartbeat interval.
package struct RaftConfiguration: Sendable {
    package var id: MemberID
    /// A follower that hears nothing from a leader for a random number of ticks in [n, 2n−1] campaigns.
    package var electionTicks: Int
    /// A candidate first asks whether it could win, without raising any member's term (Raft thesis §9.6).
    package var preVote: Bool
    /// A leader that hears from no majority for an election timeout steps down, and members that hear from a leader refuse to
    /// vote for others (Raft thesis §6.2, §6.4.1).
    package var checkQuorum: Bool
    /// Bytes of entries in one append message; a larger entry is sent alone.
    package var messageBytesMax: Int
    /// Unanswered append messages to one follower.
    package var inflightMessagesMax: Int
    /// With so much entry data unanswered, a follower gets only empty appends. It keeps the entries in memory until its disk has them.
    package var inflightBytesMax: Int = .max
    /// The limit of `RaftNode.backlogBytes`. One message, or one step of the commit index, may exceed it.
    package var backlogBytesMax: Int = .max
    /// Bytes of uncommitted entry data that a leader accepts. The first proposal is always accepted.
    package var uncommittedBytesMax: Int
    /// Read requests that may wait for a leader or for a round. Beyond this, own requests are refused and other members' dropped.
    package var readsPendingMax: Int
    /// Bytes of entries that are handed out to be applied at once; one entry more goes with them.
    package var appliedBytesMax = 64 << 20

    package init(
        id: MemberID, electionTicks: Int = 10, preVote: Bool = true, checkQuorum: Bool = true, messageBytesMax: Int = 1 << 20,
        inflightMessagesMax: Int = 512, uncommittedBytesMax: Int = 1 << 28, readsPendingMax: Int = 1 << 16
    ) {
        precondition(id != .zero, "a member needs an id other than 0")
        precondition(electionTicks >= 2, "an election timeout must be longer than a heartbeat")
        precondition(messageBytesMax > 0 && inflightMessagesMax > 0 && uncommittedBytesMax > 0 && readsPendingMax > 0)
        self.id = id
        self.electionTicks = electionTicks
        self.preVote = preVote
        self.checkQuorum = checkQuorum
        self.messageBytesMax = messageBytesMax
        self.inflightMessagesMax = inflightMessagesMax
        self.uncommittedBytesMax = uncommittedBytesMax
        self.readsPendingMax = readsPendingMax
    }

    /// The most that a slow sync adds to an election timeout. The limit lets a member campaign soon after its disk has recovered from a long stall.
    package var syncAllowanceTicksMax: Int { 2 * electionTicks }

    /// Ticks after which an unanswered forwarded read request is sent again.
    var readRetryTicks: Int { Swift.max(1, electionTicks / 2) }
}

/// The state read from disk at start.
package struct RecoveredState: Sendable {
    package var hardState: HardState
    /// The configuration as of `applied`.
    package var confState: ConfState
    /// The last entry that is no longer in the log; zero if the log is complete.
    package var base: LogPosition
    /// The entries after `base`, without a gap. A snapshot received from a leader replaces the whole log. When the log is read
    /// back, a snapshot record (index, term) whose index does not hold an entry of that term therefore removes *all* entries read
    /// before it, also those after its index.
    package var entries: [Entry]
    /// The last entry whose effect is in the store. Committed entries after it are handed out again to be applied.
    package var applied: LogIndex
    /// For a member whose store is lost, and cannot be made again from the log. Its `entries` are empty then, and it waits for a snapshot.
    package var retained: RetainedLog?

    package init(
        hardState: HardState = HardState(), confState: ConfState = ConfState(), base: LogPosition = .zero, entries: [Entry] = [],
        applied: LogIndex = .zero
    ) {
        self.hardState = hardState
        self.confState = confState
        self.base = base
        self.entries = entries
        self.applied = applied
    }
}
