import CommandLine

/// The flags of the proxy's commands. `grpc` and `gateway` have those of `etcd grpc-proxy start` and `etcd gateway start`, with their names
/// and defaults (flags-etcd.tsv).
package enum ProxyFlags {
    package static let grpc = listening + members + connecting + securityOfListeners + calls + sharing + web + logging

    package static let http =
        listening + members + connecting + securityOfListeners + calls + web + logging + [
            CommandFlag("readonly", nil, .bool, "false", "let only reads pass")
        ]

    package static let gateway =
        members + connecting + [
            listenAddress, readyNotice,
            CommandFlag("trusted-ca-file", nil, .string, "", "CA file for verifying the certificates of members found by --discovery-srv"),
            CommandFlag("retry-delay", nil, .duration, "1m0s", "how long to skip a member that cannot be reached"),
            CommandFlag("enable-ui", nil, .bool, "false", "rejected: this mode does not inspect connections", isHidden: true),
            CommandFlag("ui-read-only", nil, .bool, "false", "rejected: this mode does not inspect connections", isHidden: true),
            CommandFlag("cors", nil, .strings, "", "rejected: this mode does not inspect connections", isHidden: true),
            CommandFlag("host-whitelist", nil, .strings, "", "rejected: this mode does not inspect connections", isHidden: true),
        ]

    private static let listenAddress = CommandFlag("listen-addr", nil, .string, "127.0.0.1:23790", "host and port at which to serve clients")

    private static let readyNotice: CommandFlag = CommandFlag(
        "ready-notice", nil, .string, "", "text to print on standard output once the cluster serves; also ETCD_PROXY_READY_NOTICE")

    private static let listening = [
        listenAddress, readyNotice,
        CommandFlag("metrics-addr", nil, .string, "", "URL of an additional listener, which serves only metrics and health"),
        CommandFlag("data-dir", nil, .string, "default.proxy", "where the certificate of --auto-tls is kept"),
    ]

    private static let members = [
        CommandFlag("endpoints", nil, .strings, "127.0.0.1:2379", "members of the cluster"),
        CommandFlag("discovery-srv", nil, .string, "", "domain whose DNS records list the members, in place of --endpoints"),
        CommandFlag("discovery-srv-name", nil, .string, "", "suffix after _etcd-client or _etcd-client-ssl in the DNS record names"),
        CommandFlag("insecure-discovery", nil, .bool, "false", "also use members found through DNS that do not use TLS"),
    ]

    private static let connecting = [
        CommandFlag(
            "endpoints-auto-sync-interval", nil, .duration, "0s",
            "how often to refresh the member list; 0: never; etcd-proxy without it: 5s, and voters not in --endpoints are a fallback"),
        CommandFlag("cacert", nil, .string, "", "CA file for verifying the members' certificates; also ETCD_PROXY_CACERT"),
        CommandFlag("cert", nil, .string, "", "certificate with which the proxy connects to members; also ETCD_PROXY_CERT"),
        CommandFlag("key", nil, .string, "", "private key of --cert; also ETCD_PROXY_KEY"),
        CommandFlag("insecure-skip-tls-verify", nil, .bool, "false", "do not verify the certificates of members; for tests"),
    ]

    private static let securityOfListeners = [
        CommandFlag("cert-file", nil, .string, "", "certificate that the proxy presents to its clients"),
        CommandFlag("key-file", nil, .string, "", "private key of --cert-file"),
        CommandFlag("trusted-ca-file", nil, .string, "", "CA file for verifying client certificates; if set, clients must present a certificate"),
        CommandFlag("client-crl-file", nil, .string, "", "revocation list for client certificates"),
        CommandFlag("auto-tls", nil, .bool, "false", "use TLS with an automatically generated certificate"),
        CommandFlag("self-signed-cert-validity", nil, .uint, "1", "years for which the certificate of --auto-tls is valid"),
        CommandFlag("listen-cipher-suites", nil, .strings, "", "cipher suites for clients, by their names in the RFCs"),
        CommandFlag("tls-min-version", nil, .string, "TLS1.2", "minimum TLS version for clients: TLS1.2 or TLS1.3"),
        CommandFlag("tls-max-version", nil, .string, "", "maximum TLS version for clients; empty: the highest available"),
    ]

    /// What gRPC calls and their connections may do.
    private static let calls = [
        CommandFlag("max-concurrent-streams", nil, .uint, "4294967295", "maximum number of concurrent calls per connection; 0: no limit"),
        CommandFlag("max-send-bytes", nil, .int, "1572864", "maximum size of a request forwarded to a member; 0: the default"),
        CommandFlag("max-recv-bytes", nil, .int, "2147483647", "maximum size of a response from a member; 0: the default"),
        CommandFlag("grpc-keepalive-min-time", nil, .duration, "5s", "minimum ping interval; clients that ping more often are disconnected"),
        CommandFlag("grpc-keepalive-interval", nil, .duration, "2h0m0s", "idle time after which a client is pinged; 0: never"),
        CommandFlag("grpc-keepalive-timeout", nil, .duration, "20s", "a client that does not answer a ping within this time is disconnected"),
        CommandFlag("dial-keepalive-time", nil, .duration, "0s", "idle time after which a member is pinged; 0: 10s"),
        CommandFlag(
            "dial-keepalive-timeout", nil, .duration, "20s", "disconnect a member that does not answer a ping within this time; if not given: 6s"),
        CommandFlag("permit-without-stream", nil, .bool, "false", "has no effect: connections are monitored even without active calls"),
    ]

    /// What clients have in common, and how they see the keys.
    private static let sharing = [
        CommandFlag(
            "auth-token", nil, .string, "",
            "key for authenticating each client as the user in its certificate; same format as on members: jwt,priv-key=…"),
        CommandFlag(
            "json-cert-auth", nil, .bool, "false", "with --auth-token, also authenticate JSON clients by certificate, except cross-origin web pages"),
        CommandFlag("namespace", nil, .string, "", "prefix added to all keys that clients use"),
        CommandFlag("resolver-prefix", nil, .string, "", "prefix of the keys under which proxies register, so that clients find them"),
        CommandFlag("resolver-ttl", nil, .int, "0", "seconds until a proxy's registration expires after the proxy is gone"),
        CommandFlag(
            "advertise-client-url", nil, .string, "127.0.0.1:23790",
            "address that the proxy registers and lists as a member; empty: list the real members; if not given, etcd-proxy detects it"),
        CommandFlag("experimental-leasing-prefix", nil, .string, "", "has no effect: linearizable reads always ask the cluster"),
        CommandFlag(
            "experimental-serializable-ordering", nil, .bool, "false",
            "fail a serializable read rather than return older data than its client has seen"),
    ]

    private static let web = [
        CommandFlag("enable-ui", nil, .bool, "false", "serve the console for browsers at /ui; also ETCD_PROXY_ENABLE_UI"),
        CommandFlag(
            "ui-read-only", nil, .bool, "false", "reject all changes made in the console; the API is not affected; also ETCD_PROXY_UI_READ_ONLY"),
        CommandFlag("host-whitelist", nil, .strings, "", "host names that browsers may use without TLS; also ETCD_PROXY_HOST_WHITELIST"),
        CommandFlag(
            "cors", nil, .strings, "", "origins of web pages that may send requests (not given: those that the members list); also ETCD_PROXY_CORS"),
        CommandFlag("refuse-foreign-sites", nil, .bool, "true", "without effect: web pages of other sites are always rejected", isHidden: true),
    ]

    /// `given`, with the flags that only the environment sets. The gateway
    /// has no use for those about the web, which a file may set for all modes.
    package static func completed(_ given: CommandFlags, _ environment: [(name: String, value: String)], isGateway: Bool = false) throws(UsageError)
        -> CommandFlags
    {
        var flags = given
        for flag in (isGateway ? [] : web) + [readyNotice] + connecting.filter({ ["cacert", "cert", "key"].contains($0.name) }) {
            let variable = "ETCD_PROXY_" + flag.name.replacing("-", with: "_").uppercased()
            guard let value = environment.first(where: { $0.name == variable })?.value, !value.isEmpty else { continue }
            if let fault = flags.supply(flag.name, value) { throw UsageError("\(variable) is \"\(value)\": \(fault)") }
        }
        for (variable, value) in environment where variable.hasPrefix("ETCD_PROXY_") && variable != "ETCD_PROXY_UI_READ_ONLY" {
            guard let setting = IgnoredSetting(String(variable.dropFirst("ETCD_PROXY_".count)), value, label: variable, .unknown),
                let flag = protections.first(where: setting.resembles), !flags.isSet(flag)
            else { continue }
            throw UsageError("\(variable) asks for protection, but would be ignored: the proxy has no such variable. Give --\(flag), or remove it")
        }
        return flags
    }

    private static let protections: [String] = [
        "trusted-ca-file", "cert-file", "client-crl-file", "auto-tls", "readonly", "namespace", "ui-read-only",
    ]

    private static let logging = [
        CommandFlag("debug", nil, .bool, "false", "log more"),
        CommandFlag("enable-pprof", nil, .bool, "false", "serve the proxy's CPU profiles and thread stacks under /debug/pprof/"),
        CommandFlag("experimental-enable-grpc-logging", nil, .bool, "false", "without effect"),
    ]
}
