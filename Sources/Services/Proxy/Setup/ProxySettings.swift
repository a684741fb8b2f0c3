import CommandLine
import Console
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import Gateway

/// The settings of a proxy for requests, wherever they come from.
package struct ProxySettings: Sendable {
    package enum Mode: String, Sendable {
        /// Saves the members work that clients have in common.
        case grpc
        /// Passes on each request by itself.
        case http
    }

    package var mode: Mode
    package var listenURLs: [TransportURL]
    /// Listeners that serve only metrics and health.
    package var metricsURLs: [TransportURL] = []
    package var security = TransportSecurity()
    package var selfSignedYears: UInt64 = 1
    /// Where the certificate of `--auto-tls` is kept.
    package var certificateDirectory: String = "default.proxy/fixtures/proxy"
    /// Names for that certificate, in addition to the listeners' hosts.
    package var advertisedHosts: [String] = []
    package var members: MemberSource
    package var relay = RelaySettings()
    package var gateway = GatewaySettings()
    /// Nil: there is none.
    package var console: ConsoleSettings?
    package var times = ForwardingTimes()
    package var limits = HTTPLimits()
    /// Requests may exceed `limits.messageBytesMax`, as far as the proxy's memory allows.
    package var leavesSizeToMembers: Bool = false
    /// Settings that are ignored, for the log.
    package var warnings: [String] = []
    package var logLevel = LogLevel.info
    package var servesProfiles: Bool = false
    package var readyNotice: String = ""

    package var isUpstreamCommand: Bool { members.isUpstreamCommand }
    /// The command is `etcd --proxy`.
    package var isUpstreamHTTPProxy: Bool { isUpstreamCommand && mode == .http }
    /// JSON may be forwarded untranslated to members without gRPC. They must not be able to mistake the proxy's certificate for a login.
    package var mayForwardJSON: Bool { isUpstreamHTTPProxy && gateway.isEnabled && !members.showsName }

    init(mode: Mode, listenURLs: [TransportURL], members: MemberSource) {
        self.mode = mode
        self.listenURLs = listenURLs
        self.members = members
    }

    package init(_ mode: Mode, _ flags: CommandFlags, isUpstreamCommand: Bool = false) throws(UsageError) {
        let security = try Self.security(flags)
        let isAutomatic = flags.bool("auto-tls")
        let isSecure = security.identity != nil || isAutomatic
        let address = flags.text("listen-addr")
        let url = try Self.url("listen-addr", address.contains("://") ? address : "\(isSecure ? "https" : "http")://\(address)")
        guard !url.isTLS || isSecure else { throw Self.mistake("listen-addr", address, "https needs --cert-file and --key-file, or --auto-tls") }
        guard url.isTLS || !isSecure || flags.text("metrics-addr").hasPrefix("https://") else {
            let flag: String = isAutomatic ? "--auto-tls" : "--cert-file"
            throw Self.mistake("listen-addr", address, "\(flag) would have no effect without TLS; write https, or remove the TLS flags")
        }
        guard security.authoritiesFile == nil || isSecure else {
            throw UsageError("--trusted-ca-file needs TLS: give --cert-file and --key-file, or --auto-tls")
        }
        self.init(mode: mode, listenURLs: [url], members: try MemberSource(flags, isUpstreamCommand: isUpstreamCommand))
        self.security = security
        warnings = members.warnings
        if security.revocationsFile != nil, security.authoritiesFile == nil {
            throw UsageError("--client-crl-file needs --trusted-ca-file: without it clients are not asked for a certificate")
        }
        selfSignedYears = min(flags.uint("self-signed-cert-validity"), 1000)
        guard selfSignedYears > 0 || !isAutomatic else {
            throw Self.mistake("self-signed-cert-validity", flags.text("self-signed-cert-validity"), "must be from 1 to 1000 years")
        }
        if !flags.text("metrics-addr").isEmpty { metricsURLs = [try Self.metricsURL(flags.text("metrics-addr"))] }
        if let url = metricsURLs.first(where: \.isTLS), !isSecure {
            throw Self.mistake("metrics-addr", url.text, "https needs --cert-file and --key-file, or --auto-tls")
        }
        certificateDirectory = (flags.text("data-dir").isEmpty ? "." : flags.text("data-dir")) + "/fixtures/proxy"
        servesProfiles = flags.bool("enable-pprof")
        if flags.bool("debug") { logLevel = .debug }
        readyNotice = flags.text("ready-notice")
        setLimits(flags)
        switch mode {
        case .grpc:
            relay = try RelaySettings(flags)
            gateway.logsInByCertificate = flags.bool("json-cert-auth")
            guard !gateway.logsInByCertificate || relay.clientTokens != nil else {
                throw UsageError("--json-cert-auth needs --auth-token: without it the proxy cannot authenticate users by certificate")
            }
        case .http:
            relay.isReadOnly = flags.bool("readonly")
            relay.sharesWork = false
        }
        let advertised = relay.advertisedAddress
        let advertisedHost = (try? TransportURL(advertised))?.host ?? HostAndPort(advertised[...])?.host ?? url.host
        gateway.sites = SiteRules(
            cors: flags.list("cors").map(\.withoutOuterWhitespace), hostWhitelist: flags.list("host-whitelist").map(\.withoutOuterWhitespace),
            ownNames: [url.host, advertisedHost], from: .ofProxy)
        if mode == .grpc, !isUpstreamCommand, !flags.isSet("advertise-client-url") { relay.advertise(listener: url) }
        if flags.bool("enable-ui") { enableConsole(isReadOnly: flags.bool("ui-read-only")) }
    }

    /// Requires the settings of the relay.
    mutating func enableConsole(isReadOnly: Bool) {
        var console = ConsoleSettings(servedBy: .proxy, name: listenURLs.first?.address ?? "", isReadOnly: isReadOnly || relay.isReadOnly)
        // The keys of the v2 API are outside of every namespace.
        console.hasV2 = relay.namespace.isEmpty
        console.hasNamespace = !relay.namespace.isEmpty
        self.console = console
    }

    /// As in etcd, a size or a timeout of zero or less selects a built-in value.
    private mutating func setLimits(_ flags: CommandFlags) {
        // In etcd, this flag does not apply to gRPC connections.
        let streams: UInt64 = isUpstreamCommand ? 0 : flags.uint("max-concurrent-streams")
        if streams > 0 { limits.concurrentStreamsMax = UInt32(clamping: streams) }
        let sendBytes: Int64 = flags.int("max-send-bytes")
        leavesSizeToMembers = sendBytes > 1 << 30
        // As members do, with room for what surrounds the keys and values (limits.tsv, "gRPC receive limit").
        if sendBytes > 0, !leavesSizeToMembers { limits.messageBytesMax = Int(sendBytes) + 524_288 }
        if flags.int("max-recv-bytes") > 0 { members.client.answerBytesMax = Int(clamping: flags.int("max-recv-bytes")) }
        limits.keepaliveMinTime = flags.duration("grpc-keepalive-min-time")
        let silence = flags.duration("grpc-keepalive-interval")
        limits.keepaliveInterval = silence > .zero ? max(silence, .seconds(1)) : .seconds(100 * 365 * 86_400)
        func given(_ name: String) -> Interval? { flags.isSet(name) && flags.duration(name) > .zero ? flags.duration(name) : nil }
        if let timeout = given("grpc-keepalive-timeout") { limits.keepaliveTimeout = timeout }
        if let time = given("dial-keepalive-time") { members.client.keepaliveTime = time.seconds }
        if let timeout = given("dial-keepalive-timeout") { members.client.keepaliveTimeout = timeout.seconds }
    }

    /// As in etcd, a path is ignored, and `tcp://` means `http://`.
    private static func metricsURL(_ text: String) throws(UsageError) -> TransportURL {
        guard let scheme = ["http://", "https://", "tcp://"].first(where: text.hasPrefix) else { return try url("metrics-addr", text) }
        let server: Substring = TransportURL.server(in: text.dropFirst(scheme.count)).text
        return try url("metrics-addr", "\(scheme == "tcp://" ? "http://" : scheme)\(server)")
    }

    private static func security(_ flags: CommandFlags) throws(UsageError) -> TransportSecurity {
        var security = TransportSecurity()
        let (certificate, key) = (flags.text("cert-file"), flags.text("key-file"))
        guard certificate.isEmpty == key.isEmpty else { throw UsageError("--cert-file and --key-file belong together, and one is missing") }
        if !certificate.isEmpty { security.identity = TLSSettings.Identity(certificateFile: certificate, keyFile: key) }
        if !flags.text("trusted-ca-file").isEmpty {
            security.authoritiesFile = flags.text("trusted-ca-file")
            security.requiresClientCertificate = true
        }
        if !flags.text("client-crl-file").isEmpty { security.revocationsFile = flags.text("client-crl-file") }
        // `isAutomatic` stays false. It would turn off the check of clients' certificates, which does not depend on who made the proxy's own.
        security.cipherSuites = flags.list("listen-cipher-suites")
        for name in security.cipherSuites where CipherSuites.meaning(of: name) == .unknown {
            throw mistake("listen-cipher-suites", name, "unexpected TLS cipher suite; write the name as in TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
        }
        security.lowestVersion = try version(flags, "tls-min-version") ?? .tls12
        security.highestVersion = try version(flags, "tls-max-version")
        if let highest = security.highestVersion, security.lowestVersion > highest {
            throw UsageError("min version (\(security.lowestVersion.rawValue)) is greater than max version (\(highest.rawValue))")
        }
        if security.lowestVersion == .tls13, !security.cipherSuites.isEmpty {
            throw UsageError("cipher suites cannot be configured when only TLS1.3 is enabled: leave out --listen-cipher-suites")
        }
        return security
    }

    private static func version(_ flags: CommandFlags, _ name: String) throws(UsageError) -> TLSSettings.Version? {
        let text = flags.text(name)
        guard !text.isEmpty else { return nil }
        guard let version = TLSSettings.Version(rawValue: text) else { throw mistake(name, text, "must be TLS1.2 or TLS1.3") }
        return version
    }

    private static func url(_ flag: String, _ text: String) throws(UsageError) -> TransportURL {
        do throws(TransportURLError) { return try TransportURL(text) } catch { throw mistake(flag, text, "\(error)") }
    }

    static func mistake(_ flag: String, _ value: String, _ reason: String) -> UsageError { UsageError("--\(flag) is \"\(value)\": \(reason)") }
}
