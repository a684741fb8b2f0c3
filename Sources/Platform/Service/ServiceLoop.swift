import CEtcdSystem
import CommandLine
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// The main loop of a service: it tells systemd how the service is, and ends by a signal. Signals must have been blocked (`Signals.block`).
package final class ServiceLoop {
    package let loop: EventLoop
    private let logger: Logger
    private let manager = ServiceManager(environment: ProcessEnvironment.all, processID: getpid())
    private var pageServers: [HTTPServer] = []

    package init(logger: Logger) throws(StartError) {
        self.logger = logger
        do throws(SystemError) { loop = try EventLoop() } catch { throw StartError("\(error)") }
    }

    /// Serves pages for operators and scrapers, within the bounds for those. `registry` gets the server's own metrics.
    package func serve(_ pages: PageService, on listeners: [Listener], registry: MetricsRegistry) throws(StartError) {
        let (group, limits) = (ServerGroup(), HTTPLimits.forScrapers(connections: try Listeners.descriptors().left))
        group.register(in: registry, listener: "metrics", limits)
        let server = HTTPServer(
            loop: loop, limits: limits, group: group, http: pages, gate: SiteGate.ofEnvironment(), delegate: LoggingDelegate(loop, logger))
        pages.server = server
        pageServers.append(server)
        do throws(SystemError) { for listener in listeners { try server.serve(listener) } } catch { throw StartError("\(error)") }
    }

    /// For a service that is not ready when its loop begins to run.
    package func tellReady() { manager.tell(.ready) }

    /// Runs until the loop is stopped. `shutDown` gets the number of a signal, and sees to that; without it a signal stops the loop at once.
    package func run(isReady: Bool = true, shutDown: ((Int32) -> Void)? = nil) throws(StartError) {
        let signals: Signals
        do throws(SystemError) {
            signals = try Signals(loop) { [logger, loop] number in
                logger.info("received signal; shutting down", ["signal": .int(Int64(number))])
                if let shutDown { shutDown(number) } else { loop.stop() }
            }
        } catch { throw StartError("\(error)") }
        if isReady { tellReady() }
        loop.run()
        manager.tell(.stopping)
        signals.cancel()
        for server in pageServers { server.shutDown() }
    }
}
