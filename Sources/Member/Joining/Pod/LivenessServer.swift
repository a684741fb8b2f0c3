import CEtcdSystem
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import MemberFlags
import Service
import Synchronization

/// Answers the liveness probe of a pod that has stopped its member and is waiting, for example during a recovery. It has its own thread.
///
/// Before the first start, the startup probe protects a waiting pod. That probe does not run again when the program restarts in the same container.
package final class LivenessServer: Sendable {
    /// The listeners of `--listen-metrics-urls`, which the member takes over.
    package let listeners: [Listener]
    private let isWanted: Atomic<Bool> = Atomic(true)
    private let thread: Mutex<Thread?> = Mutex(nil)

    /// An environment variable that the restarted program inherits.
    private static let restartVariable: String = "POD_MEMBER_HAS_RUN"

    private init(_ listeners: [Listener]) { self.listeners = listeners }

    /// Returns nil at the first start in a container, and if the probes use TLS.
    static func startAfterRestart(_ flags: EtcdConfiguration, logger: Logger) throws(StartError) -> LivenessServer? {
        let isRestart: Bool = unsafe getenv(restartVariable) != nil
        unsafe setenv(restartVariable, "true", 0)
        guard isRestart, flags.listenMetricsURLs.allSatisfy({ $0.scheme == .http }) else { return nil }
        let server = LivenessServer(try Listeners.open(flags.listenMetricsURLs, Socket.ListenOptions(), nil, flag: "listen-metrics-urls"))
        do {
            let started: Thread = try Thread.start(name: "liveness") {
                do { try server.serve() } catch { logger.warn("cannot answer the liveness probe", ["error": .error(error)]) }
            }
            server.thread.withLock { $0 = started }
        } catch { throw StartError("\(error)") }
        return server
    }

    /// Returns when this server accepts no more connections.
    package func stop() {
        isWanted.store(false, ordering: .relaxed)
        thread.withLock { $0.take() }?.join()
    }

    private func serve() throws {
        let loop = try EventLoop()
        let pages = PageService([
            HTTPRoute("/livez") { _, reply in reply.sendText(200, "ok\n") },
            HTTPRoute("/*") { _, reply in reply.sendText(503, "the member has not started; see the events of its pod\n") },
        ])
        let server = HTTPServer(loop: loop, limits: .forScrapers(connections: 64), group: ServerGroup(), http: pages)
        pages.server = server
        defer { server.shutDown() }
        for listener in listeners { try server.serve(listener) }
        while isWanted.load(ordering: .relaxed) { loop.pause(.milliseconds(100)) }
    }
}
