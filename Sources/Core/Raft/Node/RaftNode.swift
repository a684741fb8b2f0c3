import EtcdBase

/// One member's part in the consensus: Raft (Ongaro, "Consensus: Bridging Theory and Practice", 2014; section numbers "Raft §"
/// are of the shorter paper by Ongaro and Ousterhout) with pre-vote, check-quorum, learners and joint configurations, compatible
/// with the messages of etcd 3.5.
///
/// A node decides which member leads, what is committed and what to send. Its caller writes the log, sends messages, applies
/// entries, and stores and fetches snapshots. A node does not interpret the entries' data. It is owned by one thread and has no
/// clock (`tick` reports time) and no I/O: the same inputs and seed give the same outputs.
///
/// In each turn the caller reports what happened (`step`, `propose`, `readIndex`, `persisted`, `tick`, ...), calls `takeOutput`
/// once, and carries out the output:
/// 1. hand `write` to the log thread, if there is one; report `persisted(through:)` when a `mustSync` write is durable;
/// 2. send each message as soon as the write named in `after` is durable (nil: at once);
/// 3. apply `firstToApply...lastToApply`, calling `applyConfigurationChange` for membership entries, then
///    `applied(through:)`;
/// 4. answer reads when their index is applied.
package struct RaftNode: ~Copyable {
    package private(set) var configuration: RaftConfiguration
    package internal(set) var term: Term
    /// The candidate that this member voted for in `term`; zero if none.
    var vote: MemberID
    package internal(set) var role = Role.follower { didSet { isLeader = role == .leader } }
    /// Stored, because each turn asks many times, and another module copies the node for a getter.
    package private(set) var isLeader = false
    /// The leader of `term`; zero if not known.
    package internal(set) var leader = MemberID.zero
    var log: ReplicatedLog
    /// Until a snapshot replaces this member's lost store.
    var retained: RetainedLog?
    var membership: ProgressTracker
    var random: RandomSource

    /// Follower and candidates: ticks since the last message from a leader or the last granted vote. Leader: ticks since the last
    /// quorum check. It is negative after a slow sync of a vote (`tickElectionTimer`).
    var electionElapsed = 0
    /// Random in [electionTicks, 2·electionTicks−1]; drawn again with every change of term or role.
    var electionTimeout = 0
    var readTicks = 0

    /// Leader: the member that leadership is being transferred to; zero if none.
    package internal(set) var transferee = MemberID.zero
    /// Leader: no other membership change is accepted before this entry is applied. May be later than the last change.
    var pendingChange = LogIndex.zero

    /// The second voter, until it has started (`RaftNode+Newcomer.swift`).
    package internal(set) var newcomer = MemberID.zero

    var takeover: PendingTakeover? { didSet { isTakingOver = takeover != nil } }
    private(set) var isTakingOver: Bool = false
    /// This member starts no election.
    package var mayNotLead: Bool = false

    /// Learners that get new entries only after `sendDeferredAppends`, and so many in one message.
    package var deferredLearners: [MemberID] = []
    var sendsDeferred: Bool = false

    /// Leader: its last entry without data.
    var lastFence = LogIndex.zero
    /// The last term whose leader, another member, has said that it keeps fences.
    package internal(set) var lastFencedTerm = Term.zero
    /// For how many more ticks the leader's first confirmed heartbeat of this term is awaited.
    var heartbeatTicksLeft: Int = RaftNode.heartbeatTicksMax
    /// Every member has the entries up to here, as of the last heartbeat in this term. Zero under a leader that does not tell.
    var heldByAll = LogIndex.zero
    /// Counts the messages of leaders, so that the caller can tell how long there has been none.
    package internal(set) var leaderMessages: UInt64 = 0
    /// The index at which this member's log differs from the log of a leader, and that leader's term (`RaftNode+LogMatching.swift`).
    var difference: LogPosition?
    var succession: Succession?
    var contact = LeaderContact()
    /// Whether the leader before asked for this member's last election.
    package internal(set) var campaignedByTransfer = false
    /// What this member tells its leader.
    package var report = MemberReport()
    /// Leader: a follower has reported that its disk is nearly full.
    package internal(set) var hasFollowerLowOnDisk = false

    var reads: ReadBarriers
    var held = HeldProposals()

    /// Messages and read answers made since the last output. Until then `after` is zero in those that refer to entries which may not be durable yet.
    var messages: [OutgoingMessage] = []
    var readStates: [ReadState] = []
    var refusals: [Refusal] = []
    /// A snapshot that is not confirmed, and for how many ticks it is kept.
    var offered: (snapshot: Snapshot, ticks: Int)?
    /// Appends that were refused since the last tick because the store is lost.
    var refusalsInTick = 0
    /// An official leader needs a few, one after the other, until it sees that a snapshot is needed.
    static let refusalsInTickMax = 5
    /// Whether the message that is being handled certainly comes from the member that it names.
    var isStepConfirmed = true

    /// The hard state last handed to the log, and the write that makes its term and vote durable.
    var hardStateWritten: HardState
    var hardStateWrite = WriteNumber.zero
    var ticked = false
    var softStateTaken: SoftState

    package init(configuration: RaftConfiguration, recovered: RecoveredState, random: RandomSource) throws(RaftError) {
        if let contradiction = recovered.confState.contradiction { throw .recoveredConfigurationInvalid(contradiction) }
        self.init(configuration, recovered, try ReplicatedLog(recovered), random)
    }

    /// Changes `uncommittedBytesMax` and `inflightBytesMax`.
    package mutating func setBounds(uncommittedBytes: Int, inflightBytes: Int) {
        (configuration.uncommittedBytesMax, configuration.inflightBytesMax) = (uncommittedBytes, inflightBytes)
    }

    package mutating func setBacklogLimit(_ bytes: Int) {
        configuration.backlogBytesMax = bytes
        advanceCommit()
    }

    private init(_ configuration: RaftConfiguration, _ recovered: RecoveredState, _ recoveredLog: consuming ReplicatedLog, _ random: RandomSource) {
        self.configuration = configuration
        self.random = random
        log = recoveredLog
        retained = recovered.retained
        // A torn write may have kept entries of a term and lost the hard state written after them. A member that has an entry of
        // a term is in that term. A vote in it would already have been durable.
        term = Swift.max(recovered.hardState.term, log.last.term)
        vote = term == recovered.hardState.term ? recovered.hardState.vote : .zero
        hardStateWritten = recovered.hardState
        membership = ProgressTracker(
            recovered.confState, lastIndex: log.lastIndex, inflightMax: configuration.inflightMessagesMax)
        reads = ReadBarriers(nonce: self.random.next())
        softStateTaken = SoftState(leader: .zero, role: .follower, term: recovered.hardState.term)
        drawElectionTimeout()
        precondition(electionTimeout >= configuration.electionTicks)
    }

    // MARK: Observing

    package var id: MemberID { configuration.id }
    package var committed: LogIndex { log.committed }
    package var lastIndex: LogIndex { log.lastIndex }
    /// The next `takeOutput` will have entries to apply, also if nothing else happens.
    package var hasEntriesToApply: Bool { log.hasEntriesToApply }
    package var firstIndex: LogIndex { log.firstIndex }
    /// Its store is lost, and no snapshot has come yet.
    package var needsSnapshot: Bool { retained != nil }
    /// No other member has a vote that counts.
    package var isOnlyVoter: Bool { membership.isAlone(id) }
    package var confState: ConfState { takeover?.applied ?? membership.confState }
    package var hardState: HardState { HardState(term: term, vote: vote, commit: log.committed) }
    var softState: SoftState { SoftState(leader: leader, role: role, term: term) }

    /// The entry at `index`, which must be in memory: after the compacted entries, up to the last one.
    package func entry(at index: LogIndex) -> Entry { log.entry(at: index) }

    /// Borrows the entries from `first` on, as many up to `last` as are contiguous in memory (at least one). Cheaper than
    /// `entry(at:)` for a loop that need not change the node.
    @_lifetime(borrow self)
    package func entries(from first: LogIndex, through last: LogIndex) -> Span<Entry> { log.run(from: first, through: last) }

    /// Nil if the entry is not in memory.
    package func term(at index: LogIndex) -> Term? { log.term(at: index) }

    // MARK: Time

    /// One heartbeat interval has passed.
    package mutating func tick() {
        ticked = true
        refusalsInTick = 0
        if leader != .zero, heartbeatTicksLeft > 0 { heartbeatTicksLeft -= 1 }
        tickElectionTimer()
        retryReads()
        held.tick()
        tickOffered()
        tickSuccession()
        tickContact()
        switch role {
        case .leader: tickLeader()
        case .follower, .preCandidate, .candidate:
            guard isPromotable, electionElapsed >= electionTimeout else { return }
            electionElapsed = 0
            if isTakingOver { return becomeFollower(term: term, leader: .zero) }
            startElection(configuration.preVote ? .preElection : .election)
        }
    }

    /// An election needs two syncs in a row: the candidate's, and then a voter's. The timer therefore runs backwards while this member syncs its
    /// term and vote, which leaves the other members as much time for their syncs as this member has needed.
    private mutating func tickElectionTimer() {
        let isSyncingVote: Bool = leader == .zero && hardStateWrite > log.durableWrite
        electionElapsed = isSyncingVote ? Swift.max(electionElapsed - 1, -configuration.syncAllowanceTicksMax) : electionElapsed + 1
    }

    /// Brings the first election forward by `ticks`. For the start of a cluster, when it is known that there is no leader.
    package mutating func advanceElection(ticks: Int) {
        guard role != .leader, leader == .zero else { return }
        electionElapsed += ticks
    }

    private mutating func tickLeader() {
        for position in membership.members.indices where membership[position].id != id { membership[position].silentTicks += 1 }
        if electionElapsed >= configuration.electionTicks {
            electionElapsed = 0
            if configuration.checkQuorum && !membership.takeQuorumActive(id) {
                // Raft thesis §6.2: clients must not wait forever for a leader that is cut off.
                becomeFollower(term: term, leader: .zero)
                return
            }
            // Raft thesis §3.10: a transfer ends unsuccessfully after an election timeout.
            transferee = .zero
        }
        broadcastHeartbeat()
    }

    // MARK: Roles

    mutating func drawElectionTimeout() {
        electionTimeout = Int.random(in: configuration.electionTicks...(2 * configuration.electionTicks - 1), using: &random)
    }

    /// The common part of every change of role or term.
    mutating func reset(term newTerm: Term) {
        precondition(newTerm >= term, "a term never goes back")
        if newTerm > term {
            term = newTerm
            vote = .zero
            succession?.preferred = nil
            heartbeatTicksLeft = Self.heartbeatTicksMax
        }
        leader = .zero
        electionElapsed = 0
        drawElectionTimeout()
        transferee = .zero
        pendingChange = .zero
        heldByAll = .zero
        contact = LeaderContact()
        hasFollowerLowOnDisk = false
        membership.clearBallots()
        reads.startOver()
        readTicks = 0
    }

    mutating func becomeFollower(term newTerm: Term, leader newLeader: MemberID) {
        if isTakingOver { endTakeover() }
        reset(term: newTerm)
        role = .follower
        leader = newLeader
        membership.uncounted = .zero
        assert(leader != id)
    }

    mutating func becomePreCandidate() {
        precondition(role != .leader)
        // A pre-vote must change neither term nor vote.
        role = .preCandidate
        leader = .zero
        contact = LeaderContact()
        membership.clearBallots()
    }

    mutating func becomeCandidate() {
        precondition(role != .leader)
        reset(term: term.next)
        vote = id
        role = .candidate
    }

    mutating func becomeLeader() {
        precondition(role == .candidate, "only a candidate becomes leader")
        precondition(vote == id)
        reset(term: term)
        role = .leader
        leader = id
        succession = nil
        let requests: [Bytes] = isTakingOver ? cutForTakeover() : []
        for position in membership.members.indices { membership[position].reset(next: log.lastIndex.next) }
        // One of the entries not yet applied may be a membership change; searching for it is not worth the cost.
        pendingChange = log.lastIndex
        noteOwnProgress()
        // Raft §8: a new leader learns what is committed by committing an entry of its own term.
        if isTakingOver { appendTakeover(before: requests) } else { append(kind: .normal, data: Bytes()) }
        // The followers learn that this leader keeps fences before they forward anything.
        broadcastHeartbeat()
    }

    mutating func append(kind: EntryKind, data: Bytes) {
        precondition(role == .leader)
        log.append(Entry(term: term, index: log.lastIndex.next, kind: kind, data: data))
        if kind == .normal, data.isEmpty { lastFence = log.lastIndex }
    }

    /// The leader counts its own entries only when they are durable, as it does for other members.
    mutating func noteOwnProgress() {
        guard let position = membership.position(of: id) else { return }
        membership[position].match = log.durable
        membership[position].next = log.lastIndex.next
        membership[position].isRecentlyActive = true
    }
}

extension Term {
    var next: Term { Term(rawValue + 1) }
}
