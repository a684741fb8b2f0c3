import CEtcdSystem
import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Membership
import Service
import Startup
import Synchronization

/// Answers probes, clients, peers, signals and systemd's watchdog until the member takes over. It has its own thread, because the starting thread
/// may be blocked. Only the starting thread calls it.
///
/// It is `@unchecked Sendable`, because the loop and the servers belong to its thread, and both threads use `state` under its lock.
final class StandInServer: @unchecked Sendable {
    enum Port: CaseIterable { case metrics, clients, peers }

    struct State: Sendable {
        /// Nil while the member works on its data.
        var wait: StartWait?
        var hasData: Bool = false
        /// A port that is not listed is not served. An ordinary start is over before the metrics port is served.
        var servedFrom: [Port: Instant] = [.metrics: Clock.now + .seconds(1)]
        /// The answer to the other initial members.
        var founding: InitialCluster?
        fileprivate var isInterruptible: Bool = false
        fileprivate var heldSignals: [Int32] = []
        fileprivate var isOver: Bool = false

        var reason: String { wait?.reason ?? "this member is starting" }
    }

    let listeners: [Port: [Listener]]
    private let logger: Logger
    private let loop: EventLoop
    private let state: Mutex<State> = Mutex(State())
    private var signals: Signals?
    private var thread: Thread?

    init(_ listeners: [Port: [Listener]], logger: Logger) throws(SystemError) {
        self.listeners = listeners
        self.logger = logger
        loop = try EventLoop()
        signals = try Signals(loop) { [unowned self, terminal = ControllingTerminal()] in received($0, terminal) }
        thread = try Thread.start(name: "stand-in") { [self] in run() }
    }

    func update(_ change: (inout State) -> Void) {
        state.withLock { change(&$0) }
        loop.waker.wake()
    }

    /// A request to terminate ends the process during `work`, which must not write. At other times it is held for the member.
    func interruptible<Result>(_ work: () throws -> Result) rethrows -> Result {
        state.withLock { $0.isInterruptible = true }
        defer { state.withLock { $0.isInterruptible = false } }
        releaseSignals()
        return try work()
    }

    /// Returns when no port is served any more.
    func stop() {
        update { $0.isOver = true }
        thread.take()?.join()
        releaseSignals()
    }

    private func releaseSignals() {
        for number in state.withLock({ exchange(&$0.heldSignals, with: []) }) { kill(getpid(), number) }
    }

    private func received(_ number: Int32, _ terminal: ControllingTerminal) {
        state.withLock { state in
            guard state.isInterruptible else { return state.heldSignals.append(number) }
            guard number != SIGHUP || terminal.isGone else { return }
            if RestoreWatch.takeRestart() { ProcessRestart.startAgainOrExit(logger) }
            logger.info("received signal; this member has not found its cluster yet and has no data to save", ["signal": .int(Int64(number))])
            exit(0)
        }
    }

    private func run() {
        // Before the first start has ended, systemd expects no signs of life.
        let manager = ProcessRestart.hasHappened ? ServiceManager(environment: ProcessEnvironment.all, processID: getpid()) : nil
        var servers: [Port: HTTPServer] = [:]
        while case let current = state.withLock({ $0 }), !current.isOver {
            let now = Clock.now
            for port in Port.allCases {
                if current.servedFrom[port] ?? .distantFuture <= now {
                    servers[port] = servers[port] ?? serve(port)
                } else {
                    servers.removeValue(forKey: port)?.shutDown()
                }
            }
            manager?.tell(.starting(current.reason))
            let nextSign = now + (manager?.signOfLifeInterval ?? .seconds(60))
            loop.turn(until: current.servedFrom.values.filter { now < $0 }.reduce(nextSign, min))
        }
        for server in servers.values { server.shutDown() }
        signals.take()?.cancel()
    }

    private func serve(_ port: Port) -> HTTPServer {
        let reason: () -> String = { [unowned self] in state.withLock { $0.reason } }
        let members = HTTPRoute("/members") { [unowned self] _, reply in
            let cluster = state.withLock { $0.founding }
            let list = Bytes("[" + (cluster?.members ?? []).map(\.json).joined(separator: ",") + "]\n")
            reply.send(200, "application/json", list, [("X-Etcd-Cluster-ID", cluster?.id.hex ?? "")])
        }
        let rest = HTTPRoute("/*", methods: []) { _, reply in reply.sendText(503, reason() + "\n") }
        let pages = PageService([rest] + (port == .peers ? [members] : HTTPRoute.standard(metrics(), complaint: reason)))
        let calls = CallRefusal(reason)
        let server = HTTPServer(loop: loop, limits: .forScrapers(connections: 256), group: ServerGroup(), grpc: calls, http: pages)
        (pages.server, calls.server) = (server, server)
        do { for listener in listeners[port] ?? [] { try server.serve(listener) } } catch {
            logger.warn("cannot answer requests while this member starts", ["error": .error(error)])
        }
        return server
    }

    private func metrics() -> MetricsRegistry {
        let registry = MetricsRegistry()
        func add(_ name: String, _ kind: MetricsRegistry.Kind, _ help: String, _ line: @escaping @Sendable (State) -> (String, Double)?) {
            registry.collected(name, help: help, kind) { [unowned self] lines in
                if let (labels, value) = line(state.withLock { $0 }) { lines.add(labels, value) }
            }
        }
        // The alerts on a member that does not serve use these two. They must not fire for a member that only waits to be added.
        let zero: @Sendable (State) -> (String, Double)? = { $0.wait?.name == StartWait.confirmation.name ? nil : ("", 0) }
        add("etcd_server_has_leader", .gauge, "0 until this member has started.", zero)
        add("etcd_server_proposals_failed_total", .counter, "0 until this member has started.", zero)
        add("etcd_swift_waits_without_data", .gauge, "1 while this member has no data and waits.") { ("", $0.wait == nil || $0.hasData ? 0 : 1) }
        add("etcd_swift_start_waits", .gauge, "1 while this member waits before it starts. The label says for what.") { state in
            state.wait.map { (MetricsRegistry.text([("reason", $0.name)]), 1) }
        }
        return registry
    }
}

/// Rejects every call with the reason why the member has not started.
private final class CallRefusal: GRPCService {
    weak var server: HTTPServer?
    private let reason: () -> String

    init(_ reason: @escaping () -> String) { self.reason = reason }

    func route(_ path: RawSpan) -> GRPCRoute { .streaming(0) }
    func hasService(_ name: RawSpan) -> Bool { true }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        server?.fail(stream, code: GRPCCode.unavailable, message: "etcdserver: " + reason())
    }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {}
    func streamMessage(_ stream: StreamHandle, message: RawSpan) {}
    func streamHalfClosed(_ stream: StreamHandle) {}
    func streamClosed(_ stream: StreamHandle) {}
    func streamWritable(_ stream: StreamHandle) {}
}
