import CommandLine
import EtcdBase

/// The flags of the proxy's commands. `grpc` and `gateway` have those of `etcd grpc-proxy start` and `etcd gateway start`, with their names
/// and defaults (flags-etcd.tsv).
enum ProxyFlags {
    static let grpc = listening + members + connecting + securityOfListeners + calls + sharing + web + logging

    static let http =
        listening + members + connecting + securityOfListeners + calls + web + logging + [
            CommandFlag("readonly", nil, .bool, "false", "let only reads pass")
        ]

    static let gateway =
        members + connecting + [
            listenAddress, readyNotice,
            CommandFlag("trusted-ca-file", nil, .string, "", "authorities that may sign the certificates of members found by --discovery-srv"),
            CommandFlag("retry-delay", nil, .duration, "1m0s", "how long a member that cannot be reached is left out"),
            CommandFlag("enable-ui", nil, .bool, "false", "refused: this mode does not look into connections", isHidden: true),
            CommandFlag("ui-read-only", nil, .bool, "false", "refused: this mode does not look into connections", isHidden: true),
            CommandFlag("cors", nil, .strings, "", "refused: this mode does not look into connections", isHidden: true),
            CommandFlag("host-whitelist", nil, .strings, "", "refused: this mode does not look into connections", isHidden: true),
        ]

    private static let listenAddress = CommandFlag("listen-addr", nil, .string, "127.0.0.1:23790", "host and port at which to serve clients")

    private static let readyNotice: CommandFlag = CommandFlag(
        "ready-notice", nil, .string, "", "text to print on standard output once the cluster serves; also ETCD_PROXY_READY_NOTICE")

    private static let listening = [
        listenAddress, readyNotice,
        CommandFlag("metrics-addr", nil, .string, "", "URL of one more listener, which serves only metrics and health"),
        CommandFlag("data-dir", nil, .string, "default.proxy", "where the certificate of --auto-tls is kept"),
    ]

    private static let members = [
        CommandFlag("endpoints", nil, .strings, "127.0.0.1:2379", "members of the cluster"),
        CommandFlag("discovery-srv", nil, .string, "", "domain whose DNS records list the members, in place of --endpoints"),
        CommandFlag("discovery-srv-name", nil, .string, "", "name that those records have behind _etcd-client or _etcd-client-ssl"),
        CommandFlag("insecure-discovery", nil, .bool, "false", "also use members without TLS that DNS lists"),
    ]

    private static let connecting = [
        CommandFlag(
            "endpoints-auto-sync-interval", nil, .duration, "0s",
            "how often to ask the cluster for its members; 0: never; not given: 5s, and voters that --endpoints omits are only a reserve"),
        CommandFlag("cacert", nil, .string, "", "authorities that may sign the members' certificates; also ETCD_PROXY_CACERT"),
        CommandFlag("cert", nil, .string, "", "certificate with which the proxy connects to members; also ETCD_PROXY_CERT"),
        CommandFlag("key", nil, .string, "", "private key of --cert; also ETCD_PROXY_KEY"),
        CommandFlag("insecure-skip-tls-verify", nil, .bool, "false", "accept every certificate of a member; for tests"),
    ]

    private static let securityOfListeners = [
        CommandFlag("cert-file", nil, .string, "", "certificate of the proxy for its clients"),
        CommandFlag("key-file", nil, .string, "", "private key of --cert-file"),
        CommandFlag("trusted-ca-file", nil, .string, "", "authorities that may sign clients' certificates; clients then need one"),
        CommandFlag("client-crl-file", nil, .string, "", "revoked certificates of clients"),
        CommandFlag("auto-tls", nil, .bool, "false", "use TLS with a certificate that the proxy makes for itself"),
        CommandFlag("self-signed-cert-validity", nil, .uint, "1", "years for which the certificate of --auto-tls is valid"),
        CommandFlag("listen-cipher-suites", nil, .strings, "", "cipher suites for clients, by their names in the RFCs"),
        CommandFlag("tls-min-version", nil, .string, "TLS1.2", "lowest version of TLS for clients: TLS1.2 or TLS1.3"),
        CommandFlag("tls-max-version", nil, .string, "", "highest version of TLS for clients; empty: the highest there is"),
    ]

    /// What gRPC calls and their connections may do.
    private static let calls = [
        CommandFlag("max-concurrent-streams", nil, .uint, "4294967295", "calls that one connection may have open"),
        CommandFlag("max-send-bytes", nil, .int, "1572864", "largest request that is passed on to a member"),
        CommandFlag("max-recv-bytes", nil, .int, "2147483647", "largest answer of a member"),
        CommandFlag("grpc-keepalive-min-time", nil, .duration, "5s", "clients that ping more often are disconnected"),
        CommandFlag("grpc-keepalive-interval", nil, .duration, "2h0m0s", "silence after which a client is pinged; 0: never"),
        CommandFlag("grpc-keepalive-timeout", nil, .duration, "20s", "a client that does not answer a ping for so long is disconnected"),
        CommandFlag("dial-keepalive-time", nil, .duration, "0s", "silence after which a member is pinged; 0: 10s"),
        CommandFlag(
            "dial-keepalive-timeout", nil, .duration, "20s", "a member that leaves a ping without answer for so long is disconnected; not given: 6s"),
        CommandFlag("permit-without-stream", nil, .bool, "false", "without effect: connections are watched also without calls"),
    ]

    /// What clients have in common, and how they see the keys.
    private static let sharing = [
        CommandFlag(
            "auth-token", nil, .string, "",
            "key with which clients are signed in as the users whom their certificates name, as at members: jwt,priv-key=…"),
        CommandFlag("json-cert-auth", nil, .bool, "false", "with --auth-token, also sign in JSON clients by certificate, except other sites' pages"),
        CommandFlag("namespace", nil, .string, "", "prefix that all keys of the clients get in the cluster"),
        CommandFlag("resolver-prefix", nil, .string, "", "prefix of the keys under which proxies register, so that clients find them"),
        CommandFlag("resolver-ttl", nil, .int, "0", "seconds after which the registration of a proxy that is gone expires"),
        CommandFlag("advertise-client-url", nil, .string, "127.0.0.1:23790", "address of this proxy for clients, as it registers it"),
        CommandFlag("experimental-leasing-prefix", nil, .string, "", "without effect: linearizable reads always ask the cluster"),
        CommandFlag(
            "experimental-serializable-ordering", nil, .bool, "false", "rather fail a serializable read than go back behind what its client has seen"),
    ]

    private static let web = [
        CommandFlag("enable-ui", nil, .bool, "false", "serve the console for browsers at /ui; also ETCD_PROXY_ENABLE_UI"),
        CommandFlag(
            "ui-read-only", nil, .bool, "false", "refuse all changes made in the console; the API is not affected; also ETCD_PROXY_UI_READ_ONLY"),
        CommandFlag(
            "host-whitelist", nil, .strings, "*",
            "host names for HTTP requests without TLS (not given: those that the members allow); also ETCD_PROXY_HOST_WHITELIST"),
        CommandFlag(
            "cors", nil, .strings, "*", "origins of web pages that may send requests (not given: those that the members allow); also ETCD_PROXY_CORS"),
        CommandFlag(
            "refuse-foreign-sites", nil, .bool, "false",
            "refuse web pages and public host names that are not named; --enable-ui does so for browsers; also ETCD_PROXY_REFUSE_FOREIGN_SITES"),
    ]

    /// `given`, with the flags that only the environment sets. A Compose file uses the variables, which an earlier build ignores. The gateway
    /// has no use for those about the web, which a file may set for all modes.
    static func completed(_ given: CommandFlags, _ environment: [(name: String, value: String)], isGateway: Bool = false) throws(UsageError)
        -> CommandFlags
    {
        var flags = given
        for flag in (isGateway ? [] : web) + [readyNotice] + connecting.filter({ ["cacert", "cert", "key"].contains($0.name) }) {
            let variable = "ETCD_PROXY_" + flag.name.replacing("-", with: "_").uppercased()
            guard let value = environment.first(where: { $0.name == variable })?.value, !value.isEmpty else { continue }
            if let fault = flags.supply(flag.name, value) { throw UsageError("\(variable) is \"\(value)\": \(fault)") }
        }
        return flags
    }

    private static let logging = [
        CommandFlag("debug", nil, .bool, "false", "log more"),
        CommandFlag("enable-pprof", nil, .bool, "false", "without effect: use perf"),
        CommandFlag("experimental-enable-grpc-logging", nil, .bool, "false", "without effect"),
    ]
}
