import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import MemberFlags
import Service

/// The TLS credentials of a member's listeners and outgoing connections, loaded once to find mistakes before anything else starts.
package struct MemberSecurity {
    /// For clients and scrapers; nil: none of their listeners uses TLS.
    package let clients: TLSCredentials?
    /// For members that connect; nil: no listener for them uses TLS.
    package let peers: TLSCredentials?
    /// Opens connections to other members.
    package let dialer: Dialer
    private let dialing: TLSCredentials
    /// Certificates that the member has made for itself; nil: it was given one, or needs none.
    private let madeForClients: TLSSettings.Identity?
    private let madeForPeers: TLSSettings.Identity?

    package init(_ flags: EtcdConfiguration, logger: Logger) throws(StartError) {
        let clientURLs = flags.listenClientURLs + flags.listenClientHTTPURLs + flags.listenMetricsURLs
        // A mistake in the members' CA file must not end the quorum. The file of `etcd-admin init` is written by the member itself.
        let peerRule: OpenConnections.Rule = flags.peerSecurity.hasOwnAuthority ? .revocationOrRemovedAuthority : .revocation
        do throws(TLSError) {
            let clientIdentity = try Self.identity(flags.clientSecurity, clientURLs, "client", flags, logger)
            clients = try clientIdentity.map { identity throws(TLSError) in
                try Self.load(.server, flags.clientSecurity.listening(as: identity), "clients", .revocationOrRemovedAuthority, logger)
            }
            let peerIdentity = try Self.identity(flags.peerSecurity, flags.listenPeerURLs, "peer", flags, logger)
            peers = try peerIdentity.map { identity throws(TLSError) in
                try Self.load(.server, flags.peerSecurity.listening(as: identity), "members that connect", peerRule, logger)
            }
            madeForClients = flags.clientSecurity.identity == nil ? clientIdentity : nil
            madeForPeers = flags.peerSecurity.identity == nil ? peerIdentity : nil
            let connecting = flags.peerSecurity.connecting(as: peerIdentity)
            dialing = TLSCredentials(.client, connecting, purpose: "connections to members", closing: peerRule, logger: logger)
            if !connecting.files.isEmpty { try dialing.current() }
        } catch { throw StartError(error.description) }
        dialer = .secure(dialing, application: nil).from(
            flags.featureGates[.setMemberLocalAddress] ? flags.ownPeerAddress : flags.credentials?.settings.source)
    }

    /// Puts the TLS flags of a changed configuration in force for new connections, and looks at the files now.
    ///
    /// Returns the flags that stay as they were. Settings without a certificate are not for listeners with TLS: what they leave out, such as
    /// the check of clients' certificates, must not end on open addresses.
    package func use(_ flags: EtcdConfiguration) -> Set<String> {
        var kept: Set<String> = []
        if let clients, let identity = Self.identity(flags.clientSecurity, made: madeForClients) {
            clients.use(flags.clientSecurity.listening(as: identity))
        } else {
            kept.formUnion(EtcdFlags.clientTLS)
        }
        let identity = Self.identity(flags.peerSecurity, made: madeForPeers)
        if let peers {
            guard let identity else { return kept.union(EtcdFlags.peerTLS) }
            peers.use(flags.peerSecurity.listening(as: identity))
        }
        dialing.use(flags.peerSecurity.connecting(as: identity))
        return kept
    }

    package var all: [TLSCredentials] { [clients, peers, dialing].compactMap { $0 } }

    /// From now on, open connections are closed when the TLS files no longer accept their certificates.
    package func watchOpenConnections(_ flags: EtcdConfiguration) throws(StartError) {
        guard clients != nil || peers != nil || flags.peerSecurity.revocationsFile != nil else { return }
        do throws(SystemError) { try TLSCredentials.watch(all) } catch { throw StartError("\(error)") }
    }

    /// The flags whose latest values are not in force, or not everywhere, because files cannot be used.
    package var rejectedFlags: Set<String> {
        var names: Set<String> = []
        if clients?.isOutdated == true { names.formUnion(EtcdFlags.clientTLS) }
        if peers?.isOutdated == true || dialing.isOutdated { names.formUnion(EtcdFlags.peerTLS) }
        return names.isEmpty ? names : names.union(EtcdFlags.commonTLS)
    }

    private static func identity(_ security: TransportSecurity, made: TLSSettings.Identity?) -> TLSSettings.Identity? {
        security.identity ?? (security.isAutomatic ? made : nil)
    }

    private static func load(
        _ role: TLSContext.Role, _ settings: TLSSettings, _ purpose: String, _ rule: OpenConnections.Rule, _ logger: Logger
    ) throws(TLSError) -> TLSCredentials {
        let credentials = TLSCredentials(role, settings, purpose: purpose, closing: rule, logger: logger)
        try credentials.current()
        return credentials
    }

    /// The certificate of the listeners on `urls`; nil: none of them needs one.
    private static func identity(
        _ security: TransportSecurity, _ urls: [TransportURL], _ kind: String, _ flags: EtcdConfiguration, _ logger: Logger
    ) throws(TLSError) -> TLSSettings.Identity? {
        // A given certificate is loaded also if only outgoing connections use it, so that a wrong one is found now.
        if let identity = security.identity { return identity }
        guard security.isAutomatic, urls.contains(where: \.isTLS) else { return nil }
        let directory = "\(flags.dataDirectory)/fixtures/\(kind)"
        let (identity, isNew) = try SelfSignedCertificate.use(in: directory, hosts: urls.map(\.host), years: flags.selfSignedYears)
        logger.warn(
            isNew ? "generated a self-signed certificate; others cannot verify it" : "using a self-signed certificate; others cannot verify it",
            ["file": .string(identity.certificateFile), "years": .uint(flags.selfSignedYears)])
        return identity
    }

    package static func registerExpiry(of name: String, in registry: MetricsRegistry, _ seconds: @escaping @Sendable () -> Double) {
        registry.sampled(
            "etcd_swift_tls_certificate_expiry_seconds", help: "Seconds until the certificate in use expires; negative once it has expired.",
            labels: [("certificate", name)], seconds)
    }

    /// Shows when each certificate expires, and whether files were changed to something that cannot be used.
    package func register(in registry: MetricsRegistry) {
        let all: [(String, TLSCredentials?)] = [("client", clients), ("peer", peers), ("peer-client", dialing)]
        for (name, credentials) in all {
            guard let credentials, credentials.hasIdentity else { continue }
            Self.registerExpiry(of: name, in: registry) { (credentials.daysUntilExpiry ?? 0) * 86_400 }
            registry.sampled(
                "etcd_swift_tls_files_rejected",
                help: "1 while changed TLS files cannot be used and the previous files remain in use, 0 otherwise.",
                labels: [("certificate", name)]
            ) { credentials.isOutdated ? 1 : 0 }
        }
    }
}

extension EtcdConfiguration {
    /// The first address that this member advertises to others, if it is a number and not this machine's loopback.
    var ownPeerAddress: SocketAddress? {
        let addresses = advertisePeerURLs.lazy.compactMap { SocketAddress(numericHost: $0.host, port: 0) }
        return addresses.first { address in
            switch address {
            case .ipv4(let number, _): number != 0 && number >> 24 != 127
            case .ipv6(let bytes, _, _): bytes.dropLast().contains { $0 != 0 } || bytes.last! > 1
            case .unix: false
            }
        }
    }
}
