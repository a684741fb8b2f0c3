import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import MemberFlags

/// Looks up a domain's records until they list this member (`--discovery-srv`). Records and the addresses of their hosts often appear
/// only after the members have been started, and one by one.
struct DNSSearch {
    let flags: EtcdConfiguration
    let domain: String
    let suffix: String
    let logger: Logger
    let report: (String) -> Void

    /// Between two lookups. Both have to find the same records: a member that has founded a cluster with fewer of them answers by then.
    private static let settlingTime = Interval.seconds(2)

    func run() throws(DiscoveryError) -> [EtcdConfiguration.Member] {
        let loop: EventLoop
        do throws(SystemError) { loop = try EventLoop() } catch { throw DiscoveryError("\(error)") }
        var pause = Self.settlingTime
        var earlier: Set<String> = []
        while true {
            let records = ClusterRecords.find(.server, domain: domain, suffix: suffix, on: loop)
            let areSettled = earlier == Set(records.urls)
            earlier = Set(records.urls)
            let places = resolve(records.urls.compactMap { try? TransportURL($0) }, loop)
            let own = resolve(flags.advertisePeerURLs, loop)
            do throws(FoundersInDNS.Problem) {
                try refuseHalf(records)
                let members = try judge(own, records).members(places)
                guard areSettled else {
                    loop.pause(Self.settlingTime)
                    continue
                }
                logger.info("got bootstrap from DNS for etcd-server", ["records": .string(records.seen)])
                return members
            } catch {
                report(error.text)
                let strangers = places.filter { place in !own.contains { $0.isSame(place) } }
                logger.warn(
                    "the members are not found through DNS yet; trying again",
                    [
                        "reason": .string(error.text), "records": .string(records.seen),
                        "initial-advertise-peer-urls": .strings(own.map(\.text)), "records-of-other-addresses": .strings(strangers.map(\.text)),
                        "retry-in": .string(pause.text),
                    ])
            }
            loop.pause(pause.jittered)
            pause = pause.backedOff(upTo: .seconds(10))
        }
    }

    private func judge(_ own: [FoundersInDNS.Place], _ records: ClusterRecords) -> FoundersInDNS {
        let hasAuthority = flags.peerSecurity.authoritiesFile != nil || !flags.peerSecurity.isVerifiable
        return FoundersInDNS(
            name: flags.name, advertised: own, domainOfCertificates: hasAuthority ? nil : domain,
            plainRecords: records.lookups.first { !$0.isTLS }?.name ?? "")
    }

    /// With half of the records this member could found a cluster without the others. A server that refuses to answer has none.
    private func refuseHalf(_ records: ClusterRecords) throws(FoundersInDNS.Problem) {
        for lookup in records.lookups {
            guard case .failure(let error) = lookup.outcome, !error.isRefusal || records.urls.isEmpty else { continue }
            throw FoundersInDNS.Problem(text: "error querying DNS SRV records for \(lookup.name): \(error.reason)")
        }
    }

    private func resolve(_ urls: [TransportURL], _ loop: EventLoop) -> [FoundersInDNS.Place] {
        var places = urls.map { FoundersInDNS.Place(url: $0, addresses: []) }
        let resolver = Resolver(loop)
        for index in places.indices {
            resolver.resolve(places[index].url.host, port: places[index].url.port) { outcome in
                if case .success(let found) = outcome { places[index].addresses = found }
            }
        }
        resolver.wait()
        return places
    }
}
