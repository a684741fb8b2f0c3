import Console
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Gateway
import MemberPages
import Replica
import Service

/// Whom a server serves.
enum Audience: Sendable {
    case clients
    /// `--listen-metrics-urls`: metrics and health, nothing else.
    case scrapers
}

/// One client loop: calls come in from the server, leave for the replica as one batch per turn, and answers go back.
///
/// Confined to its loop's thread. It decides nothing about data: it gives each call (`ClientLoop+Calls`) and each answer (`ClientLoop+Answers`)
/// to the part that it is for. Plain requests go to pages, which know the member only as a `ReplicaAccess`.
final class ClientLoop: TurnHandler, HTTPServerDelegate {
    /// What other threads ask of a loop.
    enum Command: Sendable {
        /// End all streams, let running calls finish until the deadline, then report `drained`.
        case drain(until: Instant)
        case stop
        /// A listener that was opened after the start.
        case serve(Listener, failed: @Sendable (SystemError) -> Void)
        case stopServing(Listener)
    }

    let loop: EventLoop
    /// Set once, right after `init`: the server needs its services.
    private(set) var server: HTTPServer!
    /// Answers from the replica.
    let answers: Mailbox<ResponseBatch>
    let commands: Mailbox<Command>
    let shared: SharedStatus
    let replicaMetrics: ReplicaMetrics
    let services = ServiceTable()

    let link: ReplicaLink
    let calls: OpenCalls
    let partedAnswers: PartedAnswers
    let snapshots: SnapshotDownloads
    let coordinated: CoordinatedCalls
    let pageQuestions: PageQuestions

    /// The loops that share this one's connections.
    var otherSeats: [ServerSeat] = []
    var slowLog: SlowLog
    /// The status that the open streams have been told.
    private var service: ServiceStatus = .starting
    /// What the watchers of the gRPC health service have been told.
    private(set) var isReportedServing: Bool = false
    private var turnedAway: TurnedAwayLog
    private let onDrained: @Sendable () -> Void
    private var delivered: [ResponseBatch] = []
    private var received: [Command] = []

    init(
        index: UInt8, audience: Audience, loop: EventLoop, limits: HTTPLimits, group: ServerGroup, replica: ReplicaInbox,
        shared: SharedStatus, metrics: MemberMetrics, logger: Logger, signedTokens: SignedTokens? = nil, tracer: CallTracer? = nil,
        gateway: GatewaySettings = GatewaySettings(), console: ConsoleSettings? = nil, routes: (any ReplicaAccess) -> [HTTPRoute],
        onDrained: @escaping @Sendable () -> Void
    ) {
        self.loop = loop
        self.shared = shared
        replicaMetrics = metrics.replica
        self.onDrained = onDrained
        link = ReplicaLink(index: index, loop: loop, replica: replica, signedTokens: signedTokens)
        calls = OpenCalls(link)
        partedAnswers = PartedAnswers(link)
        snapshots = SnapshotDownloads(link, calls, logger)
        coordinated = CoordinatedCalls(link, calls)
        pageQuestions = PageQuestions(link, shared)
        slowLog = SlowLog(logger, metrics)
        turnedAway = TurnedAwayLog(logger, endpoint: "client")
        answers = Mailbox(waker: loop.waker)
        commands = Mailbox(waker: loop.waker)
        let pages = PageService(routes(pageQuestions), onClosed: pageQuestions.closed)
        let isForClients = audience == .clients
        let json = isForClients ? Gateway(gateway) : nil
        var (gate, http): (any RequestGate, any HTTPService) = (json ?? SiteGate(gateway.sites), pages)
        var consolePages: ConsolePages?
        if let console, let json {
            let own = ConsolePages(console, loop: loop, next: pages)
            (gate, http, consolePages) = (ConsoleGate(console, gateway: json, next: json), own, own)
        }
        server = HTTPServer(
            loop: loop, limits: limits, group: group, counters: isForClients ? metrics.clientTraffic : HTTPCounters(),
            calls: isForClients ? metrics.calls.addLoop() : nil, tracer: tracer, grpc: isForClients ? self : nil, http: http,
            gate: gate, delegate: self)
        link.server = server
        pages.server = server
        consolePages?.server = server
        loop.addTurnHandler(self, phase: .receive)
    }

    /// The default number of client loops. They are the first to be busy, and eight bring more than the replica's thread can deal with
    /// (ARCHITECTURE §8). One processor is left for the other threads. Each loop has a stack and freed blocks of its own, and so needs memory too.
    static func threads(processors: Int, memory: MemoryLimit = .ofProcess) -> Int {
        min(max(1, processors - 1), memory.bound(8, part: 128 << 20, atLeast: 1))
    }

    /// Once in every turn of the loop: what other threads have for it.
    func turn(now: Instant) {
        assert(loop.isOwnedByThisThread)
        if shared.isLeaderless, !calls.leaderBound.isEmpty { endLeaderBound() }
        if shared.isLeftBehind { endWatches() }
        if shared.servesClients != isReportedServing { reportHealthChange() }
        if shared.service != service { follow(shared.service) }
        link.passOnBackpressure()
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
            link.took(batch)
            deliver(batch)
        }
        link.send()
    }

    private func carryOut(_ command: Command) {
        switch command {
        case .drain(let deadline):
            endStreams()
            server.beginDrain(deadline: deadline)
        case .stop: loop.stop()
        case .serve(let listener, let failed):
            do throws(SystemError) { try server.serve(listener, with: otherSeats) } catch { failed(error) }
        case .stopServing(let listener): server.stopServing(listener)
        }
    }

    func turnEnded() { link.send() }

    // MARK: The end of calls

    static let noLeader = "etcdserver: no leader"

    /// There has been no leader for a while: these clients look for a member that has one.
    private func endLeaderBound() {
        for stream in calls.leaderBound {
            abandon(stream, calls.streams[stream])
            calls.finish(stream, code: GRPCCode.unavailable, Self.noLeader)
        }
        link.send()
    }

    /// With another text than "no leader", which makes Go's client give a watch up instead of resuming it at another member.
    private func endWatches() {
        for (stream, state) in calls.streams {
            guard case .watch = state else { continue }
            abandon(stream, state)
            calls.finish(stream, code: GRPCCode.unavailable, Etcdserverpb.StatusResponse.diskStalled)
        }
        link.send()
    }

    private func reportHealthChange() {
        isReportedServing.toggle()
        let answer: Bytes = HealthService.answer(isServing: isReportedServing).encoded()
        for case (let stream, .healthWatch(true)) in calls.streams { server.send(stream, message: answer) }
    }

    /// A fenced member ends all streams except those that watch its health.
    private func follow(_ status: ServiceStatus) {
        service = status
        guard status.isFenced else { return }
        for stream in Set(calls.streams.keys).union(coordinated.streams) {
            if case .healthWatch = calls.streams[stream] { continue }
            abandon(stream, calls.streams[stream])
            calls.finish(stream, code: GRPCCode.unavailable, status.refusal ?? "")
            coordinated.abandon(stream)
        }
        pageQuestions.endFollowers()
        link.send()
    }

    /// Tells the replica that nobody waits for a stream's answers any more.
    func abandon(_ stream: StreamHandle, _ state: OpenCalls.Stream?) {
        switch state {
        case .watch: link.signal(stream, .watchClosed)
        case .range: link.signal(stream, .answerDropped)
        case .observe: coordinated.abandon(stream)
        // A transfer's file closes with it.
        case .keepAlive, .snapshot, .healthWatch, nil: break
        }
    }

    /// The member stops. Clients that watch are told, and look for another member.
    private func endStreams() {
        for stream in Set(calls.streams.keys).union(coordinated.streams) {
            calls.finish(stream, code: GRPCCode.unavailable, "etcdserver: server stopped")
            coordinated.abandon(stream)
        }
        pageQuestions.endFollowers()
        link.send()
    }

    func drained() { onDrained() }

    func refused(_ connection: RefusedConnection) { turnedAway.note(connection, now: loop.now) }

    func disconnected(_ client: DisconnectedClient) { turnedAway.note(client, now: loop.now) }
}
