import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import Replica
import Safeguards
import StateMachine
import Storage

/// One member of a `TestCluster`: its replica while it runs, and the content of its disks.
final class TestMember {
    let id: MemberID
    var configuration: ReplicaConfiguration
    var replica: Replica?
    private var effects: Effects
    var disk = MemoryDisk()
    private var writer: BackendWriter
    /// The entries in the log after `snapshot`.
    private(set) var entries: [Entry]
    private(set) var state: HardState
    private(set) var snapshot: RaftSnapshot?
    /// Databases of accepted snapshots, by index.
    private(set) var received: [LogIndex: MemoryDisk] = [:]
    private let clusterID: ClusterID
    private let remotes: [MemberRecord]
    private(set) var starts: UInt64 = 0

    private(set) var answers: [Answer] = []
    /// So many at the beginning are known to be for clients.
    private var answersKept = 0
    private var nextTicket: UInt64 = 1
    private(set) var status = ReplicaStatus()
    private(set) var takeoverPhases: [TakeoverPhase] = []
    private(set) var peers = PeerList()
    private(set) var isStopped = false
    private(set) var fatal: String?
    /// Whether background jobs are done at once. Otherwise they wait for `doJobs`.
    var doesJobs = true
    var doesReads = true
    var doesCommits = true
    private var reads: [ReadWork] = []
    private var jobs: [BackgroundWork] = []
    /// Changes the hashes of this member's data, so that it seems to be damaged.
    var hashing: (UInt32) -> UInt32 = { $0 }
    /// The log's syncs do not return. Nothing more becomes durable, and messages that wait for it do not leave.
    private(set) var isLogStalled = false
    private var stalledWrites: [WriteNumber] = []
    private var stalledMessages: [OutgoingMessage] = []
    private(set) var outbox: [OutgoingMessage] = []
    private(set) var snapshots: [SendSnapshotEffect] = []
    private(set) var calls: [PeerCall] = []

    struct Answer {
        var loop: Int
        var ticket: UInt64
        var kind: Response.Kind
        var code: Int
        var bytes: [UInt8]
        var text: String { String(decoding: bytes, as: UTF8.self) }
    }

    init(_ found: FoundLog, _ configuration: ReplicaConfiguration) {
        id = found.memberID
        clusterID = found.clusterID
        remotes = found.remotes
        entries = found.entries
        state = found.state
        var configuration = configuration
        configuration.name = "m\(found.memberID)"
        configuration.clientURLs = ["http://m\(found.memberID):2379"]
        self.configuration = configuration
        effects = Effects(loops: 2)
        writer = BackendWriter(.memory(disk))
    }

    // MARK: Starting and stopping

    func start(now: Instant) throws {
        starts += 1
        // Only the first process knows whom it joins.
        let found = FoundLog(
            snapshot: snapshot, entries: entries, state: state, memberID: id, clusterID: clusterID, remotes: starts == 1 ? remotes : [])
        if let snapshot, let kept = received[snapshot.index], try found.awaitsInstallation(databaseAt: Backend(.memory(disk)).appliedIndex) {
            disk = kept.copy()
        }
        let recovered = try Replica.recover(
            configuration, from: found, engine: .memory(disk), places: .init(database: "database", log: "log"),
            wallMilliseconds: Int64(starts) * 1000, random: RandomSource(seed: id.rawValue &* 31 &+ starts), now: now)
        writer = recovered.writer
        replica = recovered.takeReplica()
        effects = Effects(loops: 2)
    }

    /// Ends the process here. Everything that was not written is lost.
    func crash() {
        replica = nil
        outbox = []
        snapshots = []
        calls = []
        jobs = []
        (isLogStalled, stalledWrites, stalledMessages) = (false, [], [])
    }

    var isUp: Bool { replica != nil }

    // MARK: Inputs

    func step(_ input: Replica.Input, now: Instant) { replica?.step(input, now: now, into: &effects) }

    @discardableResult
    func send(_ method: RequestMethod, _ message: some WireMessage, ticket: UInt64? = nil, now: Instant) -> UInt64 {
        send(method, message.encoded(), loop: 0, ticket: ticket, now: now)
    }

    func send(_ method: RequestMethod, _ bytes: Bytes, loop: UInt8, ticket: UInt64? = nil, now: Instant) -> UInt64 {
        let ticket = ticket ?? nextTicket
        nextTicket = max(nextTicket, ticket) + 1
        let request = Request(ticket: ticket, method: method, range: ByteRange(offset: Int(bytes.offset), count: bytes.count))
        step(.requests(RequestBatch(loop: loop, block: bytes.block, requests: [request])), now: now)
        return ticket
    }

    /// Sends a request with the token of a login.
    func send(_ method: RequestMethod, _ message: some WireMessage, token: String, now: Instant) -> UInt64 {
        let ticket = nextTicket
        nextTicket += 1
        var block = ByteBuffer()
        block.append(token)
        message.encode(into: &block)
        let request = Request(
            ticket: ticket, method: method, caller: 1, range: ByteRange(offset: token.utf8.count, count: block.count - token.utf8.count))
        let caller = Caller(token: ByteRange(offset: 0, count: token.utf8.count))
        step(.requests(RequestBatch(loop: 0, block: block.freeze(), requests: [request], callers: [caller])), now: now)
        return ticket
    }

    func answer<M: WireMessage>(_ ticket: UInt64, _ type: M.Type) throws -> M? {
        guard let answer = answers.first(where: { $0.loop == 0 && $0.ticket == ticket && $0.kind == .message }) else { return nil }
        return try M(decoding: answer.bytes)
    }

    func failure(_ ticket: UInt64) -> Answer? { answers.first { $0.loop == 0 && $0.ticket == ticket && $0.kind == .failure } }

    func stream<M: WireMessage>(_ ticket: UInt64, _ type: M.Type) throws -> [M] {
        try answers.filter { $0.loop == 0 && $0.ticket == ticket && $0.kind == .streamMessage }.map { try M(decoding: $0.bytes) }
    }

    /// Removes and returns the answers to other members.
    func takePeerAnswers() -> [Answer] {
        defer { answersKept = answers.count }
        guard answersKept < answers.count else { return [] }
        let new = Array(answers[answersKept...])
        let taken = new.filter { $0.loop == 1 }
        answers.replaceSubrange(answersKept..., with: new.filter { $0.loop != 1 })
        return taken
    }

    // MARK: Effects

    /// One turn of the replica's thread. False if it had no effects.
    func turn(now: Instant) -> Bool {
        guard replica != nil else { return false }
        replica?.flush(now: now, into: &effects)
        guard !effects.isEmpty else { return false }
        carryOut(now: now)
        if fatal != nil || isStopped { crash() }
        return true
    }

    private func carryOut(now: Instant) {
        if let fatal = effects.fatal {
            self.fatal = self.fatal ?? fatal
            effects = Effects(loops: 2)
            return
        }
        if let status = effects.status { self.status = status }
        if takeoverPhases.last != status.takeoverPhase { takeoverPhases.append(status.takeoverPhase) }
        effects.status = nil
        if let peers = effects.peers { self.peers = peers }
        effects.peers = nil
        if let memory = effects.siteMemory.take() { configuration.siteMemory = memory }
        isStopped = isStopped || effects.stopped
        effects.stopped = false
        for message in effects.messages {
            if isLogStalled, message.after != nil { stalledMessages.append(message) } else { outbox.append(message) }
        }
        effects.messages = []
        snapshots += effects.snapshots
        effects.snapshots = []
        calls += effects.calls
        effects.calls = []
        reads += exchange(&effects.reads, with: [])
        for work in doesReads ? exchange(&reads, with: []) : [] {
            work.run()
            replica?.step(.read(work), now: now, into: &effects)
        }
        let passwords = effects.passwords
        effects.passwords = []
        for work in passwords { replica?.step(.passwordDone(work.id, work.plainResult), now: now, into: &effects) }
        let background = effects.background
        effects.background = []
        let log = effects.log
        effects.log = []
        takeAnswers()
        for work in log { write(work, now: now) }
        for work in background { carryOut(work, now: now) }
    }

    private func takeAnswers() {
        for loop in effects.responses.indices {
            for batch in effects.responses[loop].take() {
                for response in batch.responses {
                    for (kind, bytes) in batch.split(response) {
                        answers.append(Answer(loop: loop, ticket: response.ticket, kind: kind, code: Int(response.code), bytes: bytes))
                    }
                }
            }
        }
    }

    private func write(_ work: LogWork, now: Instant) {
        switch work {
        case .append(let write, let new):
            append(new)
            if let hardState = write.hardState { set(hardState) }
            guard write.mustSync else { break }
            if isLogStalled { stalledWrites.append(write.number) } else { step(.persisted(write.number, []), now: now) }
        case .saveSnapshot(let snapshot):
            state = state.confirming(snapshot.index)
            entries.removeAll { $0.index <= snapshot.index }
            self.snapshot = snapshot
            step(.snapshotSaved(snapshot.index), now: now)
        case .restore(let snapshot, let database, let hardState):
            received[snapshot.index] = database.content as? MemoryDisk
            self.snapshot = snapshot
            entries = []
            set(hardState)
            // Nothing that comes after the snapshot is durable yet.
            if hardState.commit != snapshot.index { fatal = "the log of \(snapshot.index) begins with a commit index of \(hardState.commit)" }
        }
    }

    private func append(_ new: [Entry]) {
        if let first = new.first, let last = entries.last, first.index <= last.index { entries.removeAll { $0.index >= first.index } }
        entries += new
    }

    private func set(_ hardState: HardState) {
        state = hardState
    }

    private func carryOut(_ work: BackgroundWork, now: Instant) {
        switch work {
        case .commit(let batch, _):
            guard doesCommits else { return jobs.append(work) }
            do { try writer.commit(batch) } catch { fatal = "\(error)" }
            step(.committed(batch.id), now: now)
        case .start(let number, .exportForPeer):
            let file = SnapshotFile(content: disk.copy(), bytes: 0, version: "3.6.0")
            step(.finished(job: number, .snapshot(file)), now: now)
        case .start(let number, .install(let file, _, let loader)):
            guard doesJobs else { return jobs.append(work) }
            let fresh = (file.content as! MemoryDisk).copy()
            disk = fresh
            writer = BackendWriter(.memory(fresh))
            do {
                step(.finished(job: number, .installed(try loader.load(.memory(fresh)))), now: now)
            } catch {
                fatal = "\(error)"
            }
        case .start(let number, .defragment):
            guard doesJobs else { return jobs.append(work) }
            step(.finished(job: number, .defragmented), now: now)
        case .start(let number, .compact(let job)):
            var compaction = BackendCompaction(
                revision: job.revision, previous: job.previous, dropped: job.sortedDropped(), keepsNothing: job.keepsNothing)
            do {
                while try compaction.step(writer, budgetRows: 100) == .more {}
                step(.finished(job: number, .compacted(hash: job.remembersHash ? compaction.hash : nil)), now: now)
            } catch {
                fatal = "\(error)"
            }
        case .start(let number, .hashKV(let inputs)):
            var sum = HashRows(revision: inputs.revision, skipped: inputs.sortedSkipped())
            do {
                while try sum.step(writer) == .more {}
                step(.finished(job: number, .hash(hashing(sum.hash))), now: now)
            } catch {
                fatal = "\(error)"
            }
        case .start(let number, .hash), .start(let number, .snapshot):
            step(.finished(job: number, .failed("not in this test")), now: now)
        }
    }

    /// Does the jobs that waited.
    func doJobs(now: Instant) {
        (doesJobs, doesCommits) = (true, true)
        let waiting = jobs
        jobs = []
        for job in waiting { carryOut(job, now: now) }
    }

    func stallLog() { isLogStalled = true }

    func resumeLog(now: Instant) {
        isLogStalled = false
        for number in stalledWrites { step(.persisted(number, []), now: now) }
        outbox += stalledMessages
        (stalledWrites, stalledMessages) = ([], [])
    }

    func takeOutbox() -> [OutgoingMessage] {
        defer { outbox = [] }
        return outbox
    }

    func takeSnapshots() -> [SendSnapshotEffect] {
        defer { snapshots = [] }
        return snapshots
    }

    func takeCalls() -> [PeerCall] {
        defer { calls = [] }
        return calls
    }
}
