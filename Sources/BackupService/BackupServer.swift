import Base
import CSystem
import CommandLine
import HTTP
import Member
import Platform

/// The service's two threads: one makes backups, the main one answers requests and signals.
struct BackupServer {
    private let settings: BackupSettings
    private let state: BackupState
    private let logger: Logger

    init(_ settings: BackupSettings, logger: Logger) {
        self.settings = settings
        self.logger = logger
        state = BackupState(interval: settings.interval)
    }

    /// Returns the exit status, if it returns: a signal ends the process wherever the other thread is.
    func run() -> Int32 {
        if settings.isOnce { MemoryLimit.fitAllocator() } else { MemoryLimit.adopt(logger) }
        do {
            let loop = try EventLoop()
            let signals = try Signals(loop) { [settings, logger] number in
                logger.info("received signal; shutting down", ["signal": .int(Int64(number))])
                WorkDirectory.clearOwn(in: settings.workDirectory)
                leave(settings.isOnce ? 128 + number : 0)
            }
            defer { signals.cancel() }
            let pages = BackupPages(state)
            let (group, limits) = (ServerGroup(), HTTPLimits.forScrapers(connections: try Listeners.descriptors().left))
            group.register(in: state.registry, listener: "metrics", limits)
            let server = HTTPServer(loop: loop, limits: limits, group: group, http: pages, delegate: LoggingDelegate(loop, logger))
            pages.server = server
            if !settings.isOnce {
                for url in settings.listenURLs {
                    for listener in try Listeners.open(url, Socket.ListenOptions(), nil, flag: "listen-urls") { try server.serve(listener) }
                    logger.info("serving metrics", ["url": .string(url.text)])
                }
            }
            let schedule = BackupSchedule(settings: settings, state: state, logger: logger)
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
            let service = ServiceManager(environment: ProcessEnvironment.all, processID: getpid())
            service.tell(.ready)
            loop.run()
            return 0
        } catch {
            logger.error("the backup service cannot start", ["error": .string("\(error)")])
            return 1
        }
    }
}

/// Ends the process while other threads work. `exit` would take OpenSSL's memory from under them.
private func leave(_ status: Int32) -> Never { _exit(status) }

/// `/metrics` and `/health`. Loop's thread.
private final class BackupPages: HTTPService {
    private let state: BackupState
    unowned var server: HTTPServer!

    init(_ state: BackupState) { self.state = state }

    func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        switch request.path {
        // For `etcd healthcheck`. An old backup is no reason to start the service again.
        case "/livez": answer(stream, 200, "text/plain; charset=utf-8", "ok\n")
        case "/metrics": answer(stream, 200, MetricsRegistry.contentType, state.registry.exposition())
        case "/health":
            let complaint = state.complaint
            var text = ByteBuffer()
            text.append("{\"health\":\"\(complaint == nil)\",\"reason\":")
            text.append(jsonString: complaint ?? "")
            text.append("}\n")
            answer(stream, complaint == nil ? 200 : 503, "application/json", Bytes(text.freeze()).string)
        default: answer(stream, 404, "text/plain; charset=utf-8", "this service has /metrics and /health\n")
        }
    }

    func requestClosed(_ stream: StreamHandle) {}
    func responseWritable(_ stream: StreamHandle) {}

    private func answer(_ stream: StreamHandle, _ status: Int, _ type: String, _ text: String) {
        server.respond(stream, status: status, headers: [("Content-Type", type)], body: Bytes(text))
    }
}
