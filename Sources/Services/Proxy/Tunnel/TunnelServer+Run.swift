import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import Service

extension TunnelServer {
    /// Serves on the calling thread until a signal comes. Returns the exit status.
    static func run(_ settings: TunnelSettings, logger: Logger) throws(StartError) -> Int32 {
        do {
            let listeners = try Listeners.open(settings.listenURL, Socket.ListenOptions(), nil, flag: "listen-addr")
            let own = OwnAddresses(listeners)
            let service = try ServiceLoop(logger: logger)
            let loop = service.loop
            // Each client costs two descriptors.
            var descriptors = try Listeners.descriptors()
            MemoryLimit.adopt(logger)
            let tunnelsMax = descriptors.take(part: 2)
            let members: TunnelMembers = try TunnelMembers(settings.members, loop, own, logger: logger)
            let server = TunnelServer(
                loop, listeners, settings.targets, members, own, retryDelay: settings.retryDelay, pipe: try SplicePipe(), tunnelsMax: tunnelsMax,
                logger: logger)
            let fallback: [ServiceRecord] = settings.members.isUpstreamCommand ? settings.targets : []
            let discovery = try settings.members.records.map { records in
                try TunnelDiscovery(records, fallback: fallback, authoritiesFile: settings.authoritiesFile, loop, logger: logger) { server.use($0) }
            }
            if let discovery { try server.waitForMembers(discovery) }
            let given: [String] = server.targets.records.map(\.description)
            try own.check(given.map { Endpoint($0) })
            if discovery == nil { members.use(settings.targets) }
            // The first clients should not reach a learner either.
            let limit: Instant = Clock.now + .milliseconds(500)
            while !members.isSettled, Clock.now < limit { loop.turn(until: limit) }
            try server.start()
            logger.info("ready to proxy client requests", ["endpoints": .strings(given)])
            let httpDialer: Dialer = try settings.members.dialer(for: nil, besides: own)
            let notice: ReadyNotice? = ReadyNotice(settings.readyNotice, on: loop, dialer: httpDialer) { members.fitMemberURLs }
            defer { withExtendedLifetime(notice) {} }
            try service.run { _ in server.beginDrain() }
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
