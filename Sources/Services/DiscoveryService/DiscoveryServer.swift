import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Service

/// The service's listeners, and the loop that serves them.
struct DiscoveryServer: Sendable {
    private let settings: ServiceSettings
    private let listeners: [Listener]
    private let logger: Logger

    /// Who ends the service.
    enum End { case signal, process }

    /// Listens, so that a wrong address is found at once. Clients wait until `run`.
    init(_ settings: ServiceSettings, logger: Logger) throws(StartError) {
        self.settings = settings
        self.logger = logger
        var credentials: TLSCredentials?
        if let identity = settings.identity {
            var tls = TLSSettings()
            tls.identity = identity
            tls.verifiesPeer = false
            let made = TLSCredentials(.server, tls, purpose: "clients", logger: logger)
            do throws(TLSError) { try made.current() } catch { throw StartError(error.description) }
            credentials = made
        }
        listeners = try Listeners.open(settings.listenURLs, Socket.ListenOptions(), credentials, flag: "listen-urls")
        for url in settings.listenURLs { logger.info("serving discovery", ["url": .string(url.text)]) }
    }

    /// Serves on a thread of its own, until the process ends.
    func start() throws(StartError) {
        do throws(SystemError) {
            try Thread.start(name: "discovery") { [self] in
                do throws(StartError) { _ = try run(until: .process) } catch {
                    logger.error("the discovery service cannot serve", ["error": .string(error.description)])
                }
            }.detach()
        } catch { throw StartError("\(error)") }
    }

    /// Serves on the calling thread. Returns the exit status.
    func run(until end: End) throws(StartError) -> Int32 {
        // A member in this process has done so.
        if end == .signal { MemoryLimit.adopt(logger) }
        do {
            let service = try ServiceLoop(logger: logger)
            let loop = service.loop
            let channel = Channel(loop, try configuration())
            let registry = Registry(channel, lifetime: settings.tokenLifetime, keysMax: settings.keysMax)
            let metrics = ServiceMetrics()
            let limit = WriteLimit(tokensPerHour: settings.tokensPerHour)
            let requests = TokenRequests(registry, settings, metrics: metrics, limit: limit, logger: logger)
            let calls = RegistryCalls(registry, metrics: metrics, limit: limit)
            let (group, limits) = (ServerGroup(), try limits())
            group.register(in: metrics.registry, listener: "clients", limits)
            let server = HTTPServer(
                loop: loop, limits: limits, group: group, grpc: calls, http: requests, gate: SiteGate.ofEnvironment(),
                delegate: LoggingDelegate(loop, logger))
            requests.server = server
            calls.server = server
            let opening = Opening(registry, loop, settings.fixedTokens, logger) { [listeners, logger] in
                do throws(SystemError) {
                    for listener in listeners { try server.serve(listener) }
                    // A member in this process tells of itself.
                    if end == .signal { service.tellReady() }
                } catch {
                    logger.error("the discovery service cannot serve", ["error": .string("\(error)")])
                    loop.stop()
                }
            }
            opening.goOn()
            if end == .signal {
                try service.run(isReady: false) { _ in server.beginDrain(deadline: loop.now + .seconds(5)) }
            } else {
                loop.run()
            }
            channel.close()
            return 0
        } catch { throw StartError("\(error)") }
    }

    private func configuration() throws(ClientError) -> ClientConfiguration {
        var configuration = settings.cluster ?? TokenStore.client(of: settings.dataDirectory)
        if configuration.endpoints[0].isTLS { configuration.security.isDefault = true }
        configuration.dialer = try configuration.security.makeDialer(application: "h2")
        return configuration
    }

    private func limits() throws(StartError) -> HTTPLimits {
        var limits = HTTPLimits()
        limits.bodyBytesMax = 64 << 10
        limits.concurrentStreamsMax = 100
        limits.streamHighWater = 64 << 10
        limits.streamLowWater = 16 << 10
        limits.messageBytesMax = 64 << 10
        // The store's own listeners are sockets beside its data, which only this process uses.
        limits.connectionsMax = try Listeners.descriptors().left
        limits.fit(to: MemoryLimit.ofProcess)
        return limits
    }
}

/// Makes the tokens that exist from the start, and then lets clients in: a member ends when its token is unknown.
private final class Opening: TimerHandler {
    private let registry: Registry
    private let loop: EventLoop
    private var missing: [(name: String, size: Int)]
    private let logger: Logger
    private let done: () -> Void

    init(_ registry: Registry, _ loop: EventLoop, _ tokens: [(name: String, size: Int)], _ logger: Logger, _ done: @escaping () -> Void) {
        self.registry = registry
        self.loop = loop
        missing = tokens
        self.logger = logger
        self.done = done
    }

    func goOn() {
        guard let (name, size) = missing.last else { return done() }
        registry.ensure(name, size: size) { [self] outcome in
            switch outcome {
            case .success:
                missing.removeLast()
                goOn()
            case .failure(let failure):
                logger.warn("the store did not accept a token; trying again", ["token": .string(name), "error": .string(failure.status.message)])
                _ = loop.schedule(loop.now + .seconds(1), self)
            }
        }
    }

    func timerFired(_ tag: UInt64, now: Instant) { goOn() }
}
