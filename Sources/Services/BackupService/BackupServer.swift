import CEtcdSystem
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Service

/// The service's threads: one makes backups, one checks the login, one reports to the members, and the main one answers requests and
/// signals. With `--continuous`, two more record and store changes.
struct BackupServer {
    private let settings: BackupSettings
    private let state: BackupState
    private let changes: ChangeQueue?
    private let logger: Logger

    init(_ settings: BackupSettings, logger: Logger) {
        self.settings = settings
        self.logger = logger
        state = BackupState(interval: settings.interval, place: settings.storage.label)
        changes = settings.isContinuous ? ChangeQueue(state.registry) : nil
    }

    /// Returns the exit status, if it returns: a signal ends the process wherever the other thread is.
    func run() throws(StartError) -> Int32 {
        if settings.isOnce { MemoryLimit.fitAllocator() } else { MemoryLimit.adopt(logger) }
        let service = try ServiceLoop(logger: logger)
        var listeners: [Listener] = []
        for url in settings.listenURLs where !settings.isOnce {
            listeners += try Listeners.open(url, Socket.ListenOptions(), nil, flag: "listen-urls")
            logger.info("serving metrics", ["url": .string(url.text)])
        }
        // An old backup is no reason to start the service again: it fails `/health`, and not `/livez`.
        let routes = HTTPRoute.standard(state.registry) { [state, changes] in state.complaint ?? changes?.complaint(snapshotFailure: state.failure) }
        let faults: HTTPRoute = HTTPRoute.faults { [state, changes] in state.requestFault() ?? changes?.fault ?? state.complaint }
        let pages: PageService = PageService(routes + [faults], notFoundText: "this service has /metrics and /health\n")
        try service.serve(pages, on: listeners, registry: state.registry)
        do throws(SystemError) { try startBackups() } catch { throw StartError("\(error)") }
        try service.run { [settings, changes, logger] signal in
            changes?.stop(logger: logger)
            WorkDirectory.clearOwn(of: settings.storage)
            leave(settings.isOnce ? 128 + signal : 0)
        }
        return 0
    }

    private func startBackups() throws(SystemError) {
        let schedule = BackupSchedule(settings: settings, state: state, logger: logger, changes: changes)
        if let changes {
            try Thread.start(name: "recorder") { [settings, logger] in ChangeRecorder(settings, changes, logger: logger).run() }.detach()
            try Thread.start(name: "changes") { [settings, logger] in ChangeWriter(settings, changes, logger: logger).run() }.detach()
        }
        if !settings.isOnce {
            let check: BackupLoginCheck = BackupLoginCheck(settings: settings, state: state, logger: logger)
            try Thread.start(name: "login-check") { check.run() }.detach()
            let reporter = BackupReporter(settings: settings, state: state, logger: logger)
            try Thread.start(name: "reporter") { reporter.run() }.detach()
        }
        try Thread.start(name: "backup") { [settings, logger] in
            guard settings.isOnce else { schedule.run() }
            do throws(BackupFailure) {
                try schedule.makeOne()
                leave(0)
            } catch {
                logger.error("no backup was made", ["reason": .string(error.reason.rawValue), "error": .string(error.description)])
                leave(1)
            }
        }.detach()
    }
}

/// Ends the process while other threads work. `exit` would take OpenSSL's memory from under them.
private func leave(_ status: Int32) -> Never {
    Logger.standard.flush()
    _exit(status)
}
