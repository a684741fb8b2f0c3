import EtcdNetwork
import EtcdSystem

/// The DNS records by which a domain lists the members of a cluster: one set for members with TLS and one for those without.
///
/// Decides the names of the records. What they mean is for the callers: members that found a cluster, and tools that look for one.
package struct ClusterRecords: Sendable {
    /// What the records are for.
    package enum Service: String, Sendable {
        /// Members for other members.
        case server = "etcd-server"
        /// Members for clients.
        case client = "etcd-client"
    }

    /// One set of records, or why there is none.
    package struct Lookup: Sendable {
        package var isTLS: Bool
        package var name: String
        package var outcome: Result<[ServiceRecord], ResolveError>

        package var records: [ServiceRecord] { (try? outcome.get()) ?? [] }

        /// As `https://host:port`.
        package var urls: [String] { records.map { "\(isTLS ? "https" : "http")://\($0)" } }
    }

    /// Those with TLS come first.
    package var lookups: [Lookup]
    /// The DNS servers that were asked.
    package var servers: [String]

    package var urls: [String] { lookups.flatMap(\.urls) }

    /// All that was seen, for a message.
    package var seen: String {
        let sets = lookups.map { lookup in
            switch lookup.outcome {
            case .success(let records): "\(lookup.name): \(records.isEmpty ? "none" : records.map(\.description).joined(separator: ", "))"
            case .failure(let error): "\(lookup.name): \(error.reason)"
            }
        }
        return sets.joined(separator: "; ") + (servers.isEmpty ? "; no DNS server is configured" : "; asked \(servers.joined(separator: ", "))")
    }

    /// `_etcd-server-ssl-NAME._tcp.DOMAIN`, without `-ssl` for members without TLS, and without `-NAME` if `suffix` is empty.
    static func name(_ service: Service, isTLS: Bool, suffix: String, domain: String) -> String {
        "_\(service.rawValue)\(isTLS ? "-ssl" : "")\(suffix.isEmpty ? "" : "-\(suffix)")._tcp.\(domain)"
    }

    /// Asks for both sets at once, on a loop that does nothing else.
    package static func find(_ service: Service, domain: String, suffix: String, on loop: EventLoop) -> ClusterRecords {
        var records = unanswered(service, domain: domain, suffix: suffix)
        let resolver = Resolver(loop)
        ask(service, domain: domain, suffix: suffix, resolver) { records = $0 }
        resolver.wait()
        return records
    }

    /// The same for a loop that has other things to do. `done` is called once, when both lookups have ended.
    package static func ask(
        _ service: Service, domain: String, suffix: String, _ resolver: Resolver, _ done: @escaping (ClusterRecords) -> Void
    ) {
        var records = unanswered(service, domain: domain, suffix: suffix)
        records.servers = resolver.servers
        var missing = records.lookups.count
        for index in records.lookups.indices {
            resolver.services(records.lookups[index].name) { outcome in
                records.lookups[index].outcome = outcome
                missing -= 1
                if missing == 0 { done(records) }
            }
        }
    }

    private static func unanswered(_ service: Service, domain: String, suffix: String) -> ClusterRecords {
        let lookups = [true, false].map { isTLS in
            let name = name(service, isTLS: isTLS, suffix: suffix, domain: domain)
            return Lookup(isTLS: isTLS, name: name, outcome: .failure(ResolveError(name: name, reason: "timed out")))
        }
        return ClusterRecords(lookups: lookups, servers: [])
    }
}
