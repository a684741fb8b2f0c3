import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Raft
import Replica
import Service
import Synchronization

/// Takes what has come, lets the replica decide, and carries its effects to the other threads.
///
/// One thread at a time has it: usually the replica's own, for a short turn also one that brings something (`ReplicaInbox`).
struct ReplicaDriver: ~Copyable {
    private var replica: Replica
    /// The id of the replica's thread, which creates the driver.
    private let ownThread: UInt = Thread.currentID
    let log: Inbox<LogDriver.Work>
    let background: Inbox<BackgroundThread.Work>
    let peers: Mailbox<PeerWork>
    let passwords: PasswordService
    /// Nil: there is none.
    let audit: AuditLog?
    let loops: [Mailbox<ResponseBatch>]
    let status: SharedStatus
    let metrics: MemberMetrics
    let logger: Logger
    let memberID: MemberID
    /// Called once, when the replica can serve.
    let onReady: @Sendable () -> Void
    /// Called when this member was removed from the cluster.
    let onRemoved: @Sendable () -> Void
    /// Makes it durable. False: that has failed.
    let onSiteMemory: @Sendable (Sitepb.Memory) -> Bool
    /// Called once, when the member must stop because of an error.
    let onFatal: @Sendable (String) -> Void

    /// At least two, so that a long sort holds up no list.
    static let readerCount: Int = min(max(2, Processors.count), 16)
    /// The replica bounds their jobs.
    private let readers: ClientWorker = .init(name: "reader", threads: ReplicaDriver.readerCount, queueMax: .max)
    /// The memory limit to which the replica was last fitted.
    private var memoryBytes: Int = 0
    private var inputs: [ReplicaInput] = []
    /// The sum of all inputs' `entryBytes`.
    private var entryBytes: Int = 0
    private var effects: Effects
    /// Threads that have got something in this turn, in the order in which they are to go on.
    private var receivers: [Waker] = []
    /// Whether this turn was for many clients.
    private var isBusy = false
    private var shortTurns = ShortTurnLimit()
    /// The replica's thread has asked for long time slices.
    private var isScanning = false
    private var nextCount = Instant(nanoseconds: 0)
    private var nextLook = Instant(nanoseconds: 0)
    /// The log's syncs as of the last look.
    private var syncs: (count: UInt64, seconds: Double) = (0, 0)
    private var departure: Departure
    private var slowLog: SlowLog
    private var unsavedSiteMemory: Sitepb.Memory?
    private var isReady = false
    private var defersHandOver = false
    private var isStopping = false
    /// Meaningful once it is stopping.
    private var endsAt = Instant(nanoseconds: 0)
    private var hasEnded = false

    init(
        replica: consuming Replica, log: Inbox<LogDriver.Work>, background: Inbox<BackgroundThread.Work>,
        peers: Mailbox<PeerWork>, passwords: PasswordService, audit: AuditLog?, loops: [Mailbox<ResponseBatch>], status: SharedStatus,
        metrics: MemberMetrics, logger: Logger,
        memberID: MemberID, departure: Departure, onReady: @escaping @Sendable () -> Void, onRemoved: @escaping @Sendable () -> Void,
        onSiteMemory: @escaping @Sendable (Sitepb.Memory) -> Bool, onFatal: @escaping @Sendable (String) -> Void
    ) {
        replica.notePosition()
        CrashReport.include(replica.position)
        self.replica = replica
        self.log = log
        self.background = background
        self.peers = peers
        self.passwords = passwords
        self.audit = audit
        self.loops = loops
        self.status = status
        self.metrics = metrics
        self.logger = logger
        self.memberID = memberID
        self.departure = departure
        effects = Effects(loops: loops.count, isAudited: audit != nil)
        slowLog = SlowLog(logger, metrics)
        self.onReady = onReady
        self.onRemoved = onRemoved
        self.onSiteMemory = onSiteMemory
        self.onFatal = onFatal
    }

    /// A turn of the replica's own thread, with all that has come. False: it was the last one, as the member ends. What was acknowledged is in the log
    /// then, and the last batch for the database has gone out.
    mutating func turn(_ inbox: ReplicaInbox) -> Bool {
        assert(Thread.currentID == ownThread, "only the replica's own thread may take a long turn")
        guard !hasEnded else { return false }
        inbox.inbox.drain(into: &inputs)
        let now = Clock.now
        let size = size
        shortTurns.note(size, now: now)
        isBusy = size > shortTurns.sizeMax
        takeTurn(now, inbox)
        inbox.isNewsAwaited.store(replica.isNewsAwaited, ordering: .relaxed)
        if isBusy { inbox.busyUntil.store((now + Self.busyInterval).nanoseconds, ordering: .relaxed) }
        for receiver in receivers { receiver.wake() }
        receivers.removeAll(keepingCapacity: true)
        guard !hasEnded else { return false }
        if isScanning != replica.isScanning {
            isScanning.toggle()
            Thread.setComputesLong(isScanning)
        }
        countIfDue(now)
        // This looks at all clients, of which there may be thousands.
        if nextLook <= now {
            metrics.replica.update(watchers: replica.busiestWatchers(max: 10))
            replica.setUnixTime(Clock.wallNanoseconds, at: Clock.now)
            noteSyncTime()
            save(unsavedSiteMemory)
            nextLook = now.nextWholeSecond
        }
        _ = inbox.alarm.set(nextDeadline, looksUntil: replica.earlyDeadlinesUntil, now: now)
        return true
    }

    private mutating func save(_ memory: Sitepb.Memory?) {
        if let memory { unsavedSiteMemory = onSiteMemory(memory) ? nil : memory }
    }

    func updateMetrics() { if !hasEnded { metrics.update(replica.counters, status.value) } }

    private mutating func countIfDue(_ now: Instant) {
        guard nextCount <= now else { return }
        updateMetrics()
        // Less than the usual heartbeat interval, so that no tick comes just too early.
        nextCount = now + .milliseconds(90)
    }

    private mutating func noteSyncTime() {
        let before = exchange(&syncs, with: (metrics.disk.logSync.bucketCounts.reduce(0, +), metrics.disk.logSync.sum))
        guard syncs.count > before.count else { return }
        let mean = Interval.nanoseconds(max(1, Int64((syncs.seconds - before.seconds) / Double(syncs.count - before.count) * 1e9)))
        replica.noteSyncTime(mean)
        guard mean > replica.heartbeatInterval else { return }
        let text: String = "the disk of \(TimelineEvent.member(memberID.rawValue)) was slow to sync"
        metrics.timeline.note(TimelineEvent(.disk, .warning, text, milliseconds: mean.milliseconds))
    }

    private static var busyInterval: Interval { .milliseconds(1) }

    // By index: a loop over the elements would copy each.
    private var size: Int { inputs.indices.reduce(0) { $0 + (inputs[$1].size ?? 0) } }

    /// A turn of another thread, if all that has come is short. The caller then sees to `receivers`. False: the replica's own
    /// thread is needed, for what has come or for what is due before it wakes by itself.
    mutating func shortTurn(_ inbox: ReplicaInbox, _ receivers: inout [Waker]) -> Bool {
        assert(inbox.isHeldByThisThread, "a shared turn of the replica needs its lock")
        inbox.inbox.drain(into: &inputs)
        guard !inputs.isEmpty, !hasEnded else { return true }
        let size = size
        // A scan leaves out its slice only in a light turn.
        let sizeMax = replica.isScanning ? Replica.Input.lightWeight : shortTurns.sizeMax
        guard size <= sizeMax, inputs.indices.allSatisfy({ inputs[$0].size != nil }) else { return false }
        let now = Clock.now
        shortTurns.note(size, now: now)
        isBusy = false
        takeTurn(now, inbox)
        inbox.isNewsAwaited.store(replica.isNewsAwaited, ordering: .relaxed)
        if isBusy { inbox.busyUntil.store((now + Self.busyInterval).nanoseconds, ordering: .relaxed) }
        for receiver in self.receivers where !receivers.contains(where: { $0 === receiver }) { receivers.append(receiver) }
        self.receivers.removeAll(keepingCapacity: true)
        guard !hasEnded else { return false }
        countIfDue(now)
        return inbox.alarm.set(nextDeadline, looksUntil: replica.earlyDeadlinesUntil, now: now)
    }

    mutating func withoutReader(_ body: @Sendable () -> Bool) -> Bool {
        var result = false
        readers.drain()
        replica.withoutReader { result = body() }
        return result
    }

    private mutating func takeTurn(_ now: Instant, _ inbox: ReplicaInbox) {
        inbox.assertOwner()
        let backlog = inbox.backlog
        replica.isBacklogged = backlog.isFull
        if memoryBytes != MemoryLimit.ofProcess.bytes {
            memoryBytes = MemoryLimit.ofProcess.bytes
            replica.fitMemory { $0.fit(to: .ofProcess) }
        }
        // Taken out one by one, which moves them. A loop over the array would copy each.
        inputs.reverse()
        while let input = inputs.popLast() {
            entryBytes += input.entryBytes
            switch input.kind {
            case .requests(let batch): replica.step(.requests(batch), now: now, into: &effects)
            case .input(let input): replica.step(input, now: now, into: &effects)
            case .failed(let reason): return fail(reason)
            case .quota(let bytes): replica.setQuota(bytes)
            case .echo(let answer): answer()
            case .handOver: handOver(now: now)
            case .stop: isStopping = true
            }
        }
        if defersHandOver, !replica.isInheritingLeases { handOver(now: now) }
        replica.flush(now: now, into: &effects)
        if let fatal = effects.fatal { return fail(fatal) }
        if effects.hasSiteMemory { save(effects.siteMemory.take()) }
        if let status = effects.status.take() { publish(status) }
        noteSlowness(now: now)
        SpaceGuard.uncommittedBytes.store(replica.uncommittedDatabaseBytes, ordering: .relaxed)
        carryOut(backlog)
        if inbox.entryCredit.allow(replica.roomForEntries, after: entryBytes) { peers.waker.wake() }
        if !effects.reads.isEmpty { startReads(inbox) }
        replica.isBacklogged = backlog.isFull
        endsAt = departure.end(isLeader: status.isLeader, hasLeader: status.hasLeader, owesLeases: replica.owesLeaseDeadlines, now: now) ?? now
        if isStopping, endsAt <= now { close(backlog) }
    }

    /// A leader that has only just taken over first waits for the deadlines of the leases, or its successor would begin them anew.
    private mutating func handOver(now: Instant) {
        defersHandOver = replica.isInheritingLeases
        if defersHandOver || replica.handOver() { departure.handsOver(now: now) }
    }

    private mutating func fail(_ reason: String) {
        hasEnded = true
        onFatal(reason)
        // A stop that has begun waits for these threads.
        stopOthers()
    }

    private mutating func noteSlowness(now: Instant) {
        if !effects.slow.isEmpty {
            for request in effects.slow { slowLog.note(request, expected: replica.applyExpected, now: now) }
            effects.slow.removeAll()
        }
        if !effects.warnings.isEmpty {
            for warning in effects.warnings { logger.warn(warning) }
            effects.warnings.removeAll()
        }
        if !effects.errors.isEmpty {
            for error in effects.errors { logger.error(error) }
            effects.errors.removeAll()
        }
        if let late = effects.lateHeartbeat.take() { slowLog.note(lateHeartbeat: late, interval: replica.heartbeatInterval, now: now) }
    }

    private var nextDeadline: Instant { min(replica.nextDeadline ?? .distantFuture, isStopping ? endsAt : .distantFuture) }

    private mutating func publish(_ status: ReplicaStatus) {
        let wasLeaderless = self.status.isLeaderless
        let old = self.status.value
        for news in StatusNews.between(old, status, me: memberID) { news.write(to: logger) }
        for event in StatusNews.events(between: old, status, me: memberID, hasBeenReady: isReady) { metrics.timeline.note(event) }
        self.status.update(status)
        // A script that looks for the leader in the metrics must not find the one before.
        if old.leader != status.leader || old.isDiskStalled != status.isDiskStalled || old.isDiskLow != status.isDiskLow
            || old.service != status.service
        {
            metrics.update(replica.counters, status)
        }
        let hasServiceChanged: Bool = status.service != old.service || status.isMereLearner != old.isMereLearner
        // Who has streams that need a leader has to look.
        if status.isLeaderless && !wasLeaderless || status.isLeftBehind && !old.isLeftBehind || hasServiceChanged {
            for loop in loops { loop.waker.wake() }
        }
        if status.isReady, !isReady {
            isReady = true
            onReady()
        }
    }

    private mutating func close(_ backlog: AnswerBacklog) {
        hasEnded = true
        replica.close(into: &effects)
        carryOut(backlog)
        stopOthers()
    }

    private func stopOthers() {
        log.post(.stop)
        background.post(.stop)
        peers.post(.stop)
        audit?.stop()
    }

    private mutating func carryOut(_ backlog: AnswerBacklog) {
        carryOutWrites()
        if !effects.background.isEmpty {
            for work in effects.background { background.post(.work(work)) }
            effects.background.removeAll(keepingCapacity: true)
        }
        for (index, responses) in effects.responses.enumerated() where !responses.isEmpty {
            for batch in responses.take() {
                // The last loop is that of the peers.
                if index < loops.count - 1 { backlog.add(batch) }
                guard batch.responses.count > shortTurns.sizeMax else {
                    hand(batch, to: loops[index])
                    continue
                }
                // A single message of a peer may commit the entries of many clients.
                isBusy = true
                loops[index].post(batch)
            }
        }
        if let audit { for responses in effects.responses { noteCalls(of: responses, in: audit) } }
        if let list = effects.peers.take() { peers.post(.peers(list)) }
        if !effects.snapshots.isEmpty {
            for snapshot in effects.snapshots { peers.post(.snapshot(snapshot)) }
            effects.snapshots.removeAll()
        }
        if !effects.calls.isEmpty { peers.post(.calls(exchange(&effects.calls, with: []))) }
        if !effects.passwords.isEmpty {
            for work in effects.passwords { passwords.start(work) }
            effects.passwords.removeAll()
        }
        if effects.stopped { onRemoved() }
        effects.stopped = false
    }

    private mutating func startReads(_ inbox: ReplicaInbox) {
        for work in exchange(&effects.reads, with: []) {
            let isTaken: Bool = readers.submit {
                work.run()
                inbox.post(.input(.read(work)))
            }
            if !isTaken { inbox.post(.input(.read(work))) }
        }
    }

    private func noteCalls(of responses: ResponseBuilder, in audit: AuditLog) {
        guard let records = responses.audit?.take(), !records.isEmpty else { return }
        audit.add(records)
    }

    /// Messages that claim nothing of this member's log leave beside the write, the others behind it (Raft thesis §10.2.1).
    private mutating func carryOutWrites() {
        var later: [Message] = []
        var atOnce: [Message] = []
        if !effects.messages.isEmpty {
            for outgoing in effects.messages {
                if outgoing.after == nil { atOnce.append(outgoing.message) } else { later.append(outgoing.message) }
            }
            effects.messages.removeAll(keepingCapacity: true)
        }
        if !atOnce.isEmpty { hand(.messages(atOnce), to: peers) }
        guard !effects.log.isEmpty || !later.isEmpty else { return }
        hand(.turn(effects.log, messages: later), to: log.mailbox)
        effects.log = []
    }

    private mutating func hand<Item>(_ item: consuming Item, to mailbox: Mailbox<Item>) {
        // The others go on at once while this turn has more to do.
        guard !isBusy else { return mailbox.post(item) }
        mailbox.add(item)
        if receivers.last !== mailbox.waker { receivers.append(mailbox.waker) }
    }
}
