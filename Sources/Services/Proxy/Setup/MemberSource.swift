import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import Service

/// Where the members of the cluster are found, and how the proxy connects to them.
package struct MemberSource: Sendable {
    /// With the endpoints that are given; those of `records` take their place.
    package var client: ClientConfiguration
    /// The domain whose DNS records list the members; nil: none does.
    package var records: Records?
    /// Members are asked for each other at their peer addresses, instead of at `client`'s endpoints.
    package var peers: Peers?
    /// How often the cluster is asked for its members; zero: never.
    package var refreshInterval = Interval.zero
    /// Nobody has asked for that. So the cluster's list counts only if the endpoints are addresses that members advertise, and
    /// voters that they omit are only a reserve.
    package var followsIfAdvertised: Bool = false
    /// The proxy was started by one of etcd's three commands. They follow etcd where `etcd-proxy` behaves differently.
    package var isUpstreamCommand: Bool = false
    var warnings: [String] = []

    package struct Peers: Sendable {
        var urls: [TransportURL]
        var dialer: Dialer
        var file: ClusterFile
    }

    package struct Records: Sendable, Equatable {
        package var domain: String
        package var suffix: String
        /// Also those for members without TLS.
        package var allowsPlain: Bool
        /// The members' certificates must be valid for the domain. Otherwise they are verified for the hosts in the records, as in etcd.
        package var verifiesDomain: Bool

        package var domainAdvice: String {
            "with --discovery-srv, the members' certificates must be valid for \(domain): add that name to them, or set --insecure-discovery"
        }
    }

    init(client: ClientConfiguration) { self.client = client }

    init(_ flags: CommandFlags, isUpstreamCommand: Bool) throws(UsageError) {
        let endpoints: [Endpoint] = Self.endpoints(flags)
        client = ClientConfiguration(endpoints: endpoints)
        for endpoint in endpoints {
            guard case .malformed(let reason) = endpoint.place else { continue }
            let mistake: UsageError = ProxySettings.mistake("endpoints", endpoint.text, "\(reason); write host:port or a URL")
            client.endpoints.removeAll { $0 == endpoint }
            guard isUpstreamCommand, !client.endpoints.isEmpty else { throw mistake }
            warnings.append("ignoring an endpoint: \(mistake.message)")
        }
        func file(_ name: String) -> String? { flags.text(name).isEmpty ? nil : flags.text(name) }
        var security = ClientSecurity()
        security.authoritiesFile = file("cacert")
        security.certificateFile = file("cert")
        security.keyFile = file("key")
        security.trustsAnyServer = flags.bool("insecure-skip-tls-verify")
        // As in etcd, endpoints without a scheme use TLS as soon as one of these flags is given.
        security.isDefault = security != ClientSecurity()
        client.security = security
        if let domain = file("discovery-srv") {
            let allowsPlain: Bool = flags.bool("insecure-discovery")
            records = Records(
                domain: domain, suffix: flags.text("discovery-srv-name"), allowsPlain: allowsPlain, verifiesDomain: !allowsPlain && !isUpstreamCommand
            )
        }
        guard records != nil || !client.endpoints.isEmpty else { throw UsageError("--endpoints is empty: name at least one member") }
        self.isUpstreamCommand = isUpstreamCommand
        followsIfAdvertised = !isUpstreamCommand && !flags.isSet("endpoints-auto-sync-interval")
        refreshInterval = followsIfAdvertised ? .seconds(5) : flags.duration("endpoints-auto-sync-interval")
    }

    /// The items of `--endpoints`. Templates often leave an empty item, and Docker's variables for linked containers begin with `tcp://`.
    static func endpoints(_ flags: CommandFlags) -> [Endpoint] {
        flags.list("endpoints").map(\.withoutOuterWhitespace).filter { !$0.isEmpty }.map { Endpoint(String($0.trimmingPrefix("tcp://"))) }
    }
}

extension MemberSource {
    /// The configuration of a channel to the members, which never connects to the proxy itself. Asks DNS, and waits for it, if records list
    /// them.
    package func connectable(besides own: OwnAddresses, logger: Logger) throws(StartError) -> ClientConfiguration {
        try checkCertificate()
        var endpoints: [Endpoint] = client.endpoints
        if let records {
            let found = try records.find(fallback: isUpstreamCommand ? endpoints.map(\.text) : [], logger: logger)
            logger.info("discovered cluster from SRV", ["srv-server": .string(records.domain), "endpoints": .strings(found)])
            endpoints = found.map { Endpoint($0) }
        }
        try own.check(endpoints)
        return configuration(endpoints, try dialer(for: "h2", besides: own))
    }

    package func configuration(_ endpoints: [Endpoint], _ dialer: Dialer) -> ClientConfiguration {
        var configuration: ClientConfiguration = client
        configuration.endpoints = endpoints
        if endpoints.first?.isTLS == true { configuration.security.isDefault = true }
        configuration.dialer = dialer
        configuration.redialPauseMax = .milliseconds(500)
        configuration.queueBound = CallQueueBound()
        return configuration
    }

    /// `etcd --proxy` uses a member's certificate, which has a name.
    package var showsName: Bool { peers != nil && client.security.certificateFile != nil }

    /// Refuses a certificate with a name, as etcd does: members would take every client of the v2 API for that user.
    private func checkCertificate() throws(StartError) {
        guard !showsName, let certificate = client.security.certificateFile, let key = client.security.keyFile else { return }
        let name: String
        do throws(TLSError) { name = try TLSSettings.Identity(certificateFile: certificate, keyFile: key).commonName() } catch {
            throw StartError(error.description)
        }
        guard !name.isEmpty else { return }
        throw StartError(
            "cert has non empty Common Name (\(name)): \(certificate); members would authenticate "
                + "clients as that user. Give --cert a certificate without a Common Name"
        )
    }

    /// Opens connections for a protocol (ALPN); nil: for HTTP/1.1.
    package func dialer(for application: String?, besides own: OwnAddresses) throws(StartError) -> Dialer {
        do throws(ClientError) {
            let dialer = try client.security.makeDialer(application: application)
            // Who forges DNS records may have a valid certificate for the hosts in them, but none for the domain.
            guard let records, records.verifiesDomain else { return own.refusing(dialer) }
            return own.refusing(dialer.expecting(records.domain))
        } catch { throw StartError(error.description) }
    }
}

extension MemberSource.Records {
    /// As URLs, those with TLS first.
    package func usable(_ found: ClusterRecords) -> [String] { found.lookups.filter { $0.isTLS || allowsPlain }.flatMap(\.urls) }

    /// Asks DNS and waits for the answer. As in etcd, `fallback` replaces records that cannot be used, but not missing records.
    fileprivate func find(fallback: [String], logger: Logger) throws(StartError) -> [String] {
        let loop: EventLoop
        do throws(SystemError) { loop = try EventLoop() } catch { throw StartError("\(error)") }
        let found = ClusterRecords.find(.client, domain: domain, suffix: suffix, on: loop)
        let urls = usable(found)
        guard urls.isEmpty else { return urls }
        if !found.urls.isEmpty, !fallback.isEmpty {
            logger.warn("DNS lists no member with TLS; using --endpoints", ["srv-server": .string(domain), "seen": .string(found.seen)])
            return fallback
        }
        let advice = found.urls.isEmpty ? "check the domain and --discovery-srv-name" : "--insecure-discovery would allow members without TLS"
        throw StartError("dns lookup errors: --discovery-srv finds no member (\(found.seen)); \(advice)")
    }
}
