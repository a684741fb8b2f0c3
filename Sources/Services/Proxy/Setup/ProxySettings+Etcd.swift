import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import Gateway
import MemberFlags

extension ProxySettings {
    /// For `etcd --proxy`, and for a member that has come too late for its cluster.
    package init(_ flags: EtcdConfiguration, _ peers: MemberSource.Peers) {
        let role = flags.proxy ?? flags.settings.map { EtcdConfiguration.ProxyRole($0) } ?? EtcdConfiguration.ProxyRole()
        var client = ClientConfiguration(endpoints: [])
        // As in etcd, the client TLS flags apply in both directions, and the peer flags fill in if there is no client certificate.
        let own: TransportSecurity = flags.clientSecurity
        let hasCertificate: Bool = own.identity != nil || own.clientIdentity != nil
        let security: TransportSecurity = hasCertificate ? own : flags.peerSecurity
        let identity = security.clientIdentity ?? security.identity
        client.security.authoritiesFile = own.authoritiesFile ?? security.authoritiesFile
        client.security.certificateFile = identity?.certificateFile
        client.security.keyFile = identity?.keyFile
        client.security.trustsAnyServer = !own.isVerifiable || own == TransportSecurity() && !security.isVerifiable
        var members = MemberSource(client: client)
        members.isUpstreamCommand = true
        members.peers = peers
        members.refreshInterval = max(role.refreshInterval, .seconds(1))
        self.init(mode: .http, listenURLs: flags.listenClientURLs, members: members)
        servesProfiles = flags.enablePprof
        metricsURLs = flags.listenMetricsURLs
        self.security = flags.clientSecurity
        selfSignedYears = flags.selfSignedYears
        // Clients may have pinned a certificate that an earlier release generated in `fixtures`.
        let fixtures: String = flags.dataDirectory + "/fixtures/proxy"
        certificateDirectory = (try? Files.kind(fixtures)) != nil ? fixtures : flags.proxyDirectory + "/clientCerts"
        advertisedHosts = flags.advertiseClientURLs.map(\.host)
        relay.isReadOnly = role.isReadOnly
        relay.sharesWork = false
        gateway = GatewaySettings(
            isEnabled: flags.enableGRPCGateway,
            sites: SiteRules(cors: flags.corsOrigins, hostWhitelist: flags.hostWhitelist, ownNames: flags.clientHostNames))
        if flags.enableUI { enableConsole(isReadOnly: flags.isUIReadOnly) }
        limits.messageBytesMax = flags.maxRequestBytes + 524_288
        leavesSizeToMembers = true
        let unlimited: Interval = .seconds(365 * 86_400)
        times.dial = role.dialTimeout > .zero ? role.dialTimeout : unlimited
        times.read = role.readTimeout > .zero ? role.readTimeout : nil
        times.write = role.writeTimeout > .zero ? role.writeTimeout : unlimited
    }
}
