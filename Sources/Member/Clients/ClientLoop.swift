import Base
import Cluster
import CommandLine
import Coordination
import Gateway
import HTTP
import MVCC
import Platform
import Raft
import Replica
import Storage
import Wire

/// Whom a server serves.
enum Audience: Sendable {
    case clients
    /// `--listen-metrics-urls`: metrics and health, nothing else.
    case scrapers
}

/// One client loop: calls come in from the server, leave for the replica as one batch per turn, and answers go back.
///
/// Confined to its loop's thread. It decides nothing about data: it knows which call is a stream, what each stream still
/// has on its way, and which few calls it answers itself (health, `/version`, metrics). gRPC calls come in by
/// `ClientLoop+Calls`, plain requests by `ClientLoop+HTTP`, and the replica's answers by `ClientLoop+Answers`.
final class ClientLoop: TurnHandler, HTTPServerDelegate {
    /// What other threads ask of a loop.
    enum Command: Sendable {
        /// End all streams, let running calls finish until the deadline, then report `drained`.
        case drain(until: Instant)
        case stop
    }

    /// Position in `Effects.responses`.
    let index: UInt8
    let audience: Audience
    let loop: EventLoop
    /// Set once, right after `init`: the server needs its services.
    private(set) var server: HTTPServer!
    /// Answers from the replica.
    let answers: Mailbox<ResponseBatch>
    let commands: Mailbox<Command>
    private let replica: ReplicaInbox
    let services = ServiceTable()
    let routes: HTTPRoutes
    let shared: SharedStatus
    let metrics: MemberMetrics
    let logger: Logger
    /// Nil: tokens are known to the replica.
    private let signedTokens: SignedTokens?
    private var turnedAway: TurnedAwayLog
    var slowLog: SlowLog
    /// Nil: the v2 API is off.
    let settingsV2: SettingsV2?
    private let onDrained: @Sendable () -> Void

    private var delivered: [ResponseBatch] = []
    private var received: [Command] = []
    var deliveredBytes = 0

    // Accesses never overlap, and checking that for each request costs more than the access.
    @exclusivity(unchecked) private var uncheckedBatch = OpenBatch()
    private var batch: OpenBatch {
        @inline(__always) _read { yield unsafe uncheckedBatch }
        @inline(__always) _modify { yield unsafe &uncheckedBatch }
    }

    var streams: [StreamHandle: Stream] = [:]
    /// Streams of clients that want none without a leader (`hasleader`).
    var leaderBound: Set<StreamHandle> = []
    /// Of streams whose clients sent a token, or that a gateway opened.
    var credentials: [StreamHandle: Credentials] = [:]
    /// Plain HTTP requests that wait for the replica.
    var waiting: [StreamHandle: Continuation] = [:]
    /// Calls of the Lock and Election services.
    var coordinations: [StreamHandle: OpenCoordination] = [:]
    /// Until the logins of their clients are used again.
    var loginTimer = TimerID.none
    /// Less than `--auth-token-ttl`, after which a login that is not used ends.
    var loginInterval = Interval.seconds(100)
    /// Until the clients of snapshots are looked at again.
    var snapshotTimer = TimerID.none
    /// Their clients have taken all that is written so far.
    var snapshotsAwaitingBytes: [StreamHandle] = []

    /// What is still to come of answers that come in parts.
    var bytesToCome: [StreamHandle: Int] = [:]

    /// What the head of a streaming call says of its user. It holds for all its messages.
    struct Credentials {
        var token: Bytes
        var isFromGateway: Bool
    }

    /// A streaming call that is open.
    enum Stream {
        /// Requests without an answer yet; once the client has no more to say, the stream ends with the last answer.
        case keepAlive(unanswered: Int, isEnding: Bool)
        /// Bytes given to the server that the replica does not know of yet.
        case watch(unreported: Int)
        case snapshot(SnapshotTransfer?)
        /// RangeStream. The call has one request; whatever else the client sends is ignored.
        case range(isAsked: Bool)
        case healthWatch
        /// The rest is in `coordinations`.
        case observe
        /// A plain request that waits for events of the v2 API.
        case watchV2
    }

    init(
        index: UInt8, audience: Audience, loop: EventLoop, limits: HTTPLimits, group: ServerGroup, replica: ReplicaInbox,
        shared: SharedStatus, metrics: MemberMetrics, logger: Logger, signedTokens: SignedTokens? = nil, tracer: CallTracer? = nil,
        gateway: GatewaySettings = GatewaySettings(), routes: [HTTPRoute] = HTTPRoute.all, settingsV2: SettingsV2? = nil,
        onDrained: @escaping @Sendable () -> Void
    ) {
        self.index = index
        self.audience = audience
        self.loop = loop
        self.replica = replica
        self.shared = shared
        self.metrics = metrics
        self.logger = logger
        self.signedTokens = signedTokens
        slowLog = SlowLog(logger)
        turnedAway = TurnedAwayLog(logger, endpoint: "client")
        self.routes = HTTPRoutes(routes, for: audience)
        self.settingsV2 = settingsV2
        self.onDrained = onDrained
        answers = Mailbox(waker: loop.waker)
        commands = Mailbox(waker: loop.waker)
        let isForClients = audience == .clients
        server = HTTPServer(
            loop: loop, limits: limits, group: group, counters: isForClients ? metrics.clientTraffic : HTTPCounters(),
            calls: isForClients ? metrics.calls.addLoop() : nil, tracer: tracer, grpc: isForClients ? self : nil, http: self,
            gate: isForClients ? Gateway(gateway) : nil, delegate: self)
        loop.addTurnHandler(self, phase: .receive)
    }

    /// The default number of client loops. They are the first to be busy, and eight bring more than the replica's thread can deal with
    /// (ARCHITECTURE §8). One processor is left for the other threads. Each loop has a stack and freed blocks of its own, and so needs memory too.
    static func threads(processors: Int, memory: MemoryLimit = .ofProcess) -> Int {
        min(max(1, processors - 1), memory.bound(8, part: 128 << 20, atLeast: 1))
    }

    var status: ReplicaStatus { shared.value }

    /// Once in every turn of the loop: what other threads have for it.
    func turn(now: Instant) {
        if shared.isLeaderless, !leaderBound.isEmpty { endLeaderBound() }
        if commands.hasItems { takeCommands() }
        if answers.hasItems { takeAnswers() }
    }

    private func takeCommands() {
        commands.drain(into: &received)
        for command in received { carryOut(command) }
        received.removeAll(keepingCapacity: true)
    }

    private func takeAnswers() {
        answers.drain(into: &delivered)
        // Batches are moved out of the array, because a copy counts a reference to each of their parts.
        delivered.reverse()
        while let batch = delivered.popLast() {
            if replica.backlog.remove(batch) { replica.post(.input(.tick)) }
            deliver(batch)
        }
        turnEnded()
    }

    private func carryOut(_ command: Command) {
        switch command {
        case .drain(let deadline):
            endStreams()
            server.beginDrain(deadline: deadline)
        case .stop: loop.stop()
        }
    }

    // MARK: The batch

    /// Adds a gRPC request to the batch of this turn, from inside the call that brings it.
    @inline(__always)
    func add(_ stream: StreamHandle, _ method: RequestMethod, _ message: RawSpan, token: RawSpan) {
        let connection = server.servedConnection
        if connection != batch.lastConnection || !batch.isText(token, at: batch.lastToken) {
            batch.lastCaller = caller(stream, token: token)
            batch.lastToken = batch.lastCaller == 0 ? ByteRange() : batch.callers[Int(batch.lastCaller) - 1].token
            batch.lastConnection = connection
        }
        batch.add(stream.rawValue, method, message, caller: batch.lastCaller)
    }

    @inline(__always)
    func add(_ stream: StreamHandle, _ method: RequestMethod, _ message: RawSpan, caller: UInt16) {
        batch.add(stream.rawValue, method, message, caller: caller)
    }

    /// A request without bytes; `count` may carry a number.
    func add(_ stream: StreamHandle, _ method: RequestMethod, count: Int = 0) {
        batch.requests.append(Request(ticket: stream.rawValue, method: method, range: ByteRange(offset: 0, count: count)))
    }

    /// The number of a stream's client in the present batch. The client's note holds it, above it the number of the batch.
    func caller(_ stream: StreamHandle, token: RawSpan = RawSpan()) -> UInt16 {
        guard let client = server.client(of: stream) else { return addCaller(Bytes(), certificateName: "", token) }
        let known = UInt16(truncatingIfNeeded: client.note)
        if client.note >> 16 == batch.number, batch.isText(token, at: batch.callers[Int(known) - 1].token) { return known }
        let number = addCaller(client.address, certificateName: client.userName, token, connection: client.number)
        if number != 0 { client.note = batch.number << 16 | UInt64(number) }
        return number
    }

    /// The same for a plain HTTP request, or for a call that a JSON gateway makes with a certificate of its own. The name in a certificate
    /// is never that of the user there (CVE-2018-16886).
    func plainCaller(_ stream: StreamHandle, token: RawSpan = RawSpan()) -> UInt16 {
        guard let client = server.client(of: stream), !client.userName.isEmpty else { return caller(stream, token: token) }
        return addCaller(client.address, certificateName: "", token, connection: client.number)
    }

    /// The number of a client that may have left, in the present batch.
    func caller(_ client: RemoteClient) -> UInt16 {
        addCaller(client.address, certificateName: client.certificateName, client.token.span)
    }

    private func addCaller(_ address: Bytes, certificateName: String, _ token: RawSpan, connection: UInt64 = 0) -> UInt16 {
        // No client may lose its token or name because the numbers have run out.
        if batch.callers.count == UInt16.max { turnEnded() }
        let user = token.isEmpty ? nil : signedTokens?.verify(token)
        return batch.addCaller(address: address, certificateName: certificateName, token: token, user: user, connection: connection)
    }

    /// Hands the batch to the replica.
    func turnEnded() {
        guard !batch.requests.isEmpty else { return }
        replica.bring(.requests(batch.take(loop: index, deliveredBytes: deliveredBytes, queuedBytes: server.unreadBytes)), in: loop)
    }

    // MARK: The end of calls

    static let noLeader = "etcdserver: no leader"

    /// There has been no leader for a while: these clients look for a member that has one.
    private func endLeaderBound() {
        for stream in leaderBound {
            switch streams.removeValue(forKey: stream) {
            case .watch: add(stream, .watchClosed)
            case .observe: abandonCoordination(stream)
            case .range: add(stream, .answerDropped)
            case .keepAlive, .snapshot, .healthWatch, .watchV2, nil: break
            }
            server.finish(stream, code: 14, message: Self.noLeader)
        }
        leaderBound.removeAll()
        turnEnded()
    }

    /// The member stops. Clients that watch are told, and look for another member.
    private func endStreams() {
        for stream in Set(streams.keys).union(coordinations.keys) {
            if case .watchV2 = streams[stream] {
                // An answer without an event: the client asks again, elsewhere.
                server.end(stream)
                add(stream, .v2WatchClosed)
            } else if server.isPlainRequest(stream) {
                server.abort(stream)
            } else {
                server.finish(stream, code: 14, message: "etcdserver: server stopped")
            }
            abandonCoordination(stream)
        }
        turnEnded()
        streams.removeAll()
        leaderBound.removeAll()
    }

    func forget(_ stream: StreamHandle) {
        streams[stream] = nil
        if !credentials.isEmpty { credentials[stream] = nil }
        if !leaderBound.isEmpty { leaderBound.remove(stream) }
    }

    func drained() { onDrained() }

    func refused(_ connection: RefusedConnection) { turnedAway.note(connection, now: loop.now) }

    func disconnected(_ client: DisconnectedClient) { turnedAway.note(client, now: loop.now) }
}
