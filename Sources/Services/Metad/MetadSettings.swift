import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem

/// The settings of the metadata service, from its flags and its file. No message shows the password.
struct MetadSettings {
    let listen: TransportURL
    let listenManage: TransportURL
    /// Nil for the backend `local`.
    private(set) var cluster: ClientConfiguration?
    let keys: MetadataKeys
    private(set) var proxies = TrustedProxies()
    let waitTimeout: Interval
    let staleAfter: Interval
    let logLevel: LogLevel
    let pidFile: String
    private(set) var warnings: [String] = []

    static let flags: [CommandFlag] = [
        CommandFlag("backend", nil, .string, "local", "where the metadata is kept: etcd (or etcdv3), or local for memory; --nodes implies etcd"),
        CommandFlag("nodes", nil, .strings, "http://127.0.0.1:2379", "members of the etcd cluster; may be repeated"),
        CommandFlag("prefix", nil, .string, "", "key prefix under which the metadata is stored; required with the backend etcd"),
        CommandFlag("group", nil, .string, "default", "instances of one group share their mappings and rules"),
        CommandFlag("listen", nil, .string, ":80", "where clients read their metadata"),
        CommandFlag("listen_manage", nil, .string, "127.0.0.1:9611", "where the manage API, health and metrics are served; it has no login"),
        CommandFlag("xff", nil, .bool, "false", "trust X-Forwarded-For from --trusted_proxies or, if that is unset, from 127.0.0.1 and ::1"),
        CommandFlag("trusted_proxies", nil, .strings, "", "addresses and networks of the proxies whose X-Forwarded-For is trusted; implies --xff"),
        CommandFlag("wait_timeout", nil, .duration, "5m", "time after which a long poll returns the unchanged value"),
        CommandFlag(
            "stale_after", nil, .duration, "10s", "the health check reports stale metadata if the cluster has not confirmed it for this long"),
        CommandFlag("basic_auth", nil, .bool, "false", "log in to the cluster with --username and --password"),
        CommandFlag("username", nil, .string, "", "user for --basic_auth"),
        CommandFlag("password", nil, .string, "", "password for --basic_auth; other local users can see a flag, so prefer the file"),
        CommandFlag("client_ca_keys", nil, .string, "", "CA file for verifying the certificates of --nodes"),
        CommandFlag("client_cert", nil, .string, "", "client certificate for connecting to --nodes"),
        CommandFlag("client_key", nil, .string, "", "private key of --client_cert"),
        CommandFlag("log_level", nil, .string, "info", "debug (logs every request), info, warning or error"),
        CommandFlag("pid_file", nil, .string, "", "file to write the process id to"),
        CommandFlag("config", nil, .string, "", "YAML file with the names of these flags as its keys"),
        CommandFlag("pprof", nil, .bool, "false", "accepted, without effect"),
        CommandFlag("version", nil, .bool, "false", "print the version of this program"),
    ]

    @_optimize(none)
    init(_ given: CommandFlags) throws(UsageError) {
        let source = try MetadOptions(given)
        warnings = source.warnings
        listen = try Self.address(source, "listen")
        listenManage = try Self.address(source, "listen_manage")
        guard !listen.isUnix else { throw source.mistake("listen", "clients are identified by their IP address, so give HOST:PORT") }
        let (prefix, group) = (MetadataPath(source.flags.text("prefix").utf8), MetadataPath(source.flags.text("group").utf8))
        guard !prefix.isAtOrBelow(MetadataKeys.reserved) else {
            throw source.mistake("prefix", "the mappings and rules are stored under that prefix; choose another")
        }
        keys = MetadataKeys(prefix: prefix, group: group.names.isEmpty ? MetadataPath("default".utf8) : group)
        (waitTimeout, staleAfter) = (source.flags.duration("wait_timeout"), source.flags.duration("stale_after"))
        guard waitTimeout > .zero else { throw source.mistake("wait_timeout", "give a time above zero, such as 5m") }
        guard staleAfter >= .seconds(2) else { throw source.mistake("stale_after", "the cluster is polled once a second, so give at least 2s") }
        let level = source.flags.text("log_level").lowercased()
        guard let known = LogLevel(name: ["warning": "warn", "": "info"][level] ?? level) else {
            throw source.mistake("log_level", "use debug, info, warning or error")
        }
        (logLevel, pidFile) = (known, source.flags.text("pid_file"))
        try readProxies(source)
        try readBackend(source)
        // A replacement of the metadata deletes every other key under the prefix.
        guard cluster == nil || !prefix.names.isEmpty || source.flags.text("prefix") == "/" else {
            throw source.mistake(
                "prefix",
                "the backend etcd needs a key prefix that no other application uses, such as --prefix /metad. To use the whole key space, as "
                    + "earlier releases did without a prefix, give --prefix /")
        }
        if source.flags.bool("pprof") { warnings.append("--pprof has no effect: this is not a Go program") }
    }

    /// As Go's `net.Listen` takes it, or `unix://PATH`.
    private static func address(_ source: MetadOptions, _ name: String) throws(UsageError) -> TransportURL {
        let text = source.flags.text(name)
        guard let url = try? TransportURL(text.hasPrefix("unix://") ? text : "http://" + (text.hasPrefix(":") ? "0.0.0.0" : "") + text) else {
            throw source.mistake(name, "write HOST:PORT or :PORT, such as 127.0.0.1:9611")
        }
        return url
    }

    @_optimize(none)
    private mutating func readProxies(_ source: MetadOptions) throws(UsageError) {
        var networks = source.list("trusted_proxies")
        if source.flags.isSet("xff"), !source.flags.bool("xff") {
            if !networks.isEmpty { warnings.append("trusted_proxies has no effect, because xff is false") }
            return
        }
        if networks.isEmpty, source.flags.bool("xff") {
            networks = ["127.0.0.1", "::1"]
            warnings.append(
                "xff is set without trusted_proxies: X-Forwarded-For is trusted only from "
                    + "127.0.0.1 and ::1; list the other proxies in trusted_proxies")
        }
        for text in networks {
            guard let network = TrustedProxies.Network(text) else {
                throw source.mistake("trusted_proxies", "write an address or a network, such as 10.0.0.5 or 10.0.0.0/24", value: text)
            }
            proxies.networks.append(network)
        }
    }

    @_optimize(none)
    private mutating func readBackend(_ source: MetadOptions) throws(UsageError) {
        let flags = source.flags
        // Whoever says how to reach a cluster expects the metadata to be stored there.
        let namesCluster: Bool = ["nodes", "username", "client_ca_keys", "client_cert"].contains { flags.isSet($0) && !flags.text($0).isEmpty }
        let backend: String = namesCluster && !flags.isSet("backend") ? "etcd" : flags.text("backend")
        guard backend != "local" else {
            if flags.isSet("nodes") { warnings.append("nodes has no effect with the backend local, which keeps nothing; set backend to etcd") }
            return
        }
        guard ["etcd", "etcdv3", ""].contains(backend) else { throw source.mistake("backend", "use etcd, etcdv3 or local") }
        let nodes = source.list("nodes").isEmpty ? ["http://127.0.0.1:2379"] : source.list("nodes")
        guard !nodes.contains(where: { $0.contains("@") && !$0.hasPrefix("unix") }) else {
            throw UsageError("an address in nodes has a login; use basic_auth, username and password instead", status: 2)
        }
        var cluster = ClientConfiguration(endpoints: nodes.map { Endpoint($0) })
        if flags.bool("basic_auth") {
            (cluster.user, cluster.password) = (flags.text("username"), flags.text("password"))
        } else if !flags.text("username").isEmpty {
            warnings.append("username and password have no effect without basic_auth")
        } else if let password = ComposeEnvironment()?.rootPassword {
            cluster.user = "root"
            cluster.password = password
        }
        let files = ["client_ca_keys", "client_cert", "client_key"].map { flags.text($0).isEmpty ? nil : flags.text($0) }
        guard (files[1] == nil) == (files[2] == nil) else {
            throw UsageError("client_cert and client_key belong together, and one is missing", status: 2)
        }
        (cluster.security.authoritiesFile, cluster.security.certificateFile, cluster.security.keyFile) = (files[0], files[1], files[2])
        cluster.security.isDefault = cluster.endpoints[0].isTLS || files.contains { $0 != nil }
        self.cluster = cluster
    }
}
