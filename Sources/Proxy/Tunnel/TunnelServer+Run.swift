import Base
import CSystem
import Client
import CommandLine
import Member
import Platform

extension TunnelServer {
    /// Serves on the calling thread until a signal comes. Returns the exit status.
    static func run(_ settings: TunnelSettings, logger: Logger) throws(StartError) -> Int32 {
        do {
            let listeners = try Listeners.open(settings.listenURL, Socket.ListenOptions(), nil, flag: "listen-addr")
            let own = OwnAddresses(listeners)
            let loop = try EventLoop()
            // Each client costs two descriptors.
            var descriptors = try Listeners.descriptors()
            MemoryLimit.adopt(logger)
            // The kernel's buffers of both sockets may be full.
            let tunnelsMax = MemoryLimit.ofProcess.bound(descriptors.take(part: 2), part: 512 << 10, atLeast: 64)
            let server = TunnelServer(
                loop, listeners, settings.targets, own, retryDelay: settings.retryDelay, tunnelsMax: tunnelsMax, logger: logger)
            let discovery = try settings.records.map { records in
                try TunnelDiscovery(records, authoritiesFile: settings.authoritiesFile, loop, logger: logger) { server.use($0) }
            }
            if let discovery { try server.waitForMembers(discovery) }
            try own.check(server.targets.records.map { Endpoint("\($0)") })
            let signals = try Signals(loop) { number in
                logger.info("received signal; shutting down", ["signal": .int(Int64(number))])
                server.beginDrain()
            }
            try server.start()
            logger.info("ready to proxy client requests", ["endpoints": .strings(server.targets.records.map(\.description))])
            let service = ServiceManager(environment: ProcessEnvironment.all, processID: getpid())
            service.tell(.ready)
            loop.run()
            service.tell(.stopping)
            signals.cancel()
            return 0
        } catch { throw StartError("\(error)") }
    }

    /// The members that are given count only until DNS has listed others.
    private func waitForMembers(_ discovery: TunnelDiscovery) throws(StartError) {
        targets = TunnelTargets([], seed: Entropy.number())
        discovery.start()
        let limit = Clock.now + .seconds(15)
        while targets.records.isEmpty, Clock.now < limit { loop.turn(until: limit) }
        guard !targets.records.isEmpty else { throw StartError("--discovery-srv finds no member that can be used") }
    }
}
