import CEtcdSystem
import CommandLine
import ConfdTemplates
import EtcdBase
import EtcdSystem
import Glibc
import Service

/// The running program. Decides when conf.d is read, when the application starts, what a signal does, and the exit status. Main thread.
final class ConfdService {
    private let context: ConfdContext
    private let service: ServiceLoop
    private let scheduler: RoundScheduler
    private let manager: ServiceManager?
    private var backends: [KeyBackend] = []
    private var knownWarnings: Set<String> = []
    /// The first resource file that cannot be used.
    private var folderFailure: String?
    private var isReady = false
    /// Set when the program begins to stop.
    private var status: Int32?
    private var isOutOfPatience = false
    private let nextRound: LoopAlarm
    private let watchdog: LoopAlarm
    private let stopLimit: LoopAlarm

    private var settings: ConfdSettings { context.settings }
    private var logger: Logger { context.logger }

    /// Beyond those of `Signals`. All but SIGCHLD are passed on to the application.
    static func furtherSignals(_ settings: ConfdSettings) -> [Int32] {
        [SIGCHLD] + (settings.application.isEmpty ? [] : [SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH])
    }

    init(_ settings: ConfdSettings, _ logger: Logger) throws(StartError) {
        service = try ServiceLoop(logger: logger)
        let (loop, metrics) = (service.loop, ConfdMetrics())
        loop.keepTurns()
        let children = ChildProcesses(loop, metrics, showsOutput: settings.showsCommandOutput)
        context = ConfdContext(
            settings: settings, loop: loop, logger: logger, metrics: metrics, renderer: try TemplateRenderer(settings), work: BlockingWork(loop),
            children: children, application: settings.application.isEmpty ? nil : ChildApplication(settings, loop, children, logger))
        scheduler = RoundScheduler(context)
        manager = settings.notifiesSystemd ? ServiceManager(environment: ProcessEnvironment.all, processID: getpid()) : nil
        (nextRound, watchdog, stopLimit) = (LoopAlarm(loop), LoopAlarm(loop), LoopAlarm(loop))
    }

    /// Returns the exit status.
    func run() throws(StartError) -> Int32 {
        let signals: Signals
        do throws(SystemError) { signals = try Signals(context.loop, and: Self.furtherSignals(settings)) { [self] in received($0) } } catch {
            throw StartError("\(error)")
        }
        scheduler.onIdle = { [self] in becameIdle() }
        scheduler.onRoundEnd = { [self] in if settings.mode != .onetime, status == nil { startWhenWritten() } }
        context.application?.onEnd = { [self] code in
            status = code
            stop()
        }
        try load()
        if settings.mode == .onetime, folderFailure != nil { return 1 }
        try servePages()
        showLife()
        context.loop.run()
        signals.cancel()
        return status ?? 0
    }

    // MARK: Resources

    /// A resource whose file has become unusable goes on as it was.
    private func load() throws(StartError) {
        if case .interval(let pause) = settings.mode { nextRound.set(Clock.now + pause) { [self] in loadAgain() } }
        let folder = try ResourceFolder(settings)
        folder.report(to: logger, known: knownWarnings)
        (knownWarnings, folderFailure) = (Set(folder.warnings), folder.failures.first?.error.message)
        let kept = scheduler.jobs.map(\.resource).filter { old in folder.failures.contains { $0.path == old.path } }
        var assigned: [(resource: TemplateResource, backend: KeyBackend)] = []
        for resource in (folder.resources + kept).ordered(by: {
            $0.path.split(separator: "/").lexicographicallyPrecedes($1.path.split(separator: "/"))
        }) {
            do throws(ConfdError) { assigned.append((resource, try backend(resource.backend))) } catch {
                guard resource.backend != settings.backend else { throw StartError(error.description) }
                folderFailure = "\(resource.path): \(error)"
                logger.error("a resource cannot be used", ["error": "\(resource.path): \(error)"])
            }
        }
        adopt(assigned)
    }

    private func loadAgain() {
        guard status == nil else { return }
        do throws(StartError) { try load() } catch {
            logger.error("conf.d cannot be read, so the current resources are kept", ["error": .error(error)])
            scheduler.replace(scheduler.jobs.map { ($0.resource, $0.backend) })
        }
    }

    private func backend(_ wanted: BackendSettings) throws(ConfdError) -> KeyBackend {
        if let known = backends.first(where: { $0.settings == wanted }) { return known }
        let made = try KeyBackend(wanted, context.loop, logger, context.metrics)
        backends.append(made)
        return made
    }

    private func adopt(_ assigned: [(resource: TemplateResource, backend: KeyBackend)]) {
        let known = Set(scheduler.jobs.map(\.resource.destination))
        for (resource, _) in assigned where !known.contains(resource.destination) && !settings.isNoop {
            if let destination = try? DestinationFile(resource, settings) { StageFile.removeLeftovers(of: destination) }
        }
        scheduler.replace(assigned)
        for unused in backends where !assigned.contains(where: { $0.backend === unused }) { unused.retire() }
        backends.removeAll { backend in !assigned.contains { $0.backend === backend } }
        for backend in backends {
            let paths = Set(assigned.filter { $0.backend === backend }.flatMap(\.resource.keys))
            let changed = { [scheduler, unowned backend] (path: KeysPath) in scheduler.changed(path, in: backend) }
            backend.use(paths, changed: settings.mode == .watch ? changed : nil)
        }
        context.metrics.resources.set(Double(assigned.count))
        context.metrics.watchedKeys.set(settings.mode == .watch ? Double(assigned.reduce(0) { $0 + $1.resource.keys.count }) : 0)
    }

    private var areWritten: Bool { scheduler.jobs.allSatisfy(\.hasSucceeded) && folderFailure == nil }

    private func becameIdle() {
        guard status == nil else { return endIfDone() }
        guard settings.mode == .onetime else { return }
        // An application that has not started cannot be reloaded, and reads the new files anyway.
        guard context.application == nil || !areWritten else { return startWhenWritten() }
        let isReloaded = scheduler.reloads.allSatisfy { $0.failure == nil }
        if !isReloaded, !settings.followsOriginal {
            logger.info("the next run repeats the reload; before the application has started, give --sync-only")
        }
        status = areWritten && isReloaded ? 0 : 1
        stop()
    }

    private func startWhenWritten() {
        if let application = context.application, application.startedAt == nil {
            guard areWritten else { return }
            application.start()
        }
        if !isReady, scheduler.jobs.allSatisfy({ $0.hasSucceeded || $0.failure != nil }) {
            isReady = true
            manager?.tell(.ready)
        }
    }

    // MARK: Signals and the end

    private func received(_ signal: Int32) {
        switch signal {
        case SIGCHLD: context.children.reap()
        case SIGHUP where settings.mode != .onetime:
            logger.info("received SIGHUP; reading conf.d again")
            manager?.tell(.reloading)
            isReady = false
            loadAgain()
        case SIGHUP where context.application?.isRunning == true: context.application?.send(signal)
        case SIGHUP where csystem_ignores_hangups() != 0: break
        case SIGTERM, SIGINT, SIGHUP: shutDown(signal)
        case SIGQUIT where context.application?.isRunning != true: shutDown(signal)
        default: context.application?.send(signal)
        }
    }

    private func shutDown(_ signal: Int32) {
        logger.info("received signal; shutting down", ["signal": .int(Int64(signal))])
        status = status ?? (settings.mode == .onetime ? 128 + signal : 0)
        stop()
        context.application?.stop(signal == SIGTERM ? settings.stopSignal : signal)
    }

    /// Commands get a second to end, and another after SIGTERM. An interrupted reload keeps its marker, so the next process repeats it.
    /// confd leaves its commands running: one of them may be what restarts it.
    private func stop() {
        manager?.tell(.stopping)
        scheduler.stop()
        escalate(settings.followsOriginal ? [] : [SIGTERM, SIGKILL])
        endIfDone()
    }

    private func escalate(_ signals: ArraySlice<Int32>) {
        stopLimit.set(Clock.now + .seconds(signals.isEmpty && !settings.followsOriginal ? 5 : 1)) { [self] in
            guard let signal = signals.first else {
                isOutOfPatience = true
                return endIfDone()
            }
            context.children.signalCommands(signal)
            escalate(signals.dropFirst())
        }
    }

    private func endIfDone() { if context.application?.isRunning != true, isOutOfPatience || !scheduler.isWorking { context.loop.stop() } }

    // MARK: Monitoring

    private func showLife() {
        guard let manager, let pause = settings.watchdogInterval > .zero ? settings.watchdogInterval : manager.signOfLifeInterval else { return }
        manager.tell(.alive)
        watchdog.set(Clock.now + pause) { [self] in showLife() }
    }

    /// Why not all files and applications are known to be up to date.
    private var complaint: String? {
        if let failure = backends.compactMap(\.failure).first { return "backend unhealthy: \(failure)" }
        if let job = scheduler.jobs.first(where: { $0.failure != nil || !$0.hasSucceeded }) {
            return "\(job.resource.destination): \(job.failure?.description ?? "not rendered yet")"
        }
        return folderFailure ?? scheduler.reloads.compactMap(\.failure).first?.description
    }

    /// The first failure that only an operator can fix.
    private var fault: String? {
        let failures: [ConfdError] = backends.compactMap(\.failure) + scheduler.jobs.compactMap(\.failure)
        return folderFailure ?? failures.first(where: \.isFault)?.description
    }

    private func servePages() throws(StartError) {
        guard let url = settings.metricsURL, settings.mode != .onetime || context.application != nil else { return }
        let listeners = try Listeners.open(url, Socket.ListenOptions(), nil, flag: "metrics-addr")
        let alive: HTTPRoute.Answer = { _, reply in reply.sendText(200, "ok") }
        let routes = [
            HTTPRoute.metrics(context.metrics.registry), HTTPRoute("/health", alive), HTTPRoute("/livez", alive),
            HTTPRoute.faults { [self] in fault },
            HTTPRoute("/ready") { [self] _, reply in reply.sendText(complaint == nil ? 200 : 503, complaint ?? "ok") },
            HTTPRoute("/ready/detailed") { [self] _, reply in
                var text = ByteBuffer()
                text.append("{\"healthy\":\(complaint == nil),\"message\":")
                text.append(jsonString: complaint ?? "ok")
                text.append("}\n")
                reply.send(complaint == nil ? 200 : 503, "application/json", Bytes(text.freeze()))
            },
        ]
        try service.serve(PageService(routes), on: listeners, registry: context.metrics.registry)
        logger.info("serving metrics", ["url": .string(url.text)])
    }
}
