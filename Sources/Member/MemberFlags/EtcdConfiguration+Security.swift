import CommandLine
import EtcdBase
import EtcdSystem

extension TransportSecurity {
    /// `prefix` is "" for the flags about clients and "peer-" for those about members.
    init(_ flags: FlagSettings, prefix: String) throws(UsageError) {
        self.init()
        identity = try TransportSecurity.identity(flags, "\(prefix)cert-file", "\(prefix)key-file")
        clientIdentity = try TransportSecurity.identity(flags, "\(prefix)client-cert-file", "\(prefix)client-key-file")
        authoritiesFile = TransportSecurity.file(flags, "\(prefix)trusted-ca-file")
        requiresClientCertificate = flags.bool("\(prefix)client-cert-auth")
        isAutomatic = flags.bool("\(prefix)auto-tls")
        let kind = prefix.isEmpty ? "client-" : prefix
        let (names, hosts) = ("\(kind)cert-allowed-cn", "\(kind)cert-allowed-hostname")
        revocationsFile = TransportSecurity.file(flags, "\(kind)crl-file")
        allowedNames = flags.list(names)
        allowedHosts = flags.list(hosts)
        guard allowedNames.isEmpty || allowedHosts.isEmpty || identity == nil else {
            throw UsageError("\(flags.describe(names)) and \(flags.describe(hosts)) are mutually exclusive")
        }
        cipherSuites = try TransportSecurity.cipherSuites(flags)
        lowestVersion = try TransportSecurity.version(flags, "tls-min-version") ?? .tls12
        highestVersion = try TransportSecurity.version(flags, "tls-max-version")
        if let highestVersion, lowestVersion > highestVersion {
            throw UsageError(
                "\(flags.describe("tls-min-version")): min version (\(lowestVersion.rawValue)) is greater than max version "
                    + "(\(highestVersion.rawValue))")
        }
        if lowestVersion == .tls13, !cipherSuites.isEmpty {
            throw UsageError("\(flags.describe("cipher-suites")): cipher suites cannot be configured when only TLS1.3 is enabled")
        }
    }

    private static func file(_ flags: FlagSettings, _ name: String) -> String? { flags.text(name).isEmpty ? nil : flags.text(name) }

    private static func identity(_ flags: FlagSettings, _ certificate: String, _ key: String) throws(UsageError) -> TLSSettings.Identity? {
        switch (file(flags, certificate), file(flags, key)) {
        case (nil, nil): return nil
        case (let certificate?, let key?): return TLSSettings.Identity(certificateFile: certificate, keyFile: key)
        case (nil, _): throw UsageError("\(flags.describe(key)) is given without --\(certificate): a certificate and its key belong together")
        case (_, nil): throw UsageError("\(flags.describe(certificate)) is given without --\(key): a certificate and its key belong together")
        }
    }

    private static func cipherSuites(_ flags: FlagSettings) throws(UsageError) -> [String] {
        let names = flags.list("cipher-suites").map(\.withoutOuterWhitespace)
        for name in names where CipherSuites.meaning(of: name) == .unknown {
            throw UsageError(
                "\(flags.describe("cipher-suites")): unexpected TLS cipher suite \"\(name)\"; write the name as in TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
            )
        }
        return names
    }

    private static func version(_ flags: FlagSettings, _ name: String) throws(UsageError) -> TLSSettings.Version? {
        let text = flags.text(name)
        if text.isEmpty { return nil }
        guard let version = TLSSettings.Version(rawValue: text) else {
            throw UsageError("\(flags.describe(name)): unexpected TLS version \"\(text)\" (must be one of: TLS1.2, TLS1.3)")
        }
        return version
    }
}

// MARK: Checks

extension EtcdConfiguration {
    mutating func setSecurity(_ flags: FlagSettings) throws(UsageError) {
        clientSecurity = try TransportSecurity(flags, prefix: "")
        peerSecurity = try TransportSecurity(flags, prefix: "peer-")
        peerSecurity.checksClientAddress = !flags.bool("peer-skip-client-san-verification")
        // Lists of allowed names decide alone.
        let hasNames: Bool = !peerSecurity.allowedNames.isEmpty || !peerSecurity.allowedHosts.isEmpty
        if !hasNames, peerSecurity.authoritiesFile != nil, proxy == nil, servesClientsWithTLS {
            peerSecurity.clientAuthoritiesFile = clientSecurity.authoritiesFile
        }
        // In a file, as in etcd, 0 stands for the default.
        selfSignedYears = max(flags.uint("self-signed-cert-validity"), flags.isFromFile ? 1 : 0)
        guard (1...1000).contains(selfSignedYears) || !clientSecurity.isAutomatic && !peerSecurity.isAutomatic else {
            throw UsageError("\(flags.describe("self-signed-cert-validity")): must be from 1 to 1000 years")
        }
        for (flag, urls, security, files) in [
            ("listen-client-urls", listenClientURLs, clientSecurity, "--cert-file, --key-file"),
            ("listen-client-http-urls", listenClientHTTPURLs, clientSecurity, "--cert-file, --key-file"),
            // A machine gets its certificate from `etcd-admin`, and keeps such a port closed until then.
            ("listen-metrics-urls", awaitsSetup && !runsAsProxy ? [] : listenMetricsURLs, clientSecurity, "--cert-file, --key-file"),
            ("listen-peer-urls", runsAsProxy ? [] : listenPeerURLs, peerSecurity, "--peer-cert-file, --peer-key-file"),
        ] where security.identity == nil && !security.isAutomatic {
            guard let url = urls.first(where: \.isTLS) else { continue }
            throw UsageError("\(flags.describe(flag)): TLS key/cert (\(files)) must be provided for url \(url.text) with HTTPS scheme")
        }
        if let url = listenClientHTTPURLs.first(where: { listenClientURLs.map(\.address).contains($0.address) }) {
            throw UsageError(
                "\(flags.describe("listen-client-http-urls")): cannot bind both --listen-client-urls and --listen-client-http-urls on the same "
                    + "url \(url.text)")
        }
    }

    var servesClientsWithTLS: Bool { (listenClientURLs + listenClientHTTPURLs + listenMetricsURLs).contains(where: \.isTLS) }

    /// The certificates for clients are also used to connect to members.
    var connectsAsClient: Bool {
        if case .cluster = discovery { return true }
        return proxy != nil || fallsBackToProxy
    }

    /// Settings about TLS that have no effect on some addresses.
    var securityWarnings: [String] {
        var warnings: [String] = []
        for (urls, security, flag) in [
            (listenClientURLs + listenClientHTTPURLs, clientSecurity, "--client-cert-auth"),
            (listenPeerURLs, peerSecurity, "--peer-client-cert-auth"),
        ] {
            for url in urls where !url.isTLS {
                if security.identity != nil {
                    warnings.append("scheme of \(url.text) is without TLS while key and cert files are present; ignoring them for this URL")
                }
                if security.requiresClientCertificate {
                    warnings.append("scheme of \(url.text) is without TLS while \(flag) is enabled; ignoring client cert auth for this URL")
                }
            }
            if security.identity != nil, security.isAutomatic { warnings.append("ignoring auto TLS since certs are given") }
        }
        for name in clientSecurity.cipherSuites where CipherSuites.meaning(of: name) == .withdrawn {
            warnings.append("cipher suite \(name) is broken and not offered")
        }
        return warnings
    }
}
