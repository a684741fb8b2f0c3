import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import Joining
import MemberData
import Membership
import Replica
import Safeguards
import Storage

/// The background thread: database commits first, then long jobs in slices, so that a job never holds a commit up for long.
///
/// The only writer of the database. Jobs begin in the order they came, and none begins while one other than a snapshot is half done. A snapshot takes
/// as long as its reader wants, so later jobs take turns with it. Only an installation ends it first.
struct BackgroundThread: ~Copyable {
    enum Work: Sendable {
        case work(BackgroundWork)
        /// Nil: none.
        case quota(Int64?)
        case stop
    }

    /// Of the present database: a snapshot from the leader brings another.
    private var writer: BackendWriter
    /// Address space for a database that is opened.
    let mapBytes: Int
    /// Where snapshot files are built; they are unlinked as soon as they are open.
    let directory: String
    let inbox: Inbox<Work>
    let replica: ReplicaInbox
    let logger: Logger
    let metrics: MemberMetrics
    /// After a slice of a compaction that has removed rows, as etcd's `--compaction-sleep-interval`: leaves the disk to the log.
    let pause: Interval
    let rowsPerSlice: Int

    private enum Waiting {
        case job(BackgroundWork.Job)
        /// Its view of the database is taken already.
        case begun(RunningJob)
    }

    private struct Active {
        let id: UInt64
        var running: RunningJob
        let begunAt: Instant
        var nextSlice: Instant
    }

    private var queue: [(id: UInt64, waiting: Waiting)] = []
    /// Snapshots, and at most one other job.
    private var active: [Active] = []
    /// Clients' snapshots that get the file of another job, by that job.
    private var sharers: [UInt64: [UInt64]] = [:]
    /// The job that writes a snapshot for clients, as long as the database is still what it shows.
    private var presentSnapshot: UInt64?
    /// While one is active.
    private var defragmentation: DefragmentationLog?
    /// A map of this size could not be enlarged ahead of need.
    private var largestMapBytes = 0
    private var places: PlaceWatch
    /// Nil without `--keep-bbolt`, and once the replica knows that it is given up.
    var bbolt: KeptBbolt?
    /// What the replica was told last.
    private var checkpointSizes: CheckpointSizes?
    var status: SharedStatus = SharedStatus()
    private var nextRelief: Instant = Instant(nanoseconds: 0)
    /// Begins after a compaction, and when a database was opened without reading all of it. It runs while no job is due.
    private var scrub: (rows: RowScrub, nextSlice: Instant)?

    init(
        writer: BackendWriter, mapBytes: Int, directory: String, inbox: Inbox<Work>, replica: ReplicaInbox, logger: Logger,
        metrics: MemberMetrics, pause: Interval, rowsPerSlice: Int, onLoss: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        places = PlaceWatch(onLoss: onLoss)
        self.writer = writer
        self.mapBytes = mapBytes
        self.directory = directory
        self.inbox = inbox
        self.replica = replica
        self.logger = logger
        self.metrics = metrics
        self.pause = pause
        self.rowsPerSlice = rowsPerSlice
    }

    /// After a failed write to the database, or when damage is found, nothing more is written and the member exits. Its next start repeats the write.
    mutating func run() {
        do throws(BackendError) { try runUntilStopped() } catch {
            if case .corrupt = error { return replica.post(.failed(error.reasonToEnd)) }
            replica.post(.failed("the database could not be written: \(error)\(fullDiskHint)"))
        }
    }

    private mutating func runUntilStopped() throws(BackendError) {
        var work: [Work] = []
        var hasJob = false
        if writer.hasUnverifiedRows { beginScrub() }
        while true {
            // An installation gives the name to the new file within the slice after which the writer is that one's.
            places.lookIfDue(now: Clock.now) { [writer] in writer.file.map { [$0] } ?? [] }
            inbox.wait(until: min(nextSlice, bbolt?.deadline ?? .distantFuture, places.nextLook, scrub?.nextSlice ?? .distantFuture))
            inbox.drain(into: &work)
            for item in work {
                switch item {
                case .work(.commit(let batch, let isFinal)):
                    presentSnapshot = nil
                    let start = Clock.now
                    try commit(batch)
                    metrics.disk.commit.observe((Clock.now - start).seconds)
                    if isFinal { try writer.sync() }
                    try bbolt?.committed(batch, to: writer)
                    if isFinal { try bbolt?.catchUp(with: writer) }
                    replica.post(.input(.committed(batch.id)))
                case .work(.start(let id, .exportForPeer(let index, let hasV2Keys))): try beginExport(id, index, hasV2Keys)
                case .work(.start(let id, let job)):
                    if case .snapshot = job, let other = jobOfSnapshot {
                        sharers[other, default: []].append(id)
                    } else {
                        queue.append((id, .job(job)))
                    }
                case .quota(let bytes): bbolt?.quotaBytes = bytes
                case .stop: return try bbolt?.catchUp(with: writer) ?? ()
                }
            }
            work.removeAll(keepingCapacity: true)
            try runSlice()
            try continueScrub()
            try tendCheckpoint()
            try relieveDisk()
            if writer.isMapShort, writer.mapBytes != largestMapBytes, !writer.hasOtherReaders, !enlargeMap() { largestMapBytes = writer.mapBytes }
            if hasJob == active.isEmpty {
                hasJob.toggle()
                Thread.setComputesLong(hasJob)
            }
        }
    }

    private mutating func commit(_ batch: CommitBatch) throws(BackendError) {
        while true {
            do throws(BackendError) { return try writer.commit(batch) } catch {
                guard case .full = error else { throw error }
                // A job that has a view of the database has to end first.
                while writer.hasOtherReaders, !active.isEmpty || !queue.isEmpty { try runSlice(atOnce: true) }
                presentSnapshot = nil
                guard enlargeMap() else { throw error }
            }
        }
    }

    /// The replica waits meanwhile. False: the process has no address space left.
    private func enlargeMap() -> Bool {
        let isDone = replica.withoutReader { [writer] in writer.enlargeMap() }
        if isDone {
            logger.info("enlarged the map of the database", ["bytes": .int(writer.mapBytes)])
        } else {
            logger.warn(
                "the database's memory map is nearly full and cannot be enlarged; raise ulimit -v, or LimitAS= of the unit",
                ["bytes": .int(writer.mapBytes)])
        }
        return isDone
    }

    /// Writes a file for clients that shows all that is committed now, or will. Twenty that ask at once must not get twenty files.
    private var jobOfSnapshot: UInt64? { presentSnapshot ?? waitingSnapshot }

    private var waitingSnapshot: UInt64? { queue.first { if case .job(.snapshot) = $0.waiting { true } else { false } }?.id }

    /// The view is what the commits before hold: those that come later must not be in it.
    private mutating func beginExport(_ id: UInt64, _ index: LogIndex, _ hasV2Keys: Bool) throws(BackendError) {
        do throws(BackendError) {
            var running = try RunningJob(
                .exportForPeer(index: index, hasV2Keys: hasV2Keys), directory: directory, version: version, mapBytes: mapBytes, logger: logger)
            if case .last(let result?) = try running.step(writer, rows: rowsPerSlice) { return try finish(id, result) }
            queue.append((id, .begun(running)))
        } catch {
            try fail(id, error)
        }
    }

    private var version: String { Release.etcdVersion.description }

    /// LMDB calls a short write an input/output error; what is wrong then is that the disk is full.
    private var fullDiskHint: String {
        guard let free = try? Files.freeBytes(directory), free < 1 << 20 else { return "" }
        return ". No space left on device: free space on the file system of \(directory) and start the member again; nothing is lost"
    }

    private mutating func tendCheckpoint() throws(BackendError) {
        guard let kept = bbolt else { return }
        try kept.tend(writer, hasLeader: status.hasLeader)
        if let sizes = kept.sizes, exchange(&checkpointSizes, with: sizes) != sizes { replica.post(.input(.checkpointSizes(sizes))) }
        metrics.checkpointAge.set(kept.endedBecause != nil ? -1 : kept.behindSince.map { (Clock.now - $0).seconds } ?? 0)
        guard let reason = kept.endedBecause else { return }
        bbolt = nil
        replica.post(.input(.checkpointEnded(reason)))
    }

    /// A disk that is nearly full gets back what compactions have freed. That takes at most a tenth of this thread's time.
    private mutating func relieveDisk() throws(BackendError) {
        let start: Instant = Clock.now
        guard nextRelief <= start else { return }
        if let free = try? Files.freeBytes(directory), free < 4 * SpaceGuard.reserveBytes { try writer.punchFreePages(gainBytesMin: 2 << 20) }
        nextRelief = start + max(SpaceGuard.interval, (Clock.now - start).scaled(by: 10))
    }

    // MARK: Scrubbing

    private mutating func beginScrub() { scrub = scrub ?? (RowScrub(), Clock.now) }

    private mutating func continueScrub() throws(BackendError) {
        guard var (rows, due) = scrub, case let now = Clock.now, due <= now, nextSlice > now else { return }
        scrub = nil
        do throws(BackendError) {
            guard try rows.step(writer) == .more else { return }
            due = now + rows.pause
            scrub = (rows, due)
        } catch {
            guard case .corrupt = error else { return logger.warn("failed to verify the database", ["error": .string("\(error)")]) }
            throw error
        }
    }

    // MARK: Turns

    private var snapshots: [SnapshotBuild] { active.compactMap(\.running.snapshot) }

    private var nextSlice: Instant {
        nextToBegin == nil ? active.reduce(Instant.distantFuture) { min($0, $1.nextSlice) } : Instant(nanoseconds: 0)
    }

    /// The place in `queue` of the job that may begin now. Others pass a client's snapshot that has to wait.
    private var nextToBegin: Int? {
        guard !queue.isEmpty, active.allSatisfy({ $0.running.snapshot != nil }) else { return nil }
        for (place, entry) in queue.enumerated() {
            if case .job(.install) = entry.waiting, !active.isEmpty { return nil }
            if case .job(.snapshot) = entry.waiting, !mayBeginForClients { continue }
            return place
        }
        return nil
    }

    /// One slow client does not hold up another. More files do not grow at a time, so that the room for a further one can be judged, and the clients
    /// that wait meanwhile share it.
    private var mayBeginForClients: Bool {
        let others = snapshots.filter(\.isForClients)
        return others.isEmpty || (others.count == 1 && others[0].isRead && SnapshotTransfer.Content.readByClients.snapshots < 2)
    }

    /// One slice: the first of a job that may begin, or the next of the job that has been due for the longest time.
    private mutating func runSlice(atOnce: Bool = false) throws(BackendError) {
        let now = Clock.now
        if let place = nextToBegin {
            let (id, waiting) = queue.remove(at: place)
            let running: RunningJob
            do throws(BackendError) { running = try begin(id, waiting) } catch { return try fail(id, error) }
            try step(Active(id: id, running: running, begunAt: now, nextSlice: now))
        } else if let place = active.indices.min(by: { active[$0].nextSlice < active[$1].nextSlice }), atOnce || active[place].nextSlice <= now {
            try step(active.remove(at: place))
        }
    }

    private mutating func begin(_ id: UInt64, _ waiting: Waiting) throws(BackendError) -> RunningJob {
        let running: RunningJob
        switch waiting {
        case .job(let job):
            if case .snapshot = job { presentSnapshot = id }
            if case .defragment = job { try prepareForCopy(bytes: writer.sizes().inUse) }
            if case .compact = job { try bbolt?.catchUp(with: writer) }
            running = try RunningJob(job, directory: directory, version: version, mapBytes: mapBytes, logger: logger)
        case .begun(let begun): running = begun
        }
        running.noteBegin(in: metrics.disk)
        if case .defragment = running { defragmentation = DefragmentationLog(beginningIn: directory, logger) }
        return running
    }

    /// A full disk only fails the copy. Files in memory would get the process killed.
    private mutating func prepareForCopy(bytes: Int64) throws(BackendError) {
        try bbolt?.giveWay(to: bytes)
        let memory: FreeMemory = MemoryBudget(.ofProcess).freeMemory
        guard memory.holdsFiles, !memory.fitsWork(Int(bytes)) else { return }
        let reason: String = "its files are in memory, and a copy needs \(1 + bytes >> 20) MiB. Delete keys and compact first; \(memory.shortageText)"
        throw .system(path: directory, operation: "defragmentation", reason: reason)
    }

    /// Puts the job into `active` unless this slice is its last.
    private mutating func step(_ job: Active) throws(BackendError) {
        var job = job
        let start = Clock.now
        if let build = job.running.snapshot {
            build.isShared = sharers[job.id] != nil
            build.isOutdated = queue.contains { if case .job(.install) = $0.waiting { true } else { false } }
            build.isAwaited = (build.isForClients && waitingSnapshot != nil) || active.contains { $0.running.awaitsSnapshot }
        }
        do throws(BackendError) {
            let step = try job.running.step(writer, rows: rowsPerSlice, beside: snapshots)
            bbolt?.noteDeleted(job.running.lastDeleted)
            let end = Clock.now
            job.running.noteSlice(end - start, in: metrics.disk)
            if case .last(let result) = step {
                job.running.noteEnd(after: end - job.begunAt, in: metrics.disk, metrics.timeline)
                if case .compaction(let done, _, _, _) = job.running {
                    logger.info("finished scheduled compaction", ["compact-revision": .int(done.revision), "took": .interval(end - job.begunAt)])
                }
                if case .defragment = job.running { defragmentation.take()?.finished(metrics) }
                return try finish(job.id, result)
            }
            if case .early(let result) = step { try finish(job.id, result) }
            job.nextSlice = start + job.running.pause(compactionPause: pause)
            active.append(job)
        } catch {
            job.running.noteFailure(in: metrics.disk)
            if case .defragment = job.running { defragmentation.take()?.failed(error) }
            // The index has forgotten these rows. If they stayed, a later compaction would delete their tombstones and revive their keys.
            if case .compaction = job.running { throw error }
            // The database may have the reader table of another file now.
            if case .system(_, "replacing", _) = error { throw error }
            try fail(job.id, error)
        }
    }

    /// A damaged database ends the member, whoever finds the damage.
    private mutating func fail(_ id: UInt64, _ error: BackendError) throws(BackendError) {
        guard case .corrupt = error else { return try finish(id, .failed("\(error)")) }
        throw error
    }

    /// `result`: nil if there was one before.
    private mutating func finish(_ id: UInt64, _ result: JobResult?) throws(BackendError) {
        guard let result else { return }
        if case .installed(let database) = result {
            writer = BackendWriter(database.engine)
            try bbolt?.follow(writer)
            scrub = nil
            if writer.hasUnverifiedRows { beginScrub() }
            logger.info("installed the leader's database", ["directory": .string(directory)])
        }
        if case .compacted = result { beginScrub() }
        if case .failed(let reason) = result { logger.error("background job failed", ["error": .string(reason)]) }
        if presentSnapshot == id { presentSnapshot = nil }
        for id in [id] + (sharers.removeValue(forKey: id) ?? []) { replica.post(.input(.finished(job: id, result))) }
    }
}
