import EtcdBase
import EtcdClientCore
import EtcdSystem
import MemberFlags
import Membership
import Service

/// Finds the founding members of a cluster for a member without data, when `--initial-cluster` does not list them.
///
/// Waits as long as it takes: members are seldom started in the same moment. Nothing is written to the data directory before the founders
/// are known, so that a start which was interrupted can be repeated. Start-up thread.
package struct FounderSearch {
    let flags: EtcdConfiguration
    let logger: Logger
    /// Gets what the search waits for, in words that do not contain the token.
    let report: (String) -> Void

    /// Returns what `--initial-cluster` and `--initial-cluster-token` would have to be.
    func run() throws -> (members: [EtcdConfiguration.Member], token: String) {
        var found = (members: flags.initialCluster, token: flags.initialClusterToken)
        do throws(DiscoveryError) {
            switch flags.discovery {
            case nil, .cluster: break
            case .dns(let domain, let suffix):
                found.members = try DNSSearch(flags: flags, domain: domain, suffix: suffix, logger: logger, report: report).run()
            case .url(let text, let proxy): found = try search(KeysRegistry(text, proxy: proxy), token: text)
            case .registry(let settings): found = try search(StoreRegistry(settings), token: settings.token)
            }
        } catch {
            var failure = StartError(error.description)
            failure.peerURLs = error.founders.flatMap(\.peerURLs)
            throw failure
        }
        logger.info(
            "found the members of the new cluster",
            ["initial-cluster": .string(EtcdConfiguration.text(of: found.members)), "initial-cluster-token": .string(found.token)])
        return found
    }

    private func search(_ registry: some FounderRegistry, token: String) throws(DiscoveryError) -> ([EtcdConfiguration.Member], String) {
        defer { registry.close() }
        let id = Identity.member(peerURLs: flags.advertisePeerURLs.map(\.text), token: token)
        return (try TokenSearch(flags: flags, id: id.hex, registry: registry, logger: logger, report: report).run(), token)
    }

    /// The members' addresses for each other, as the flags name them or the place to find them. Nothing is registered there.
    package static func peerURLs(_ flags: EtcdConfiguration, logger: Logger) throws -> [TransportURL] {
        func watch(_ registry: some FounderRegistry) throws -> [TransportURL] {
            defer { registry.close() }
            let standIn = try StandInServer([:], logger: logger)
            defer { standIn.stop() }
            return try standIn.interruptible(TokenSearch(flags: flags, id: "", registry: registry, logger: logger).watch).flatMap(\.peerURLs)
        }
        switch flags.discovery {
        case nil: return flags.initialCluster.flatMap(\.peerURLs)
        case .cluster(let running): return running.peerURLs
        case .url(let text, let proxy): return try watch(KeysRegistry(text, proxy: proxy))
        case .registry(let settings): return try watch(StoreRegistry(settings))
        case .dns(let domain, let suffix):
            let records = ClusterRecords.find(.server, domain: domain, suffix: suffix, on: try EventLoop())
            guard !records.urls.isEmpty else { throw DiscoveryError("--discovery-srv finds no member (\(records.seen))") }
            return records.urls.compactMap { try? TransportURL($0) }
        }
    }
}
