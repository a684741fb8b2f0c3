import EtcdBase

/// The state that a member keeps for each member, itself included: the role in the configuration, the vote, and, on the leader,
/// how far the member's log matches (Raft §5.3, `nextIndex` and `matchIndex`).
struct Progress: Sendable {
    enum State: UInt8, Sendable {
        /// It is not known where the logs agree: the leader sends one message and waits for its answer or a heartbeat's.
        case probe
        /// The logs agree up to `match`: messages are sent without waiting for answers.
        case replicate
        /// The follower needs a snapshot: nothing else is sent until its delivery is reported.
        case snapshot
    }

    enum Ballot: UInt8, Sendable {
        case missing
        case granted
        case rejected
    }

    let id: MemberID
    /// A voter of the current configuration (the incoming half of a joint one).
    var isVoter = false
    /// A voter of the outgoing half of a joint configuration.
    var isOutgoing = false
    var isLearner = false
    /// Becomes a learner when the joint configuration is left.
    var isLearnerNext = false

    var ballot = Ballot.missing

    /// The last entry known to be durable on that member.
    var match = LogIndex.zero
    /// The last one that the member itself has acknowledged: anybody can have sent the other acknowledgements in its name.
    private(set) var confirmedMatch = LogIndex.zero
    /// The next entry to send. Invariant: match < next (not kept for the member itself).
    var next: LogIndex
    private(set) var state = State.probe
    /// In state probe: a message was sent and is not yet answered.
    var isProbeSent = false
    /// In state probe: a large probe was sent. It may still be crossing a slow link, so further probes carry no entries.
    var isLargeProbeSent: Bool = false
    /// In state snapshot: entries may follow once `match` reaches this.
    private(set) var pendingSnapshot = LogIndex.zero
    var inflight: InflightWindow
    /// A message arrived from this member since the last quorum check.
    var isRecentlyActive = false
    /// Ticks since its last answer, or since this member became leader.
    var silentTicks = 0
    /// What it has last said to this leader.
    var report = MemberReport()
    /// The last read round that this member confirmed.
    var readAcknowledged: UInt64 = 0
    /// It was in the first majority that confirmed the last read round.
    var confirmsReads = false
    /// The commit index last sent in an append.
    var commitSent = LogIndex.zero
    /// An append must be sent even without new entries, to find out how far the follower's log matches.
    var needsAppend = false
    /// The next append carries a checksum of the preceding entry. This stays set while the member is probed, because a probe may be lost.
    var needsChecksum: Bool = true

    init(id: MemberID, next: LogIndex, inflightMax: Int) {
        self.id = id
        self.next = Swift.max(next, LogIndex(1))
        self.inflight = InflightWindow(limit: inflightMax)
    }

    var isInConfiguration: Bool { isVoter || isOutgoing || isLearner || isLearnerNext }

    /// A voter in either half may become leader.
    var isElectable: Bool { isVoter || isOutgoing }

    var isPaused: Bool {
        switch state {
        case .probe: isProbeSent
        case .replicate: inflight.isFull
        case .snapshot: true
        }
    }

    mutating func noteAnswer() {
        isRecentlyActive = true
        silentTicks = 0
    }

    private mutating func enter(_ state: State) {
        self.state = state
        isProbeSent = false
        isLargeProbeSent = false
        needsChecksum = true
        pendingSnapshot = .zero
        inflight.removeAll()
    }

    mutating func becomeProbe() {
        // After the delivery of a snapshot, the follower has at least the state at its index.
        let afterSnapshot = state == .snapshot ? pendingSnapshot.next : .zero
        enter(.probe)
        next = Swift.max(match.next, afterSnapshot)
        commitSent = .zero
        assert(next > match)
    }

    mutating func becomeReplicate() {
        enter(.replicate)
        next = match.next
    }

    mutating func becomeSnapshot(_ index: LogIndex) {
        enter(.snapshot)
        pendingSnapshot = index
        assert(isPaused)
    }

    /// The snapshot could not be delivered, so the entries after `match` are still missing.
    mutating func snapshotFailed() {
        pendingSnapshot = .zero
        becomeProbe()
    }

    /// Records an acknowledgement up to `index`. Returns false if it says nothing new.
    mutating func acknowledge(_ index: LogIndex, isConfirmed: Bool) -> Bool {
        if isConfirmed { confirmedMatch = Swift.max(confirmedMatch, index) }
        let isNew = index > match
        if isNew {
            match = index
            isProbeSent = false
        }
        next = Swift.max(next, index.next)
        assert(next > match)
        return isNew
    }

    /// The follower says that it has no entry, although it has acknowledged some: its store is lost. Returns false if it never had any.
    mutating func beginAnew() -> Bool {
        guard confirmedMatch > .zero else { return false }
        match = .zero
        confirmedMatch = .zero
        guard state != .snapshot else { return true }
        enter(.probe)
        next = LogIndex(1)
        needsAppend = true
        return true
    }

    /// Records that the follower rejected an append after `rejected` and suggests `hint` as the next place to try. Returns false
    /// if the rejection is outdated.
    mutating func retreat(rejected: LogIndex, hint: LogIndex, isConfirmed: Bool) -> Bool {
        // The member itself says that it lacks what was acknowledged in its name.
        if isConfirmed, rejected > confirmedMatch, hint < match || rejected <= match { match = Swift.min(match, confirmedMatch) }
        switch state {
        case .replicate:
            guard rejected > match else { return false }
            // An outdated rejection can be of a later place than `next`.
            let suggested = Swift.min(next, rejected, hint.next)
            becomeProbe()
            next = Swift.max(next, suggested)
        case .probe, .snapshot:
            guard next.previous == rejected else { return false }
            next = Swift.max(Swift.min(rejected, hint.next), match.next)
            isProbeSent = false
            isLargeProbeSent = false
        }
        assert(next > match)
        return true
    }

    /// A new leader does not know the followers' logs yet (Raft §5.3).
    mutating func reset(next: LogIndex) {
        precondition(next > .zero)
        silentTicks = 0
        report = MemberReport()
        enter(.probe)
        match = .zero
        confirmedMatch = .zero
        self.next = next
        isRecentlyActive = false
        readAcknowledged = 0
        confirmsReads = false
        commitSent = .zero
        needsAppend = false
    }
}
