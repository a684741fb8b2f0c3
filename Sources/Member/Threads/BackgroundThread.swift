import Cluster
import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire
import MVCC
import Raft
import Replica
import Storage

/// The background thread: database commits first, then long jobs in slices, so that a job never holds a commit up for long.
///
/// The only writer of the database. Jobs run one at a time, in the order they came: none sees another half done.
struct BackgroundThread: ~Copyable {
    enum Work: Sendable {
        case work(BackgroundWork)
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

    private var queue: [(id: UInt64, waiting: Waiting)] = []
    private var current: (id: UInt64, running: RunningJob)?
    /// Clients' snapshots that get the file of another job, by that job.
    private var sharers: [UInt64: [UInt64]] = [:]
    /// The job that writes a snapshot for clients, as long as the database is still what it shows.
    private var presentSnapshot: UInt64?
    /// While `current` is one.
    private var defragmentation: DefragmentationLog?
    /// When `current` began.
    private var begunAt = Instant(nanoseconds: 0)
    /// A map of this size could not be enlarged ahead of need.
    private var largestMapBytes = 0
    private var places: PlaceWatch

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

    mutating func run() {
        var work: [Work] = []
        var nextSlice = Instant(nanoseconds: 0)
        var hasJob = false
        while true {
            // An installation gives the name to the new file within the slice after which the writer is that one's.
            places.lookIfDue(now: Clock.now) { [writer] in writer.file.map { [$0] } ?? [] }
            inbox.wait(until: min(current == nil && queue.isEmpty ? .distantFuture : nextSlice, places.nextLook))
            inbox.drain(into: &work)
            for item in work {
                switch item {
                case .work(.commit(let batch, let isFinal)):
                    presentSnapshot = nil
                    do throws(BackendError) {
                        let start = Clock.now
                        try commit(batch)
                        metrics.disk.commit.observe((Clock.now - start).seconds)
                        if isFinal { try writer.sync() }
                        replica.post(.input(.committed(batch.id)))
                    } catch {
                        return replica.post(.failed("the database could not be written: \(error.reasonToEnd)\(fullDiskHint)"))
                    }
                case .work(.start(let id, .exportForPeer(let index, let hasV2Keys))): beginExport(id, index, hasV2Keys)
                case .work(.start(let id, let job)):
                    if case .snapshot = job, let other = jobOfSnapshot {
                        sharers[other, default: []].append(id)
                    } else {
                        queue.append((id, .job(job)))
                    }
                case .stop: return
                }
            }
            work.removeAll(keepingCapacity: true)
            runSlice(&nextSlice)
            if writer.isMapShort, writer.mapBytes != largestMapBytes, !writer.hasOtherReaders, !enlargeMap() { largestMapBytes = writer.mapBytes }
            if hasJob != (current != nil) {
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
                while writer.hasOtherReaders, current != nil || !queue.isEmpty {
                    var atOnce = Instant(nanoseconds: 0)
                    runSlice(&atOnce)
                }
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
                "the map of the database is nearly full and cannot be enlarged; raise ulimit -v, or LimitAS= of the unit",
                ["bytes": .int(writer.mapBytes)])
        }
        return isDone
    }

    /// Writes a file for clients that shows all that is committed now, or will. Twenty that ask at once must not get twenty files.
    private var jobOfSnapshot: UInt64? {
        presentSnapshot ?? queue.first { if case .job(.snapshot) = $0.waiting { true } else { false } }?.id
    }

    /// The view is what the commits before hold: those that come later must not be in it.
    private mutating func beginExport(_ id: UInt64, _ index: LogIndex, _ hasV2Keys: Bool) {
        do throws(BackendError) {
            var running = try RunningJob(
                .exportForPeer(index: index, hasV2Keys: hasV2Keys), directory: directory, version: version, mapBytes: mapBytes, logger: logger)
            if case .last(let result?) = try running.step(writer, rows: rowsPerSlice) { return finish(id, result) }
            queue.append((id, .begun(running)))
        } catch {
            fail(id, error)
        }
    }

    private var version: String { Release.etcdVersion.description }

    /// LMDB calls a short write an input/output error; what is wrong then is that the disk is full.
    private var fullDiskHint: String {
        guard let free = try? Files.freeBytes(directory), free < 1 << 20 else { return "" }
        return ". No space left on device: free space on the file system of \(directory) and start the member again; nothing is lost"
    }

    private mutating func runSlice(_ nextSlice: inout Instant) {
        let now = Clock.now
        guard nextSlice <= now else { return }
        if current == nil, !queue.isEmpty {
            let (id, waiting) = queue.removeFirst()
            do throws(BackendError) {
                switch waiting {
                case .job(let job):
                    if case .snapshot = job { presentSnapshot = id }
                    current = (id, try RunningJob(job, directory: directory, version: version, mapBytes: mapBytes, logger: logger))
                case .begun(let running): current = (id, running)
                }
                begunAt = now
                current?.running.noteBegin(in: metrics.disk)
                if case .defragment? = current?.running { defragmentation = DefragmentationLog(beginningIn: directory, logger) }
            } catch {
                fail(id, error)
            }
        }
        guard let (id, job) = current.take() else { return }
        var running = job
        do throws(BackendError) {
            if case .snapshot(let build) = running {
                build.isShared = sharers[id] != nil
                build.isOutdated = queue.contains { if case .job(.install) = $0.waiting { true } else { false } }
            }
            let step = try running.step(writer, rows: rowsPerSlice)
            let end = Clock.now
            running.noteSlice(end - now, in: metrics.disk)
            if case .last(let result) = step {
                running.noteEnd(after: end - begunAt, in: metrics.disk)
                defragmentation.take()?.finished()
                return finish(id, result)
            }
            if case .early(let result) = step { finish(id, result) }
            nextSlice = now + running.pause(compactionPause: pause)
            current = (id, running)
        } catch {
            running.noteFailure(in: metrics.disk)
            defragmentation.take()?.failed(error)
            fail(id, error)
        }
    }

    /// A damaged database ends the member, whoever finds the damage.
    private mutating func fail(_ id: UInt64, _ error: BackendError) {
        guard case .corrupt = error else { return finish(id, .failed("\(error)")) }
        replica.post(.failed(error.reasonToEnd))
    }

    /// `result`: nil if there was one before.
    private mutating func finish(_ id: UInt64, _ result: JobResult?) {
        guard let result else { return }
        if case .installed(let database) = result {
            writer = BackendWriter(database.engine)
            logger.info("installed the leader's database", ["directory": .string(directory)])
        }
        if case .failed(let reason) = result { logger.error("background job failed", ["error": .string(reason)]) }
        if presentSnapshot == id { presentSnapshot = nil }
        for id in [id] + (sharers.removeValue(forKey: id) ?? []) { replica.post(.input(.finished(job: id, result))) }
    }
}
