import EtcdBase
import EtcdWire
import Histories
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import Storage

/// The member without its I/O: it decides what becomes of requests, messages and time, and says what is to be done.
///
/// `step` takes one input. `flush` closes a turn, so that all requests of the turn share its costs. Both add to `Effects`, which the
/// driver carries out: clocks, files, sockets and threads are its business. The replica's thread owns this value; there are no locks.
///
/// Each part below holds the state of one topic. The parts from `Safeguards`, and some others such as `usage` and `reads`, change only through their
/// own methods. Others, such as `snapshots` and `leadership`, are records whose fields the extensions of `Replica` assign. An extension is in the
/// folder of its topic. `Replica+Parts.swift` lists the calls of a turn and the deadlines.
package struct Replica: ~Copyable {
    /// The settings. Only `quotaBytes`, `origin` and the bounds of memory change at run time, and only in this file. Some parts copy the fields
    /// that they read (`ReplicaConfiguration+Parts.swift`).
    private(set) var configuration: ReplicaConfiguration
    /// The membership that the flags describe. Nil once it has been compared with the stored membership.
    var statedMembership: StatedMembership?
    var status: ServiceStatus = .starting

    /// Consensus: who leads, and which entries are committed.
    var raft: RaftNode
    /// What the committed entries have made: keys, leases, alarms, members.
    var state: ReplicatedState
    /// Requests on their way into the log, and the clients that wait for them.
    var proposals: ProposalQueue
    /// What the prefixes with a quota hold.
    var quotas: PrefixQuotas
    /// How much may be stored before the memory is measured again.
    var dataRoom: DataRoom = .init()
    /// How many entries may wait for the disk.
    var backlogLimit: BacklogLimit = .init()
    /// The bytes of entries that the driver should pass on from the leader before the next turn. It leaves the rest in the connection. Stored,
    /// because each turn asks, and another module copies the replica for a getter.
    package internal(set) var roomForEntries: Int = 0
    /// What shows that proposals are lost.
    var fences: FenceTracking
    /// What became of the proxies' calls, and the proxies that wait to be told.
    var trackedCalls: TrackedCalls
    var abandonedLocks: AbandonedLocks = .init()
    /// What was known to be committed when the member started. It may have to be applied again.
    private(set) var committedAtStart: LogIndex
    /// Linearizable reads that wait until enough is applied.
    var reads: ReadQueue
    /// Requests that wait to be admitted again.
    var waitingRoom: WaitingRoom = .init()
    /// Whether this member has caught up with its cluster.
    var early: EarlyRequests
    /// Answers that are made piece by piece.
    var longAnswers: LongAnswers
    /// The loops have yet to take many answers. Until the driver says otherwise, nothing is made that can wait.
    package var isBacklogged = false
    /// What the present turn's requests may still read at once.
    var turn: TurnBudget
    /// Calls about leases that wait for the leader, or for this leader to catch up.
    var leaseCalls: ForwardedLeaseCalls
    /// Whether this leader may answer renewals, and the deadlines that it takes over.
    var leaseLeadership: LeaseLeadership
    /// Requests that wait for a computation with a password.
    var passwords = PasswordQueue()
    /// With a root password: what waits until authentication is enabled.
    var rootSetup = RootSetup()
    /// Watchers, and the events on their way to them.
    var watches: WatchDelivery

    /// Batches on their way into the database.
    var commits: CommitTracking
    /// Whether the log's disk answers.
    var disk = DiskWatch()
    /// Work of the background thread that is not done yet.
    var jobs = JobTracking()
    var compactions: CompactionTracking
    /// What keeps the database within its quota, and its file small.
    var space: SpaceTracking
    /// What keeps a rollback to upstream etcd possible.
    var rollback: RollbackTracking
    /// Raft snapshots: this member's own, those that it sends, and the one that it receives.
    var snapshots: SnapshotTracking

    /// Who leads, since when, and what this member has to do about it.
    var leadership: Leadership
    var leaderWatch = LeaderWatch()
    /// What the leader does about spares, priorities and slow disks.
    var supervision: Supervision
    /// Messages to followers that wait a moment for the next entries.
    var commitNews: CommitNews
    /// Membership changes and versions.
    var monitors = ClusterMonitors()
    /// Comparisons of the data with that of the other members.
    var corruption: CorruptionMonitor
    /// Peers of other histories, and those that say that this member must not go on.
    var history: HistoryWatch
    var raisedRevision: RaisedRevisionCheck = .init()
    var olderPeers: OlderPeerTracking = .init()
    /// Takeovers, the calls about sites, and the leader's standby.
    var sites: SiteTracking
    /// What the driver was last told about the cluster.
    var published = PublishedCluster()
    var backupReports = BackupReports()
    var counted = ReplicaCounters()
    var meter: RequestMeter
    package let position: ReplicaPosition = .init()
    /// What is stored below which prefixes, and who uses them.
    var usage: UsageTracking

    /// The time of the present input. It never goes back.
    var now: Instant
    private var nextTick: Instant
    /// How much later than it may be the leader's heartbeat is in this turn.
    private var lateHeartbeat: Interval?
    var random: RandomSource
    /// What Raft wants in the present turn.
    var output = RaftOutput()

    /// `requestIDSeed` is formats.md §9's: the member's id in the top 16 bits, then the start time.
    init(
        configuration: ReplicaConfiguration, raft: consuming RaftNode, state: consuming ReplicatedState, requestIDSeed: UInt64, now: Instant
    ) {
        self.configuration = configuration
        statedMembership = configuration.statedMembership
        self.raft = raft
        self.state = state
        committedAtStart = self.raft.committed
        proposals = ProposalQueue(firstID: requestIDSeed &+ 1, bytesMax: configuration.maxRequestBytes)
        var quotas = PrefixQuotas(requestTimeout: configuration.requestTimeout)
        quotas.rebuild(from: self.state.store, now: now)
        self.quotas = quotas
        fences = FenceTracking(last: self.state.applied)
        trackedCalls = TrackedCalls(configuration, completeAfter: max(self.state.applied, self.state.consistentIndex))
        reads = ReadQueue()
        longAnswers = LongAnswers(readers: configuration.readers)
        early = EarlyRequests(logEnd: self.raft.lastKept)
        turn = TurnBudget(bytesMax: configuration.answerBytesAtOnce)
        let stamp = ResponseStamp(clusterID: configuration.clusterID, memberID: configuration.memberID, raftTerm: self.raft.term)
        watches = WatchDelivery(configuration, revision: self.state.store.currentRevision, stamp: stamp, seed: requestIDSeed)
        commits = CommitTracking(sealedAt: now)
        compactions = CompactionTracking(configuration.autoCompaction, now: now)
        snapshots = SnapshotTracking(index: self.state.applied)
        leadership = Leadership(now: now)
        history = HistoryWatch(configuration.history, origin: configuration.origin, memory: configuration.siteMemory)
        corruption = CorruptionMonitor(configuration.corruption, now: now)
        space = SpaceTracking(configuration.space)
        rollback = RollbackTracking(configuration.bbolt)
        sites = SiteTracking(configuration.sites, memory: configuration.siteMemory)
        commitNews = CommitNews(wait: configuration.commitNewsWait)
        meter = RequestMeter(clock: configuration.stopwatch)
        usage = UsageTracking(sliceEffort: configuration.scanSliceEffort, now: now)
        leaseCalls = ForwardedLeaseCalls(countMax: configuration.forwardedLeaseCallsMax)
        leaseLeadership = LeaseLeadership(configuration, now: now)
        supervision = Supervision(configuration)
        self.now = now
        nextTick = now + configuration.tick
        random = RandomSource(seed: requestIDSeed)
        self.raft.report = MemberReport(priority: configuration.leaderPriority, spareAfter: configuration.spareAfter)
        noteNewcomer()
    }

    /// What happens to the replica.
    package enum Input: Sendable {
        case requests(RequestBatch)
        /// The log is durable up to this write. The entries are returned so that one thread releases them: two threads that change the
        /// same reference counts slow each other down.
        case persisted(WriteNumber, [Entry])
        /// A `.snap` file and its record are durable.
        case snapshotSaved(LogIndex)
        /// The database has taken a batch.
        case committed(CommitBatch.ID)
        case finished(job: UInt64, JobResult)
        /// Messages that arrived from other members, none of kind snapshot, by connections that this member has opened.
        case peer([Message])
        /// Messages that name a member as their sender, none of kind snapshot. Anybody may have sent them.
        case posted([Message])
        /// A message of kind snapshot whose database is here, durable.
        case snapshotReceived(Message, SnapshotFile)
        /// A link to the member was lost, or a message to it was dropped.
        case unreachable(MemberID)
        /// Whether the other member is connected, so that something can be read from it.
        case link(MemberID, isUp: Bool)
        /// The member's connections have closed, and its address takes no new one.
        case ended(MemberID)
        /// The member's appends come by a new connection from now on. Some may have gone astray before.
        case appendsBegin(from: MemberID)
        /// More bytes of an incomplete message have arrived from the member.
        case receiving(from: MemberID)
        /// This member has its data from a leader with that origin.
        case adopted(Origin)
        case met(Encounter)
        /// The state of a peer that knows of a later takeover, from its own address.
        case metSuccessor(MemberID, Sitepb.MemberState)
        case snapshotSent(to: MemberID, succeeded: Bool)
        case callAnswered(UInt64, PeerAnswer)
        /// A computation with a password has ended.
        case passwordDone(UInt64, PasswordResult)
        case read(ReadWork)
        /// The file system of the log and the database is nearly full, or has room again.
        case diskSpace(isLow: Bool)
        /// The bbolt checkpoint is given up for this reason.
        case checkpointEnded(String)
        case checkpointSizes(CheckpointSizes)
        /// Nothing but time has passed.
        case tick

        /// About how many requests this is worth. Nil: it is rare, or may take long.
        package var weight: Int? {
            switch self {
            case .requests(let batch): batch.weight
            case .persisted(_, let entries): entries.count
            case .peer(let messages): Self.weight(of: messages)
            case .tick: 0
            case .snapshotSaved, .committed, .finished, .posted, .snapshotReceived, .unreachable, .link, .ended, .appendsBegin, .snapshotSent,
                .adopted, .met, .metSuccessor, .callAnswered, .passwordDone, .read, .diskSpace, .checkpointEnded, .checkpointSizes, .receiving:
                nil
            }
        }

        static func weight(of messages: [Message]) -> Int {
            messages.reduce(0) { $0 + ($1.kind == .appendResponse || isSignOfLife($1) ? 0 : max(1, $1.entries.count)) }
        }

        /// The answer to a heartbeat that confirms no reads. It has to be known by the next tick.
        private static func isSignOfLife(_ message: borrowing Message) -> Bool { message.kind == .heartbeatResponse && message.context.isEmpty }

        /// A turn with no more than this is one for a lone client, or a few.
        package static var lightWeight: Int { 4 }

        /// Says only that entries are durable, here or on other members, or that a member is alive.
        package var isNews: Bool {
            switch self {
            case .persisted: true
            // Index 0: the sender knows of a later term.
            case .peer(let messages): messages.allSatisfy { $0.kind == .appendResponse && !$0.reject && $0.index != .zero || Self.isSignOfLife($0) }
            case .requests, .snapshotSaved, .committed, .finished, .posted, .snapshotReceived, .unreachable, .link, .ended, .appendsBegin,
                .snapshotSent,
                .adopted, .met, .metSuccessor, .callAnswered, .passwordDone, .read, .diskSpace, .checkpointEnded, .checkpointSizes, .receiving, .tick:
                false
            }
        }
    }

    package mutating func step(_ input: consuming Input, now: Instant, into effects: inout Effects) {
        advance(to: now)
        switch input {
        case .requests(let batch):
            turn.weight += batch.weight
            admit(batch, into: &effects)
        case .persisted(let number, let entries):
            turn.weight += entries.count
            raft.persisted(through: number)
            installIfDurable(through: number, into: &effects)
        case .snapshotSaved(let index): snapshotSaved(index)
        case .committed(let id): databaseCommitted(id, into: &effects)
        case .finished(let job, let result): jobFinished(job, result, into: &effects)
        case .peer(let messages):
            // It was due before these messages came, and must not count as silence after them.
            if nextTick <= self.now, self.now < tickDeadline { tickIfDue(into: &effects) }
            turn.weight += Input.weight(of: messages)
            commitNews.note(messages, now: self.now)
            receive(messages, isConfirmed: true, into: &effects)
        case .posted(let messages): receive(messages, isConfirmed: false, into: &effects)
        case .snapshotReceived(let message, let file): receive(message, file, into: &effects)
        case .unreachable(let member):
            raft.reportUnreachable(member)
            doubtProposals(to: member)
        case .ended(let member): memberEnded(member)
        case .link(let member, let isUp):
            // It may have been given other data.
            if isUp, monitors.connectedSince[member] == nil { corruption.recheckSoon() }
            monitors.link(member, isUp: isUp, now: self.now)
            if isUp { raft.reportConnected(member) }
            advanceFirstElection()
        case .appendsBegin(let member): appendsBegin(from: member)
        case .receiving(let member): noteReceiving(from: member)
        case .adopted(let origin):
            history.adopt(origin)
            configuration.origin = origin
            updateStateConfiguration()
            weighDisputes(into: &effects)
        case .met(let encounter): meet(encounter, into: &effects)
        case .metSuccessor(let peer, let theirs): take(.greeting(theirs), from: peer, isConfirmed: true, into: &effects)
        case .snapshotSent(let member, let succeeded): snapshotSent(to: member, succeeded: succeeded)
        case .callAnswered(let id, let answer): callAnswered(id, answer, into: &effects)
        case .passwordDone(let id, let result): passwordDone(id, result, into: &effects)
        case .read(let work):
            switch work.task {
            case .answer(_, let call): jobReturned(of: call, into: &effects)
            case .history: watches.hub.sliceReturned()
            case .leaseKeys(let listing): leaseCalls.finish(listing, effects.responses)
            }
        case .checkpointEnded(let reason): rollback.checkpointEnded(reason: reason)
        case .checkpointSizes(let sizes): rollback.note(sizes)
        case .diskSpace(let isLow):
            raft.reportDisk(isLow: isLow)
            watchDiskSpace()
        case .tick: break
        }
    }

    /// Closes a turn. To be called after one or more `step`s, and when `nextDeadline` has come. Spurious calls are harmless.
    package mutating func flush(now: Instant, into effects: inout Effects) {
        advance(to: now)
        effects.lateHeartbeat = lateHeartbeat.take()
        try? takeTurns(into: &effects)
        turn.weight = 0
        notePosition()
        // Whatever this turn has made may come from the damaged data: answers, entries, messages, rows.
        if state.store.backend.isDamaged { effects.fatal = state.store.backend.fault?.reasonToEnd }
        precondition(state.applied <= raft.committed, "only committed entries may be applied")
    }

    /// A follower's tick waits for the leader's next heartbeat, so that one turn does for both. The wait is too short to be taken for a pause.
    var tickDeadline: Instant {
        guard raft.role == .follower, raft.leader != .zero, let heardAt = leaderWatch.heardAt else { return nextTick }
        return max(nextTick, heardAt + .nanoseconds(configuration.tick.nanoseconds / 4 * 5))
    }

    /// Whether anything can come of news (`Input.isNews`). If not, the driver may keep it for the next turn, which it would only make longer now.
    package var isNewsAwaited: Bool { raft.isNewsAwaited || snapshots.receiving.hasArrived || isInstalling || roomForEntries <= 0 }

    /// Until then a turn is likely to bring `nextDeadline` forward to `commitNewsWait` after itself, and the next one to take that back.
    package var earlyDeadlinesUntil: Instant { commitNews.expectedUntil }

    /// 0 or less: no quota.
    package mutating func setQuota(_ bytes: Int64) {
        configuration.quotaBytes = bytes
        updateStateConfiguration()
    }

    /// For a memory limit that has changed. `fit` may change only the bounds of memory.
    package mutating func fitMemory(by fit: (inout ReplicaConfiguration) -> Void) {
        fit(&configuration)
        raft.setBounds(uncommittedBytes: configuration.uncommittedBytesMax, inflightBytes: configuration.inflightBytesMax)
    }

    /// Copies the quota and the origin to `state`. Call it after either has changed, and after `state` was replaced.
    mutating func updateStateConfiguration() {
        state.configuration.quotaBytes = configuration.quotaBytes
        state.configuration.origin = configuration.origin
    }

    /// Closes the view of the database while `body` runs, which may enlarge its map. Between two turns.
    package mutating func withoutReader(_ body: () -> Void) { state.store.backend.withoutReader(body) }

    /// What every response header says (etcdserverpb.ResponseHeader), apart from the revision.
    var stamp: ResponseStamp {
        ResponseStamp(clusterID: configuration.clusterID, memberID: configuration.memberID, raftTerm: raft.term)
    }
}

// MARK: - Time, and the exchange with Raft

extension Replica {
    private mutating func advance(to time: Instant) {
        noticePause(time)
        noticeLateHeartbeat(time)
        now = max(time, now)
    }

    /// Looked for before any message of this turn: it may say that another member leads by now.
    private mutating func noticeLateHeartbeat(_ time: Instant) {
        // From then on two heartbeats or more are due.
        let due = nextTick + configuration.tick
        guard now <= due, due < time, raft.isLeader, state.membership.members.count > 1 else { return }
        counted.lateHeartbeats += UInt64(state.membership.members.count - 1)
        lateHeartbeat = time - due
    }

    mutating func tickIfDue(into effects: inout Effects) {
        // After a pause one tick is made up for. The rest of the lost time must not count against the leader.
        guard nextTick <= now else { return }
        tickParts(into: &effects)
        nextTick = max(nextTick + configuration.tick, now)
    }

    /// Gives Raft the turn's reads and proposals, and carries out what it wants until it wants nothing more.
    mutating func exchangeWithRaft(into effects: inout Effects) throws(DamagedDatabase) {
        reads.requestIndex(from: &raft, deadline: now + configuration.requestTimeout)
        if leaseLeadership.isConfirmationWanted { leaseLeadership.confirm(with: &raft, now: now) }
        if space.hasProposals { proposeAlarms() }
        proposeToRaft(into: &effects)
        while true {
            raft.takeOutput(into: &output)
            if output.isEmpty { break }
            for refusal in output.refusals {
                if refusal.isContradiction { noteContradiction(refusal, into: &effects) } else { warnOfPeer(refusal.description, into: &effects) }
            }
            handOverMessages(into: &effects)
            handOverEntries(into: &effects)
            for state in output.readStates {
                if LeaseLeadership.owns(state.context) {
                    leaseLeadership.confirmed(state.context, raft)
                } else {
                    reads.found(state.index, context: state.context)
                }
            }
            apply(into: &effects)
            guard !state.store.backend.isDamaged else { break }
            if fences.isNew { passFence(into: &effects) }
            finishReads(into: &effects)
            leadershipChanged()
            // A member that starts may have all of its log to apply. What a turn changes stays in memory until its end.
            if output.hasEntriesToApply, raft.hasEntriesToApply { break }
        }
        if state.store.backend.isDamaged { throw DamagedDatabase() }
    }

    private mutating func handOverMessages(into effects: inout Effects) {
        guard !output.messages.isEmpty else { return }
        // Most have no snapshot among them, and go on as they are.
        guard !effects.messages.isEmpty || output.messages.contains(where: { $0.message.kind == .snapshot }) else {
            return swap(&output.messages, &effects.messages)
        }
        let messages = output.messages
        for outgoing in messages {
            if outgoing.message.kind == .snapshot {
                sendSnapshot(outgoing.message, into: &effects)
            } else {
                effects.messages.append(outgoing)
            }
        }
    }

    private mutating func handOverEntries(into effects: inout Effects) {
        defer { forgetOffered() }
        guard var write = output.write else { return }
        if rollback.isKept { commitAhead(in: &write) }
        let entries = output.entries
        output.entries = []
        if let snapshot = output.snapshot {
            restore(snapshot, write, entries, into: &effects)
        } else {
            effects.log.append(.append(write, entries: entries))
        }
    }
}
