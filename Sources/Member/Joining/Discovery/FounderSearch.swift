import CEtcdSystem
import EtcdBase
import EtcdClientCore
import EtcdSystem
import MemberFlags

/// Finds the founding members of a cluster for a member without data, when `--initial-cluster` does not list them.
///
/// Waits as long as it takes: members are seldom started in the same moment. Nothing is written to the data directory before the founders
/// are known, so that a start which was interrupted can be repeated. Start-up thread.
package struct FounderSearch {
    let flags: EtcdConfiguration
    /// This member's id in a cluster with this token, in hexadecimal.
    let id: (_ token: String) -> String
    /// Why the members that DNS records list cannot found a cluster yet; nil if they can. It is given the flags that `run` would return.
    let objection: (EtcdConfiguration) -> String?
    let logger: Logger

    package init(
        flags: EtcdConfiguration, id: @escaping (_ token: String) -> String, objection: @escaping (EtcdConfiguration) -> String?, logger: Logger
    ) {
        self.flags = flags
        self.id = id
        self.objection = objection
        self.logger = logger
    }

    /// The flags as if `--initial-cluster` had listed the members.
    package func run() throws(DiscoveryError) -> EtcdConfiguration {
        var found = flags
        found.discovery = nil
        switch flags.discovery {
        case nil, .cluster: break
        case .dns(let domain, let suffix):
            let search = DNSSearch(flags: flags, domain: domain, suffix: suffix, objection: { objection(founding($0)) }, logger: logger)
            found = founding(try search.run())
        case .url(let text, let proxy):
            let registry = try KeysRegistry(text, proxy: proxy, logger: logger)
            (found.initialCluster, found.initialClusterToken) = (try search(registry, token: text), text)
        case .registry(let settings):
            let registry = try StoreRegistry(settings, logger: logger)
            (found.initialCluster, found.initialClusterToken) = (try search(registry, token: settings.token), settings.token)
        }
        logger.info(
            "found the members of the new cluster",
            ["initial-cluster": .string(found.initialClusterText), "initial-cluster-token": .string(found.initialClusterToken)])
        return found
    }

    /// The flags with the members of DNS records, which know each other by the names there, whatever this member calls itself.
    private func founding(_ members: [EtcdConfiguration.Member]) -> EtcdConfiguration {
        var found = flags
        found.discovery = nil
        found.initialCluster = members
        found.advertisePeerURLs = members.first { $0.name == flags.name }?.peerURLs ?? flags.advertisePeerURLs
        return found
    }

    private func search(_ registry: some FounderRegistry, token: String) throws(DiscoveryError) -> [EtcdConfiguration.Member] {
        defer { registry.close() }
        return try TokenSearch(flags: flags, id: id(token), registry: registry, logger: logger).run()
    }

    /// The members' addresses for each other, as the flags name them or the place to find them. Nothing is registered there.
    package static func peerURLs(_ flags: EtcdConfiguration, logger: Logger) throws(DiscoveryError) -> [TransportURL] {
        func watch(_ registry: some FounderRegistry) throws(DiscoveryError) -> [TransportURL] {
            defer { registry.close() }
            return try TokenSearch(flags: flags, id: "", registry: registry, logger: logger).watch().flatMap(\.peerURLs)
        }
        switch flags.discovery {
        case nil: return flags.initialCluster.flatMap(\.peerURLs)
        case .cluster(let running): return running.peerURLs
        case .url(let text, let proxy): return try watch(KeysRegistry(text, proxy: proxy, logger: logger))
        case .registry(let settings): return try watch(StoreRegistry(settings, logger: logger))
        case .dns(let domain, let suffix):
            let loop: EventLoop
            do throws(SystemError) { loop = try EventLoop() } catch { throw DiscoveryError("\(error)") }
            let records = ClusterRecords.find(.server, domain: domain, suffix: suffix, on: loop)
            guard !records.urls.isEmpty else { throw DiscoveryError("--discovery-srv finds no member (\(records.seen))") }
            return records.urls.compactMap { try? TransportURL($0) }
        }
    }

    /// Ends the process when it is asked to stop while its start waits on `loop`. There is nothing to save yet.
    package static func endOnSignal(_ loop: EventLoop, _ logger: Logger) throws(DiscoveryError) -> Signals {
        let terminal = ControllingTerminal()
        do throws(SystemError) {
            return try Signals(loop) { number in
                guard number != SIGHUP || terminal.isGone else { return }
                logger.info("received signal; this member has not found its cluster yet and has no data to save", ["signal": .int(Int64(number))])
                exit(0)
            }
        } catch { throw DiscoveryError("\(error)") }
    }
}
