import DataFiles
import EtcdBase
import EtcdSystem
import MemberData
import Raft
import Replica
import Storage

/// Makes entries durable, many writes with one sync, and keeps the `.snap` files. No write waits for such a file, which takes several syncs: a
/// short-lived thread writes it.
///
/// A failed write or sync is fatal at once: after a failed `fdatasync` it is unknown what is on the disk.
///
/// One thread at a time has it: usually the log's own, for a short write also that of a loop (`LogInbox`).
struct LogDriver: ~Copyable {
    enum Work: Sendable {
        /// Writes in order, and messages that may leave once they are durable.
        case turn([LogWork], messages: [Message])
        /// The `.snap` file has been written, or could not be. Its record follows.
        case snapshotFile(RaftSnapshot, Result<SnapFiles.SaveTimes, FileError>)
        case stop

        /// Nothing but a few small entries.
        var isShort: Bool {
            guard case .turn(let works, _) = self else { return false }
            return works.allSatisfy {
                guard case .append(_, let entries) = $0 else { return false }
                return entries.count <= 4 && entries.allSatisfy { $0.data.count <= 16 << 10 }
            }
        }
    }

    var wal: WALWriter
    let walDirectory: String
    let snapshots: SnapFiles
    let segmentsKept: Int
    let snapshotsKept: Int
    let inbox: Inbox<Work>
    let replica: ReplicaInbox
    let peers: Mailbox<PeerWork>
    let logger: Logger
    let metrics: MemberMetrics
    var space: SpaceGuard
    private var places: PlaceWatch
    /// The id of the log's thread, which creates the driver.
    private let ownThread: UInt = Thread.currentID
    /// While there are writes, the log's own thread looks so often whether one of another thread is held up.
    let lookInterval: Interval
    private var slowSyncs = LogLimiter()
    private var failedPreparations = LogLimiter()
    /// Writes a `.snap` file while the log goes on. There is one at a time.
    private var snapshotWriter: Thread?

    private var work: [Work] = []
    /// Threads that have got something in this turn, in the order in which they are to go on.
    private var receivers: [Waker] = []
    private var lastSync = Interval.zero
    /// Whether there was a write since the log's own thread has looked.
    private var hasWritten = false
    /// When the log's own thread looks next whether a write of another thread is held up.
    private var looksAt = Instant(nanoseconds: 0)
    private var hasEnded = false
    private var purgedAtSegment: UInt64 = 0
    /// When the synced end of the log goes to the disk next; nil while no write has moved it.
    private var writesBackAt: Instant?

    /// Writes that go out with one system call and one sync.
    private struct Group {
        var state: HardState?
        var mustSync = false
        var number = WriteNumber.zero
        var appended: [[Entry]] = []
        var messages: [Message] = []
    }

    init(
        wal: consuming WALWriter, walDirectory: String, snapshots: SnapFiles, segmentsKept: Int, snapshotsKept: Int, inbox: Inbox<Work>,
        replica: ReplicaInbox, peers: Mailbox<PeerWork>, logger: Logger, metrics: MemberMetrics, space: SpaceGuard,
        lookInterval: Interval, onLoss: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        places = PlaceWatch(onLoss: onLoss)
        self.wal = wal
        self.walDirectory = walDirectory
        self.snapshots = snapshots
        self.segmentsKept = segmentsKept
        self.snapshotsKept = snapshotsKept
        self.inbox = inbox
        self.replica = replica
        self.peers = peers
        self.logger = logger
        self.metrics = metrics
        self.space = space
        self.lookInterval = lookInterval
    }

    /// A disk that takes longer for a sync would keep the clients of a loop waiting whose thread writes.
    private static var shortSync: Interval { .milliseconds(1) }

    /// A turn of the log's own thread, with all that has come. Returns when the next one is due; nil: the log has ended.
    mutating func turn(_ inbox: Inbox<Work>, _ receivers: inout [Waker]) -> Instant? {
        assert(Thread.currentID == ownThread, "only the log's own thread may take a long turn")
        guard !hasEnded else { return nil }
        inbox.drain(into: &work)
        let isShort = isShort
        takeTurn()
        if space.isLow { watchSpace([]) }
        if isShort, !wal.needsPreparation { swap(&receivers, &self.receivers) } else { wakeReceivers() }
        guard !hasEnded else { return nil }
        if exchange(&purgedAtSegment, with: wal.sequence) != wal.sequence { purge() }
        if wal.needsPreparation, space.hasRoom(for: WALLimits().segmentBytes) { prepare() }
        let now = Clock.now
        if hasWritten { (looksAt, writesBackAt) = (now + lookInterval, writesBackAt ?? now + lookInterval) }
        hasWritten = false
        if let time = writesBackAt, time <= now {
            wal.writeBackSyncedEnd()
            writesBackAt = nil
        }
        places.lookIfDue(now: now) { wal.files() }
        let looks = min(looksAt > now ? looksAt : .distantFuture, writesBackAt ?? .distantFuture)
        return min(looks, space.isLow ? now + SpaceGuard.interval : .distantFuture, places.nextLook)
    }

    /// A turn of another thread, if it is short. The caller then sees to `receivers`. False: the log's own thread is needed.
    mutating func shortTurn(_ log: LogInbox, _ receivers: inout [Waker]) -> Bool {
        assert(log.isHeldByThisThread, "a shared turn of the log needs its lock")
        assert(!replica.isHeldByThisThread, "a thread that has the replica must not write the log")
        log.inbox.drain(into: &work)
        guard !work.isEmpty, !hasEnded else { return true }
        guard Clock.now < looksAt, lastSync < Self.shortSync, isShort else { return false }
        takeTurn()
        swap(&receivers, &self.receivers)
        return !hasEnded && !wal.needsPreparation
    }

    private var isShort: Bool { work.count <= 2 && work.allSatisfy(\.isShort) }

    private mutating func takeTurn() {
        do throws(WALFileError) { hasEnded = try !carryOutWork() } catch {
            hasEnded = true
            hand(.failed("the write-ahead log could not be written: \(error)"))
        }
        work.removeAll(keepingCapacity: true)
    }

    /// This thread has more to do: each of the others goes on for itself.
    private mutating func wakeReceivers() {
        for receiver in receivers { receiver.wake() }
        receivers.removeAll(keepingCapacity: true)
    }

    private mutating func hand(_ input: ReplicaInput) {
        guard replica.add(input) else { return }
        if receivers.last !== replica.inbox.waker { receivers.append(replica.inbox.waker) }
    }

    /// False: told to stop.
    private mutating func carryOutWork() throws(WALFileError) -> Bool {
        var group = Group()
        // Taken out one by one, which moves them. A loop over the array would copy each.
        work.reverse()
        while let item = work.popLast() {
            switch item {
            case .turn(let works, let messages):
                for work in works { try take(work, into: &group) }
                if !messages.isEmpty { group.messages.append(contentsOf: messages) }
            case .snapshotFile(let snapshot, let result):
                try finish(&group)
                wakeReceivers()
                try record(snapshot, result)
            case .stop:
                try finish(&group)
                snapshotWriter?.join()
                wal.closeSyncedEnd()
                return false
            }
        }
        try finish(&group)
        return true
    }

    private mutating func take(_ work: LogWork, into group: inout Group) throws(WALFileError) {
        switch work {
        case .append(let write, let entries): add(write, entries, to: &group)
        case .saveSnapshot(let snapshot): try save(snapshot, after: &group)
        case .restore(let snapshot, let database, let state):
            try finish(&group)
            wakeReceivers()
            try restore(snapshot, database, state)
            wal.releaseLocks(before: snapshot.index)
            purge()
        }
    }

    private mutating func add(_ write: LogWrite, _ entries: [Entry], to group: inout Group) {
        for entry in entries { wal.add(term: entry.term, index: entry.index, kind: entry.kind, data: entry.data.span) }
        if let state = write.hardState { group.state = state }
        group.mustSync = group.mustSync || write.mustSync
        group.number = write.number
        if write.mustSync { group.appended.append(entries) }
    }

    /// A failure above has ended the thread before any message leaves that claims what is not durable.
    private mutating func finish(_ group: inout Group) throws(WALFileError) {
        if group.number != .zero {
            try wal.save(group.state, sync: group.mustSync)
            hasWritten = true
            noteTimes()
        }
        if !group.messages.isEmpty {
            peers.add(.messages(group.messages))
            receivers.append(peers.waker)
        }
        guard group.number != .zero else { return group = Group() }
        watchSpace(group.appended)
        for entries in group.appended { hand(.input(.persisted(group.number, entries))) }
        group = Group()
    }

    /// A sync that takes longer holds up every write.
    private static var syncExpected: Interval { .seconds(1) }

    private mutating func noteTimes() {
        guard let times = wal.takeTimes() else { return }
        metrics.disk.saved(times)
        lastSync = times.sync ?? lastSync
        guard let took = times.sync, took > Self.syncExpected, let leftOut = slowSyncs.admit(now: Clock.now) else { return }
        logger.warn(
            "slow fdatasync",
            [
                "took": .interval(took), "expected-duration": .interval(Self.syncExpected), "data-dir": .string(walDirectory),
                "further-ones-not-logged": .int(leftOut),
            ])
    }

    /// The leader's snapshot takes the log's place: first the files, then the record and the state that make it count. No entry
    /// behind it is written before that is durable.
    private mutating func restore(_ snapshot: RaftSnapshot, _ database: SnapshotFile, _ state: HardState) throws(WALFileError) {
        do throws(FileError) {
            // Saving the `.snap` file makes all names in its directory durable.
            try ReceivedDatabase.keep(database, index: snapshot.index, in: snapshots.directory)
            metrics.disk.saved(try snapshots.save(snapshot))
        } catch { throw .file(error) }
        try wal.save(snapshot.record, state)
        logger.info(
            "saved the leader's snapshot",
            ["snapshot-index": .uint(snapshot.index.rawValue), "snapshot-term": .uint(snapshot.term.rawValue)])
    }

    private mutating func watchSpace(_ appended: [[Entry]]) {
        let bytes = appended.reduce(0) { sum, entries in entries.reduce(sum) { $0 + $1.data.count + 64 } }
        guard let needed = space.wrote(bytes, now: Clock.now) else { return }
        // A lost database must not be what writes, or the log's next segment, have no room for. Until it has a successor, it may be the last copy.
        if Files.stamp(DataPaths.database(in: snapshots.directory)) != nil {
            try? LostDatabaseFiles.giveWay(to: needed + Int64(WALLimits().segmentBytes), in: snapshots.directory, for: "what is written", logger)
        }
        let change = space.look(for: needed)
        // Nor may it be a snapshot that a client reads slowly.
        if space.isDataLow { SnapshotTransfer.Content.giveUpSlowest() }
        // Another program has taken the reserve, without which the database can commit neither a deletion nor a compaction.
        if space.isReserveGone { try? wal.giveBack(Int(SpaceGuard.reserveBytes) / 2) }
        guard let isLow = change else { return }
        hand(.input(.diskSpace(isLow: isLow)))
        if isLow {
            purge()
            logger.warn(
                "the disk is nearly full: writes are refused until there is space again, unless a quorum of other voters has free space. In that "
                    + "case, this member exits when its disk is full",
                ["data-dir": .string(space.lowDirectory ?? walDirectory)])
        } else {
            logger.info("the disk has room again", ["data-dir": .string(walDirectory)])
        }
    }

    /// The log also works without reserved space: only a write that fails is fatal.
    private mutating func prepare() {
        do throws(FileError) { try wal.prepareNextSegment() } catch {
            guard let leftOut = failedPreparations.admit(now: Clock.now) else { return }
            logger.warn("failed to reserve the next log segment", ["error": .error(error), "further-ones-not-logged": .int(leftOut)])
        }
    }

    private mutating func save(_ snapshot: RaftSnapshot, after group: inout Group) throws(WALFileError) {
        snapshotWriter?.join()
        snapshotWriter = nil
        let (snapshots, inbox) = (snapshots, inbox)
        do throws(SystemError) {
            snapshotWriter = try Thread.start(name: "snap-file") {
                let result = Result { () throws(FileError) in try snapshots.save(snapshot) }
                inbox.post(.snapshotFile(snapshot, result))
            }
        } catch {
            // The system has no thread left. The record goes behind the entries and the state that were there before it.
            try finish(&group)
            try record(snapshot, Result { () throws(FileError) in try snapshots.save(snapshot) })
        }
    }

    /// The snapshot counts from here on.
    private mutating func record(_ snapshot: RaftSnapshot, _ file: Result<SnapFiles.SaveTimes, FileError>) throws(WALFileError) {
        do throws(FileError) { metrics.disk.saved(try file.get()) } catch { throw .file(error) }
        try wal.save(wal.state.confirming(snapshot.index), sync: false)
        try wal.save(snapshot.record)
        wal.releaseLocks(before: snapshot.index)
        hand(.input(.snapshotSaved(snapshot.index)))
        logger.info("saved snapshot", ["snapshot-index": .uint(snapshot.index.rawValue), "snapshot-term": .uint(snapshot.term.rawValue)])
        purge()
    }

    /// What the snapshot has made superfluous goes, and on a full disk all of it. A file that cannot be removed is tried again later.
    private func purge() {
        do throws(FileError) {
            let gone = try wal.purge(kept: space.wantsShortLog ? min(1, segmentsKept) : segmentsKept) + snapshots.purge(kept: snapshotsKept)
            for name in gone { logger.info("purged file", ["path": .string(name)]) }
        } catch {
            logger.warn("failed to purge old files", ["error": .string("\(error)")])
        }
    }
}
