import CEtcdSystem
import CommandLine
import Console
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdPlatform
import Service

/// A proxy for requests: its listeners, and the loop that serves them.
struct ProxyServer {
    private let settings: ProxySettings
    private let logger: Logger
    private let listeners: [Listener]
    private let metricsListeners: [Listener]

    /// Listens, so that a wrong address is found at once. Clients wait until `run`.
    init(_ settings: ProxySettings, logger: Logger) throws(StartError) {
        self.settings = settings
        self.logger = logger
        let credentials = try Self.credentials(settings, logger)
        listeners = try Listeners.open(settings.listenURLs, Socket.ListenOptions(), credentials, flag: "listen-addr")
        metricsListeners = try Listeners.open(settings.metricsURLs, Socket.ListenOptions(), credentials, flag: "metrics-addr")
    }

    private static func credentials(_ settings: ProxySettings, _ logger: Logger) throws(StartError) -> TLSCredentials? {
        let urls = settings.listenURLs + settings.metricsURLs
        guard urls.contains(where: \.isTLS) else { return nil }
        do throws(TLSError) {
            var identity = settings.security.identity
            if identity == nil {
                let directory = "\(settings.dataDirectory)/fixtures/proxy"
                identity = try SelfSignedCertificate.use(in: directory, hosts: urls.map(\.host), years: settings.selfSignedYears).0
                logger.warn("using a certificate that the proxy has made; clients cannot verify it", ["directory": .string(directory)])
            }
            guard let identity else { return nil }
            let credentials = TLSCredentials(.server, settings.security.listening(as: identity), purpose: "clients", logger: logger)
            try credentials.current()
            return credentials
        } catch { throw StartError(error.description) }
    }

    /// Serves on the calling thread until a signal comes. Returns the exit status.
    func run() throws(StartError) -> Int32 {
        MemoryLimit.adopt(logger)
        do {
            let service = try ServiceLoop(logger: logger)
            let loop = service.loop
            let metrics = ProxyMetrics()
            let own = OwnAddresses(listeners + metricsListeners)
            let channel = Channel(loop, try settings.members.connectable(besides: own, logger: logger), writesOncePerTurn: true)
            let directory = MemberDirectory(channel, settings.members, own, metrics: metrics, logger: logger)
            let relay = try GRPCRelay(channel: channel, settings: settings.relay, metrics: metrics, logger: logger)
            let (limits, scraperLimits, connectionsToMembers) = try limits()
            var connections = ReverseProxy.Connections()
            connections.isTLSDefault = channel.configuration.security.isDefault
            connections.showsName = settings.members.showsName
            connections.countMax = min(connectionsToMembers, connections.countMax)
            let dialer = try settings.members.dialer(for: nil, besides: own)
            func reverse() -> ReverseProxy { ReverseProxy(directory, loop, dialer, settings.times, connections, metrics: metrics) }
            let forwarding: ReverseProxy = reverse()
            let pages = ProxyPages(settings, metrics, forwarding)
            let (group, scraperGroup) = (ServerGroup(), ServerGroup())
            group.register(in: metrics.registry, listener: "clients", limits)
            scraperGroup.register(in: metrics.registry, listener: "metrics", scraperLimits)
            let delegate = LoggingDelegate(loop, logger)
            let gate: ProxyGate = ProxyGate(
                settings.gateway, console: settings.console, members: MemberVerdicts(forwarding, dialer), named: settings.namedSites)
            let console = consoleSettings(channel.configuration, directory, dialer).map { ConsolePages($0, loop: loop, next: pages) }
            let server = HTTPServer(loop: loop, limits: limits, group: group, grpc: relay, http: console ?? pages, gate: gate, delegate: delegate)
            console?.server = server
            relay.server = server
            pages.server = server
            let pagesForScrapers = ProxyPages(settings, metrics, reverse(), isForScrapers: true)
            let scrapers = HTTPServer(
                loop: loop, limits: scraperLimits, group: scraperGroup, http: pagesForScrapers,
                gate: settings.scraperSites.map(SiteGate.init), delegate: delegate)
            pagesForScrapers.server = scrapers
            directory.start()
            relay.start()
            for listener in listeners { try server.serve(listener) }
            for listener in metricsListeners { try scrapers.serve(listener) }
            logger.info(
                "ready to serve client requests",
                [
                    "mode": .string(settings.mode.rawValue), "listen-addr": .strings(settings.listenURLs.map(\.text)),
                    "endpoints": .strings(channel.configuration.endpoints.map(\.text)),
                ])
            settings.console?.announce(settings.listenURLs, listeners, to: logger)
            let notice: ReadyNotice? = ReadyNotice(settings.readyNotice, on: loop, dialer: dialer) { directory.fitMemberURLs }
            defer { withExtendedLifetime(notice) {} }
            let memoryReturn = MemoryReturn(on: loop)
            try service.run { _ in
                relay.withdraw {
                    relay.drain()
                    server.beginDrain(deadline: Clock.now + .seconds(5))
                }
            }
            memoryReturn.stop()
            scrapers.shutDown()
            server.shutDown()
            relay.stop()
            channel.close()
            return 0
        } catch { throw StartError("\(error)") }
    }

    private func consoleSettings(_ members: ClientConfiguration, _ directory: MemberDirectory, _ httpDialer: Dialer) -> ConsoleSettings? {
        guard var console = settings.console else { return nil }
        var cluster = ClusterDesk.Settings(members, httpDialer: httpDialer)
        if settings.listenURLs.contains(where: \.isTLS) { cluster.requiresTLS = true }
        cluster.namespace = Array(settings.relay.namespace.utf8)
        let desk = ClusterDesk(cluster)
        directory.onChange = desk.setEndpoints
        console.cluster = desk
        return console
    }

    private func limits() throws(StartError) -> (clients: HTTPLimits, scrapers: HTTPLimits, connectionsToMembers: Int) {
        var descriptors = try Listeners.descriptors()
        let scrapers = HTTPLimits.forScrapers(connections: metricsListeners.isEmpty ? 0 : descriptors.take(part: 8, countMax: 128))
        var clients = settings.limits
        // For a member, all clients of the proxy are one. The greediest of them has to lose here, before the member disconnects them all.
        clients.streamsMax /= 2
        clients.keptBytesMax /= 2
        clients.connectionsMax = descriptors.take(part: 2)
        clients.fit(to: .ofProcess)
        return (clients, scrapers, descriptors.left)
    }
}
