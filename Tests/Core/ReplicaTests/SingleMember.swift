import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import Raft
import Replica
import StateMachine
import Storage

/// One member without I/O: a log and a database in memory, whose writes become durable when the test says so.
struct SingleMember: ~Copyable {
    static let id = MemberID(7)
    private let box: Box
    var replica: Replica { _read { yield box.replica } }
    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    let disk: MemoryDisk
    private let writer: BackendWriter
    private var effects = Effects(loops: 1)
    /// All entries that were to be written, durable or not.
    private(set) var log: [Entry]
    private(set) var state: HardState
    private(set) var durable = 0
    private var unsynced: [(write: LogWrite, upTo: Int)] = []
    private(set) var batches: [CommitBatch] = []
    private(set) var fatal: String?
    private var nextTicket: UInt64 = 1
    /// Everything answered so far.
    private(set) var answers: [Answer] = []
    private(set) var slowRequests: [SlowRequest] = []
    private(set) var slowCalls: [SlowCall] = []
    /// Whether every write becomes durable at once. Otherwise `sync` has to be called.
    var isPrompt = true
    /// Whether the replica is told that its Raft snapshots were saved.
    var savesSnapshots = false

    /// Keeps the replica's fields out of this struct, which every test borrows (CONTRIBUTING H29).
    private final class Box {
        var replica: Replica

        init(_ replica: consuming Replica) { self.replica = replica }
    }

    struct Answer {
        var ticket: UInt64
        var kind: Response.Kind
        var code: Int
        var bytes: [UInt8]
        var text: String { String(decoding: bytes, as: UTF8.self) }
    }

    private init(_ replica: consuming Replica, _ writer: BackendWriter, log: [Entry], state: HardState, disk: MemoryDisk) {
        box = Box(replica)
        self.writer = writer
        self.log = log
        self.state = state
        self.disk = disk
        durable = log.count
    }

    /// Starts a new member, or restarts one that has `log` and `disk`. With `turns` it has only so many before the first request.
    static func start(
        _ configuration: ReplicaConfiguration = ReplicaConfiguration(), log: [Entry]? = nil, state: HardState? = nil,
        disk: MemoryDisk = MemoryDisk(), engine: Engine? = nil, turns: Int = 50
    ) throws -> SingleMember {
        let now = Instant(nanoseconds: 1_000_000_000)
        let founder = MemberRecord(id: id, name: "default", peerURLs: ["http://localhost:2380"])
        let change = ConfigurationChange([.init(.addVoter, id)], context: Bytes(founder.json))
        let log = log ?? [Entry(term: Term(1), index: LogIndex(1), kind: .configurationChange, data: change.encodedV1())]
        let state = state ?? HardState(term: Term(1), commit: LogIndex(1))
        let found = FoundLog(entries: log, state: state, memberID: id, clusterID: ClusterID(1))
        let recovered = try Replica.recover(
            configuration, from: found, engine: engine ?? .memory(disk), places: .init(database: "database", log: "log"), wallMilliseconds: 0,
            random: RandomSource(seed: 1), now: now)
        let writer = recovered.writer
        var member = SingleMember(recovered.takeReplica(), writer, log: log, state: state, disk: disk)
        member.settle(turns: turns)
        return member
    }

    /// The process ends here, and the member restarts with what was synced.
    consuming func crash() throws -> SingleMember {
        try .start(log: Array(log.prefix(durable)), state: state, disk: disk)
    }

    @discardableResult
    mutating func send(_ method: RequestMethod, _ message: some WireMessage, ticket: UInt64? = nil) -> UInt64 {
        let ticket = ticket ?? nextTicket
        nextTicket = max(nextTicket, ticket) + 1
        let bytes = message.encoded()
        let request = Request(ticket: ticket, method: method, range: ByteRange(offset: Int(bytes.offset), count: bytes.count))
        box.replica.step(.requests(RequestBatch(loop: 0, block: bytes.block, requests: [request])), now: now, into: &effects)
        settle()
        return ticket
    }

    mutating func signal(_ kind: FlowSignal.Kind, ticket: UInt64) {
        let batch = RequestBatch(loop: 0, block: Bytes().block, requests: [], signals: [FlowSignal(ticket: ticket, kind)])
        box.replica.step(.requests(batch), now: now, into: &effects)
        settle()
    }

    /// Sends requests of several connections in one batch. With `turns` the member has only so many before the next batch.
    mutating func send(
        together messages: [(connection: UInt32, method: RequestMethod, message: any WireMessage)], turns: Int = 50
    ) -> [UInt64] {
        var block = ByteBuffer()
        var requests: [Request] = []
        for (index, (_, method, message)) in messages.enumerated() {
            let start = block.count
            block.append(message.encoded().span)
            let range = ByteRange(offset: start, count: block.count - start)
            requests.append(Request(ticket: nextTicket, method: method, caller: UInt16(index + 1), range: range))
            nextTicket += 1
        }
        let callers = messages.map { Caller(connection: $0.connection) }
        box.replica.step(.requests(RequestBatch(loop: 0, block: block.freeze(), requests: requests, callers: callers)), now: now, into: &effects)
        settle(turns: turns)
        return requests.map(\.ticket)
    }

    /// Takes an answer that comes in parts, one after the other. Nil as long as there is none.
    mutating func whole<M: WireMessage>(_ ticket: UInt64, _ type: M.Type) throws -> M? {
        var parts: [Answer] = []
        var known = -1
        while parts.count > known {
            known = parts.count
            parts = answers.filter { $0.ticket == ticket && ($0.kind == .firstPart || $0.kind == .part) }
            if !parts.isEmpty { signal(.partTaken, ticket: ticket) }
        }
        return parts.isEmpty ? try answer(ticket, type) : try M(decoding: parts.flatMap(\.bytes))
    }

    /// Sends a request with a token, or of a user who is proved already.
    @discardableResult
    mutating func send(
        _ method: RequestMethod, _ message: some WireMessage, token: String = "", user: String = "", authRevision: UInt64 = 0,
        passwordMark: UInt64 = 0, ticket: UInt64? = nil
    ) -> UInt64 {
        let ticket = ticket ?? nextTicket
        nextTicket = max(nextTicket, ticket)
        var block = ByteBuffer()
        block.append(token)
        block.append(user)
        var caller = Caller(
            token: ByteRange(offset: 0, count: token.utf8.count), user: ByteRange(offset: token.utf8.count, count: user.utf8.count),
            authRevision: authRevision)
        caller.passwordMark = passwordMark
        let start = block.count
        message.encode(into: &block)
        let request = Request(
            ticket: ticket, method: method, caller: 1, range: ByteRange(offset: start, count: block.count - start))
        nextTicket += 1
        let batch = RequestBatch(loop: 0, block: block.freeze(), requests: [request], callers: [caller])
        box.replica.step(.requests(batch), now: now, into: &effects)
        settle()
        return ticket
    }

    /// The decoded answer of a call. Nil as long as there is none.
    func answer<M: WireMessage>(_ ticket: UInt64, _ type: M.Type) throws -> M? {
        guard let answer = answers.first(where: { $0.ticket == ticket && $0.kind != .failure }) else { return nil }
        return try M(decoding: answer.bytes)
    }

    func failure(_ ticket: UInt64) -> Answer? { answers.first { $0.ticket == ticket && $0.kind == .failure } }

    func stream<M: WireMessage>(_ ticket: UInt64, _ type: M.Type) throws -> [M] {
        try answers.filter { $0.ticket == ticket && $0.kind == .streamMessage }.map { try M(decoding: $0.bytes) }
    }

    mutating func setUnixTime(_ nanoseconds: Int64) { box.replica.setUnixTime(nanoseconds, at: now) }

    mutating func advance(_ interval: Interval) {
        let end = now + interval
        while now < end {
            now = min(end, max(box.replica.nextDeadline ?? end, now + .milliseconds(10)))
            settle()
        }
    }

    mutating func diskSpace(isLow: Bool) {
        box.replica.step(.diskSpace(isLow: isLow), now: now, into: &effects)
        settle()
    }

    /// Makes all entries in the log durable.
    mutating func sync() {
        for (write, upTo) in unsynced {
            durable = upTo
            box.replica.step(.persisted(write.number, []), now: now, into: &effects)
        }
        unsynced.removeAll()
        settle()
    }

    /// Lets the database take the batches that have waited while `isPrompt` was false.
    mutating func commitBatches() throws {
        for batch in exchange(&batches, with: []) {
            try writer.commit(batch)
            box.replica.step(.committed(batch.id), now: now, into: &effects)
        }
        settle()
        advance(.milliseconds(200))
    }

    private mutating func settle(turns: Int = 50) {
        for _ in 0..<turns {
            box.replica.flush(now: now, into: &effects)
            if effects.isEmpty { return }
            carryOut()
        }
    }

    private mutating func carryOut() {
        if let fatal = effects.fatal {
            // The replica's thread ends here, and with it the member.
            self.fatal = self.fatal ?? fatal
            effects = Effects(loops: 1)
            return
        }
        slowRequests += effects.slow
        effects.slow = []
        let work = effects.log
        effects.log = []
        for case .append(let write, let entries) in work {
            if let first = entries.first { log.removeLast(max(0, log.count - Int(first.index.rawValue) + 1)) }
            log += entries
            if let hardState = write.hardState { state = hardState }
            if write.mustSync { unsynced.append((write, log.count)) }
        }
        for case .saveSnapshot(let snapshot) in work where savesSnapshots {
            box.replica.step(.snapshotSaved(snapshot.index), now: now, into: &effects)
        }
        let background = effects.background
        effects.background = []
        for work in background {
            switch work {
            case .commit(let batch, _):
                guard isPrompt else {
                    batches.append(batch)
                    continue
                }
                try? writer.commit(batch)
                box.replica.step(.committed(batch.id), now: now, into: &effects)
            case .start(let number, .compact(let job)):
                var compaction = BackendCompaction(
                    revision: job.revision, previous: job.previous, dropped: job.sortedDropped(), keepsNothing: job.keepsNothing)
                while (try? compaction.step(writer)) == .more {}
                box.replica.step(.finished(job: number, .compacted(hash: compaction.hash)), now: now, into: &effects)
            default: break
            }
        }
        effects.status = nil
        effects.peers = nil
        let passwords = effects.passwords
        effects.passwords = []
        for work in passwords { box.replica.step(.passwordDone(work.id, work.plainResult), now: now, into: &effects) }
        for batch in effects.responses[0].take() {
            slowCalls += batch.slow
            for response in batch.responses {
                for (kind, bytes) in batch.split(response) {
                    answers.append(Answer(ticket: response.ticket, kind: kind, code: Int(response.code), bytes: bytes))
                }
            }
        }
        for work in exchange(&effects.reads, with: []) {
            work.run()
            box.replica.step(.read(work), now: now, into: &effects)
        }
        if isPrompt, !unsynced.isEmpty { sync() }
    }
}

extension PasswordWork {
    /// As if passwords were stored as they are. The tests of `Auth` are about the real hashes.
    var plainResult: PasswordResult {
        switch task {
        case .hash(let password): .hashed(password)
        case .change(let password, let stored): password == stored ? .unchanged : .hashed(password)
        case .compare(let password, let hash): password == hash ? .matches(tokenPrefix: "token\(id)") : .differs
        case .sign(let user, let revision, let mark): .signed(token: "\(String(decoding: user, as: UTF8.self))@\(revision)@\(mark)")
        }
    }
}
