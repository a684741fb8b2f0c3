import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import Glibc
import Service

/// The service's two listeners with their bounds, and the one loop that serves them and follows the cluster.
struct MetadServer {
    private let settings: MetadSettings
    private let logger: Logger
    private let metrics = MetadMetrics()
    private let store: MetadataStore

    init(_ settings: MetadSettings, _ logger: Logger) {
        self.settings = settings
        self.logger = logger
        store = MetadataStore(pollTimeout: settings.waitTimeout, logger)
    }

    /// Serves until a signal comes.
    func run() throws(StartError) {
        MemoryLimit.adopt(logger)
        let service = try ServiceLoop(logger: logger)
        let (loop, numbers) = (service.loop, Counter())
        let backend = try makeBackend(on: loop)
        defer { backend.close() }
        let responder = MetadResponder(store, metrics.answers(api: "data"), numbers: numbers)
        let polls = WaitingPolls(store, responder, loop, timeout: settings.waitTimeout, metrics)
        let data = DataAPI(store, responder, polls, settings.proxies, logger)
        let manage = ManageAPI(
            store, backend, MetadResponder(store, metrics.answers(api: "manage"), numbers: numbers), staleAfter: settings.staleAfter, metrics, logger)

        var descriptors = try Listeners.descriptors()
        let (manageLimits, delegate) = (Self.manageLimits(descriptors.take(part: 8, countMax: 1024)), Delegate(loop, logger))
        let servers = [
            try serve(data, at: settings.listen, flag: "listen", as: "clients", Self.dataLimits(descriptors.left), delegate),
            try serve(manage, at: settings.listenManage, flag: "listen_manage", as: "manage", manageLimits, delegate),
        ]
        (data.responder.server, manage.responder.server) = (servers[0], servers[1])
        try writePID()
        defer { if !settings.pidFile.isEmpty { try? Files.remove(settings.pidFile) } }
        logger.info("serving metadata", ["listen": .string(settings.listen.address), "listen_manage": .string(settings.listenManage.address)])
        let memoryReturn = MemoryReturn(on: loop)
        try service.run { _ in
            for server in servers { server.beginDrain(deadline: loop.now + .seconds(5)) }
            polls.answerAll()
        }
        memoryReturn.stop()
        withExtendedLifetime((data, manage, delegate)) {}
    }

    private func makeBackend(on loop: EventLoop) throws(StartError) -> any MetadataBackend {
        guard var cluster = settings.cluster else { return MemoryBackend(store) }
        do throws(ClientError) { cluster.dialer = try cluster.security.makeDialer(application: "h2") } catch { throw StartError("\(error)") }
        cluster.redialPauseMax = .seconds(1)
        cluster.silence = SilenceLimits()
        return ClusterBackend(Channel(loop, cluster), settings.keys, store, metrics, logger)
    }

    private func serve(
        _ api: any HTTPService, at url: TransportURL, flag: String, as name: String, _ limits: HTTPLimits, _ delegate: Delegate
    ) throws(StartError) -> HTTPServer {
        let group = ServerGroup()
        group.register(in: metrics.registry, listener: name, limits)
        let gate: SiteGate = .ofEnvironment(hasStatusPages: api is ManageAPI)
        let server = HTTPServer(loop: delegate.loop, limits: limits, group: group, http: api, gate: gate, delegate: delegate)
        for listener in try Listeners.open(url, Socket.ListenOptions(), nil, flag: flag) {
            do throws(SystemError) { try server.serve(listener) } catch { throw StartError("\(error)") }
        }
        delegate.serving += 1
        return server
    }

    private func writePID() throws(StartError) {
        guard !settings.pidFile.isEmpty else { return }
        do throws(FileError) {
            let file = try FileDescriptor(settings.pidFile, [.write, .create, .truncate], permissions: 0o644)
            try file.write(Bytes(String(getpid())).span, at: 0)
        } catch { throw StartError("pid_file cannot be written: \(error)") }
    }

    private static func dataLimits(_ connections: Int) -> HTTPLimits {
        var limits = HTTPLimits()
        (limits.bodyBytesMax, limits.messageBytesMax, limits.connectionsMax) = (64 << 10, 64 << 10, connections)
        limits.fit(to: MemoryLimit.ofProcess)
        return limits
    }

    private static func manageLimits(_ connections: Int) -> HTTPLimits {
        var limits = HTTPLimits()
        (limits.bodyBytesMax, limits.connectionsMax, limits.streamsMax) = (8 << 20, connections, 4096)
        (limits.receiveBufferBytesMax, limits.keptBytesMax) = (128 << 20, 128 << 20)
        limits.fit(to: MemoryLimit.ofProcess)
        return limits
    }

    /// Ends the loop when both servers have lost their last client.
    private final class Delegate: HTTPServerDelegate {
        let loop: EventLoop
        var serving = 0
        private let log: LoggingDelegate

        init(_ loop: EventLoop, _ logger: Logger) {
            self.loop = loop
            log = LoggingDelegate(loop, logger)
        }

        func drained() {
            serving -= 1
            if serving <= 0 { loop.stop() }
        }

        func turnEnded() {}
        func refused(_ connection: RefusedConnection) { log.refused(connection) }
        func disconnected(_ client: DisconnectedClient) { log.disconnected(client) }
    }
}
