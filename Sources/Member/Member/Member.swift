import APIV2
import CEtcdSystem
import CommandLine
import Console
import DataFiles
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Gateway
import Joining
import MemberData
import MemberFlags
import Membership
import Peer
import Replica
import Service

/// A running member: its threads, and how they start and stop.
///
/// The starting thread runs the first client loop and the one for scrapers; every other loop and each part has its own thread
/// (ARCHITECTURE §4). A stop takes the order in which a request passes them: the clients are drained, then the replica hands its last
/// batches over, then the log and the database end.
package final class Member {
    let flags: EtcdConfiguration
    let logger: Logger
    let loop: EventLoop
    private let peerLoop: EventLoop
    private let logInbox: LogInbox
    let replicaInbox: ReplicaInbox
    let backgroundInbox = Inbox<BackgroundThread.Work>()
    let control: Mailbox<MemberControl>
    let metrics: MemberMetrics
    /// Nil: the tokens of logins are made from the log.
    private var signedTokens: SignedTokens?
    /// Those for clients, then the one for scrapers if they have a listener of their own.
    private var clients: [ClientLoop] = []
    private var threads: [Thread] = []
    /// Nil: no call is traced.
    private var tracing: TraceExporter?
    /// Nil: there is none.
    private(set) var audit: AuditLog?
    private var failure: String?
    /// The member stops in order, but not with success.
    private var hasLostFile = false
    var isStopping = false
    /// The member has stopped in order to start again, on other data.
    private(set) var startsAgain: Bool = false
    private var readdition: Readdition?
    private var wasRemoved: Bool = false
    private var drainedCount = 0

    let service = ServiceManager(environment: ProcessEnvironment.all, processID: getpid())
    let security: MemberSecurity
    /// Reads the settings again from where they came.
    let settingsSource: SettingsSource
    /// Those that were read last.
    var latestSettings: FlagSettings?
    /// The values that stayed in force then, because the TLS files of the new ones were rejected.
    var earlierValues: [String: FlagValue] = [:]
    var isReady = false
    var signs: SignsOfLife?
    private var memoryReturn: MemoryReturn?
    private var ownConsole: MemberConsole?
    /// Nil outside a StatefulSet.
    private let pod: PodLink?
    private var podUpdates: SignsOfLife?
    /// Nil unless `etcd-admin` has set this member up.
    private var agent: MachineAgent?

    package typealias SettingsSource = () throws(UsageError) -> EtcdConfiguration

    /// Opens the data directory, recovers, and starts all threads but the caller's. `run` then serves.
    @_optimize(none)
    package init(_ start: MemberStart, settingsSource: @escaping SettingsSource) throws(StartError) {
        let (flags, logger) = (start.flags, start.logger)
        pod = start.pod
        self.flags = flags
        self.logger = logger
        self.settingsSource = settingsSource
        latestSettings = flags.settings
        logInbox = LogInbox()
        replicaInbox = ReplicaInbox(log: logInbox, sharesTurns: flags.sharesTurns)
        metrics = MemberMetrics(isExtensive: flags.metrics == .extensive)
        do throws(SystemError) { (loop, peerLoop) = (try EventLoop(), try EventLoop()) } catch { throw StartError("\(error)") }
        control = Mailbox(waker: loop.waker)
        let connections = ConnectionShares(try Listeners.descriptors(), hasScrapers: !flags.listenMetricsURLs.isEmpty)
        security = try MemberSecurity(flags, logger: logger)
        if let settings = flags.signedTokens { signedTokens = try SignedTokens(settings, logger: logger) }
        // Members that start together ask each other whether they have run before: who cannot answer yet refuses at once.
        let peerListeners = try openListeners(
            flags.listenPeerURLs, security.peers, "peer traffic", flag: "listen-peer-urls", listensAtOnce: false)
        let isOpen = !start.keepsClientPortsClosed
        let listeners = try openListeners(
            flags.listenClientURLs, security.clients, "client requests", flag: "listen-client-urls", listensAtOnce: isOpen)
        let httpListeners = try openListeners(
            flags.listenClientHTTPURLs, security.clients, "HTTP requests", flag: "listen-client-http-urls", listensAtOnce: isOpen)
        let metricsListeners = try openListeners(flags.listenMetricsURLs, security.clients, "metrics", flag: "listen-metrics-urls")
        let processors = Processors.count
        let clientThreads = flags.clientThreads ?? ClientLoop.threads(processors: processors)
        var configuration = try ReplicaConfiguration(starting: flags, logger: logger)
        configuration.commitNewsWait = flags.sharesTurns ? ReplicaAlarm.commitNewsWait : .zero
        configuration.readers = ReplicaDriver.readerCount
        configuration.refusesOlderPeers = !flags.allowsOlderPeers
        let probe = StartProbe(listeners: peerListeners, dialer: security.dialer, limits: PeerLimits(flags, connections: connections.peers))
        let found = try start.standingIn(metrics: metricsListeners, clients: listeners + httpListeners, peers: peerListeners, security) {
            try Bootstrap(start, replicaConfiguration: configuration, probe: probe).run()
        }
        if pod == nil { readdition = Readdition(found, start) }
        metrics.register(found.memberID, quotaBytes: configuration.quotaBytes, features: flags.featureGates)
        security.register(in: metrics.registry)
        KeptDataMetric(found.directory).register(in: metrics.registry)
        try security.watchOpenConnections(flags)
        if let settings = flags.tracing { try startTracing(settings) }
        metrics.show(.current, isForced: flags.forceNewCluster)
        let status = SharedStatus()
        registerOlderPeers(status)
        var console = ConsoleSettings(member: flags)
        if console != nil { ownConsole = MemberConsole(flags, listeners, httpListeners, found.clusterID, status, metrics, on: loop) }
        console?.cluster = ownConsole?.desk
        clients = try makeClientLoops(clientThreads, connections, status, found.clusterID, console)
        // A process that may use one processor would take the time for polling from its own work.
        if processors > 1 { for own in clients.map(\.loop) + [peerLoop] { own.pollTime = flags.busyPollTime } }
        if !flags.sharesTurns { for own in clients.map(\.loop) + [peerLoop] { own.keepTurns() } }
        let peers = try startThreads(found, connections, status, security.dialer)
        agent = try startAgent(found, status, peers, clients[0])
        peers.agent = agent
        keepPodInformed(of: status, peers.transport, cluster: found.clusterID, id: found.memberID)
        do throws(SystemError) {
            for listener in peerListeners {
                try listener.listen()
                try peers.transport.serve(listener)
            }
            try startPeers(peers)
            try serveClients(listeners, httpListeners, metricsListeners)
        } catch {
            throw StartError("\(error)")
        }
        if httpListeners.isEmpty {
            console?.announce(flags.listenClientURLs, listeners, to: logger)
        } else {
            console?.announce(flags.listenClientHTTPURLs, httpListeners, to: logger)
        }
    }

    /// `etcdctl doctor` reads this.
    private func registerOlderPeers(_ status: SharedStatus) {
        let help = "1 for each upstream member that checks fewer permissions, while authentication is enabled and a user lacks the role root."
        metrics.registry.collected("etcd_swift_older_peers", help: help, .gauge) { lines in
            for peer in status.value.olderPeers { lines.add(MetricsRegistry.text([("Remote", peer.id.hex), ("version", "\(peer.release)")]), 1.0) }
        }
    }

    /// The updates run on the peers' thread, which has not started yet.
    private func keepPodInformed(of status: SharedStatus, _ transport: PeerTransport, cluster: ClusterID, id: MemberID) {
        guard let pod else { return }
        pod.attach(control)
        podUpdates = SignsOfLife(every: .milliseconds(250), on: peerLoop) { [metrics] in
            pod.publish(status.value, revision: metrics.replica.counters.currentRevision, cluster: cluster, id: id, isLinked: transport.isLinked)
        }
    }

    @_optimize(none)
    private func makeClientLoops(
        _ count: Int, _ connections: ConnectionShares, _ status: SharedStatus, _ clusterID: ClusterID, _ console: ConsoleSettings?
    ) throws(StartError) -> [ClientLoop] {
        let (clientGroup, scraperGroup) = (ServerGroup(), ServerGroup())
        let clientLimits = HTTPLimits(flags, connections: connections.clients)
        var scraperLimits = HTTPLimits.forScrapers(connections: connections.scrapers.connectionsMax)
        scraperLimits.sharedDescriptors = connections.scrapers.descriptors
        clientGroup.register(in: metrics.registry, listener: "clients", clientLimits)
        scraperGroup.register(in: metrics.registry, listener: "metrics", scraperLimits)
        let control = control
        var gateway = GatewaySettings(
            isEnabled: flags.enableGRPCGateway,
            sites: SiteRules(cors: flags.corsOrigins, hostWhitelist: flags.hostWhitelist, ownNames: flags.clientHostNames),
            bodyLimitV2: flags.enableV2 ? KeysRequest.bodyLimit : nil)
        gateway.logsInByCertificate = flags.logsInJSONByCertificate
        let pages = MemberRoutes(
            metrics: metrics, shared: status, settingsV2: flags.enableV2 ? (clusterID, flags.name) : nil, pod: pod, inbox: replicaInbox,
            servesProfiles: flags.enablePprof || flags.log.level == .debug)
        var clients: [ClientLoop] = []
        // Each turn of a loop asks all its servers whether there is something to do: none is made without a listener.
        for index in 0..<count + (flags.listenMetricsURLs.isEmpty ? 0 : 1) {
            // The one for scrapers, who may see less, shares the starting thread with the first.
            let sharesThread = index == 0 || index == count
            let own: EventLoop
            do throws(SystemError) { own = sharesThread ? loop : try EventLoop() } catch { throw StartError("\(error)") }
            let isForClients = index < count
            let audience: Audience = isForClients ? .clients : .scrapers
            clients.append(
                ClientLoop(
                    index: UInt8(index), audience: audience, loop: own,
                    limits: isForClients ? clientLimits : scraperLimits, group: isForClients ? clientGroup : scraperGroup,
                    replica: replicaInbox, shared: status, metrics: metrics, logger: logger, signedTokens: signedTokens,
                    tracer: isForClients ? tracing?.makeTracer() : nil, gateway: gateway, console: console,
                    routes: { pages.routes(for: audience, $0) }, onDrained: { control.post(.drained) }))
            clients[index].coordinated.loginInterval = Interval(nanoseconds: max(flags.authTokenLifetime.nanoseconds / 3, 100_000_000))
        }
        return clients
    }

    /// Every loop accepts from every listener, so that none depends on another being idle, and gives the connection to the loop that
    /// has the fewest.
    @_optimize(none)
    private func serveClients(_ listeners: [Listener], _ httpListeners: [Listener], _ metricsListeners: [Listener]) throws(SystemError) {
        let serving = clients.dropLast(metricsListeners.isEmpty ? 0 : 1)
        for client in serving {
            let others = serving.filter { $0 !== client }.map(\.server.seat)
            client.otherSeats = others
            for listener in listeners { try client.server.serve(listener, httpListeners.isEmpty ? .all : .grpc, with: others) }
            for listener in httpListeners { try client.server.serve(listener, .http, with: others) }
        }
        for listener in metricsListeners { try clients.last?.server.serve(listener) }
        for (index, client) in serving.enumerated().dropFirst() {
            let box = ClientLoopBox(client: client)
            threads.append(try Thread.start(name: "clients-\(index)") { box.client.loop.run() })
        }
    }

    @_optimize(none)
    private func openListeners(
        _ urls: [TransportURL], _ credentials: TLSCredentials?, _ purpose: String, flag: String, listensAtOnce: Bool = true
    ) throws(StartError) -> [Listener] {
        var options = Socket.ListenOptions()
        options.reusePort = flags.socketReusePort
        options.listensAtOnce = listensAtOnce
        let listeners = try Listeners.open(urls, options, credentials, flag: flag)
        for url in urls {
            let listener = listeners[Listeners.position(of: url, among: urls)]
            logger.info("listening for \(purpose)", ["url": .string(url.text), "address": .string(listener.address.description)])
        }
        return listeners
    }

    @_optimize(none)
    private func makePeers(_ found: Bootstrapped, _ connections: ConnectionShares.Share, _ status: SharedStatus, _ dialer: Dialer) -> PeerThread {
        var identity = PeerIdentity(
            memberID: found.memberID, clusterID: found.clusterID, serverVersion: Release.etcdVersion.description,
            peerURLs: flags.advertisePeerURLs.map(\.text), incarnation: found.directory.incarnation)
        identity.origin = found.origin
        var configuration = ReplicaConfiguration(flags)
        (configuration.memberID, configuration.clusterID) = (found.memberID, found.clusterID)
        let mapBytes = Bootstrap.mapBytes(flags)
        return PeerThread(
            index: UInt8(clients.count), loop: peerLoop, identity: identity, limits: PeerLimits(flags, connections: connections), dialer: dialer,
            directory: found.directory,
            databaseCheck: { [configuration] message, transfer in
                ReceivedDatabase.objection(to: transfer, message, mapBytes: mapBytes, configuration)
            }, replica: replicaInbox, shared: status, logger: logger, metrics: metrics.registry, timeline: metrics.timeline)
    }

    private func startPeers(_ peers: PeerThread) throws(SystemError) {
        let box = PeerThreadBox(thread: peers)
        threads.append(try Thread.start(name: "peers") { box.thread.run() })
    }

    /// Starts all threads but that of the peers, whose listeners come first.
    @_optimize(none)
    private func startThreads(
        _ found: Bootstrapped, _ connections: ConnectionShares, _ status: SharedStatus, _ dialer: Dialer
    ) throws(StartError) -> PeerThread {
        let peers = makePeers(found, connections.peers, status, dialer)
        let peerWork = peers.work
        let (replicaInbox, logInbox, backgroundInbox, control, logger, flags, metrics) =
            (replicaInbox, logInbox, backgroundInbox, control, logger, flags, metrics)
        let answers = clients.map(\.answers) + [peers.answers]
        let loops = (clients.map(\.loop) + [peerLoop]).map(EventLoop.StandIn.init)
        let directory = found.directory
        let passwords = PasswordService(
            cost: flags.bcryptCost, lengthMin: flags.minPasswordLength, acceptsPasswords: flags.acceptsPasswords, signedTokens: signedTokens,
            replica: replicaInbox, logger: logger)
        let (parts, memberID) = (found.parts, found.memberID)
        try openAuditLog()
        let audit = audit
        do throws(SystemError) {
            threads.append(
                try Thread.start(name: "log") {
                    logInbox.run(loops: loops) {
                        LogDriver(
                            wal: parts.takeWAL(), walDirectory: parts.walDirectory, snapshots: directory.snapshots,
                            segmentsKept: Int(clamping: flags.maxWALs), snapshotsKept: Int(clamping: flags.maxSnapshots), inbox: logInbox.inbox,
                            replica: replicaInbox, peers: peerWork, logger: logger, metrics: metrics,
                            space: SpaceGuard(parts.walDirectory, data: directory.snap),
                            lookInterval: flags.heartbeatInterval, onLoss: { control.post(.lostFile($0)) })
                    }
                })
            threads.append(
                try Thread.start(name: "background") {
                    var thread = BackgroundThread(
                        writer: parts.writer, mapBytes: Bootstrap.mapBytes(flags), directory: directory.snap,
                        inbox: backgroundInbox, replica: replicaInbox, logger: logger, metrics: metrics, pause: flags.compactionSleepInterval,
                        rowsPerSlice: flags.compactionBatchLimit, onLoss: { control.post(.lostFile($0)) })
                    (thread.bbolt, thread.status) = (parts.bbolt, status)
                    thread.run()
                })
            threads.append(
                try Thread.start(name: "replica") {
                    replicaInbox.run {
                        ReplicaDriver(
                            replica: parts.takeReplica(), log: logInbox.inbox, background: backgroundInbox,
                            peers: peerWork, passwords: passwords, audit: audit, loops: answers, status: status, metrics: metrics, logger: logger,
                            memberID: memberID, departure: Departure(electionTimeout: flags.electionTimeout, heartbeat: flags.heartbeatInterval),
                            onReady: { control.post(.ready) }, onRemoved: { control.post(.removed) },
                            onSiteMemory: { Member.keep($0, in: directory, control, logger) },
                            onFatal: { control.post(.failed($0)) })
                    }
                })
        } catch {
            throw StartError("\(error)")
        }
        if parts.awaitsRestoredPeers { endStartBeforeQuorum() }
        return peers
    }

    private static func keep(_ memory: Sitepb.Memory, in directory: DataDirectory, _ control: Mailbox<MemberControl>, _ logger: Logger) -> Bool {
        do throws(FileError) { try directory.write(memory) } catch {
            logger.error("failed to save this member's forced failover state; retrying", ["error": .error(error)])
            return false
        }
        if memory.rejoinSeconds != 0 { control.post(.rejoins) }
        return true
    }

    private func startTracing(_ settings: EtcdConfiguration.Tracing) throws(StartError) {
        let exporter = TraceExporter(settings, metrics: metrics.registry, logger: logger)
        do throws(SystemError) { threads.append(try Thread.start(name: "tracing") { exporter.run() }) } catch { throw StartError("\(error)") }
        tracing = exporter
    }

    @_optimize(none)
    private func openAuditLog() throws(StartError) {
        guard let path = flags.auditLog else { return }
        do {
            let audit = AuditLog(try RollingFile(path, flags.auditLogRules, permissions: 0o600), logger: logger)
            threads.append(try Thread.start(name: "audit") { audit.run() })
            self.audit = audit
        } catch {
            throw StartError("--audit-log: \(error)")
        }
    }

    /// Serves until a signal or an error ends the member. Returns the exit status.
    package func run() -> Int32 {
        let handler = ControlHandler(self)
        loop.addTurnHandler(handler, phase: .receive)
        // systemd's watchdog has kept running through the restart, although the member may have to wait for a quorum.
        if ProcessRestart.hasHappened { beginSignsOfLife() }
        let terminal = ControllingTerminal()
        do throws(SystemError) {
            let signals = try Signals(loop) { [unowned self] number in
                if number == SIGHUP, !terminal.isGone { return readSettingsAgain() }
                let name = number == SIGINT ? "interrupt" : number == SIGHUP ? "hangup" : "terminated"
                logger.info("received signal; shutting down", ["signal": .string(name)])
                startsAgain = RestoreWatch.takeRestart() && !isStopping
                if number == SIGTERM, !startsAgain, pod?.takeTermination() == true { return }
                stop()
            }
            loop.run()
            signals.cancel()
        } catch {
            logger.error("cannot receive signals", ["error": .error(error)])
            return 1
        }
        withExtendedLifetime(handler) {}
        // Without an orderly way there is nothing to hand over: what was acknowledged is in the log.
        guard failure == nil else { return 1 }
        tracing?.stop()
        for thread in threads.reversed() { thread.join() }
        // The last writes may have failed.
        handler.turn(now: Clock.now)
        guard failure == nil, !hasLostFile else { return 1 }
        logger.info("closed etcd server", ["name": .string(flags.name), "data-dir": .string(flags.dataDirectory)])
        return 0
    }

    private final class ControlHandler: TurnHandler {
        unowned let member: Member
        private let control: Mailbox<MemberControl>
        private var messages: [MemberControl] = []

        init(_ member: Member) {
            self.member = member
            control = member.control
        }

        func turn(now: Instant) {
            guard control.hasItems else { return }
            control.drain(into: &messages)
            for message in messages {
                switch message {
                case .ready: member.becameReady()
                case .removed: member.removed()
                case .rejoins: member.rejoin()
                case .mayStop: if !member.isStopping { member.stop() }
                case .failed(let reason): member.failed(reason)
                case .lostFile(let what): member.lost(what)
                case .drained: member.drained()
                case .alive: member.service.tell(.alive)
                }
            }
            messages.removeAll(keepingCapacity: true)
        }
    }

    @_optimize(none)
    private func becameReady() {
        guard !isStopping else { return }
        isReady = true
        logger.info("ready to serve client requests")
        service.tell(.ready)
        agent?.membership.noteReady()
        beginSignsOfLife()
        memoryReturn = MemoryReturn(on: loop)
        let traffic: [(String, [TransportURL])] =
            flags.listenClientHTTPURLs.isEmpty
            ? [("grpc+http", flags.listenClientURLs)] : [("grpc", flags.listenClientURLs), ("http", flags.listenClientHTTPURLs)]
        for (traffic, urls) in traffic {
            for url in urls {
                logger.info(
                    url.isTLS ? "serving client traffic securely" : "serving client traffic insecurely; this is strongly discouraged!",
                    ["traffic": .string(traffic), "address": .string(url.address)])
            }
        }
    }

    /// As etcd: the process ends by itself, and with success.
    private func removed() {
        guard !isStopping else { return }
        logger.warn("server error", ["error": .string("the member has been permanently removed from the cluster")])
        wasRemoved = true
        stop()
    }

    /// To be called when `run` has returned 0. A member that has served is not added again by mistake, and its successor may be about to start here.
    func followRemoval() throws(StartError) {
        guard wasRemoved else { return }
        if !isReady, let readdition, readdition.isAwaited {
            try readdition.putDataAside(logger)
            startsAgain = true
            return
        }
        logger.warn(
            "this data directory cannot run in its cluster again. Remove it only if that cluster is healthy: otherwise it may hold the last copy "
                + "of the data. In that case, \(Advice.restoreFromMember)", ["data-dir": .string(flags.dataDirectory)])
    }

    private func rejoin() {
        guard !isStopping else { return }
        startsAgain = true
        stop()
    }

    private func failed(_ reason: String) {
        guard failure == nil else { return }
        failure = reason
        logger.error("the member cannot continue", ["error": .string(RecoveryAdvice(flags: flags).addingComposeCommand(to: reason))])
        loop.stop()
    }

    /// No call gets time to finish. The database gets its last batch, since it may be all that is left.
    @_optimize(none)
    private func lost(_ what: String) {
        guard !hasLostFile else { return }
        (hasLostFile, isStopping) = (true, true)
        let reason =
            "\(what). No start would find what is written from now on. Put the files back and start again. If only the log is lost, etcdutl "
            + "snapshot restore --skip-hash-check can restore from member/snap/lmdb. \(Advice.replaceMember)"
        logger.error("the member cannot continue", ["error": .string(reason)])
        service.tell(.stopping)
        replicaInbox.post(.handOver)
        close()
    }

    /// Streams end at once; running calls get five seconds to finish. A second signal does not wait for them.
    private func stop() {
        guard !isStopping else { return close() }
        isStopping = true
        // systemd would wait for the process to end.
        if !startsAgain { service.tell(.stopping) }
        replicaInbox.post(.handOver)
        for client in clients { client.commands.post(.drain(until: loop.now + .seconds(5))) }
    }

    private func drained() {
        drainedCount += 1
        if drainedCount == clients.count { close() }
    }

    private func close() {
        replicaInbox.post(.stop)
        for client in clients { client.commands.post(.stop) }
        loop.stop()
    }
}

/// Moves a client loop from the thread that makes it to its own.
private struct ClientLoopBox: @unchecked Sendable {
    let client: ClientLoop
}
