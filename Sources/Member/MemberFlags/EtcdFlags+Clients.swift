import CommandLine

/// The flags about clients, the log, and what watches a member.
extension EtcdFlags {
    static let clients: [FlagDefinition] = [
        .init("max-txn-ops", .uint, "128", "Clients", "Maximum number of operations in a transaction."),
        .init("max-request-bytes", .uint, "1572864", "Clients", "Maximum size of a client request, in bytes."),
        .init(
            "max-concurrent-streams", .uint32, "4294967295", "Clients", "Maximum number of concurrent calls on one client connection (0: no limit)."),
        .init("client-threads", .uint, "0", "Clients", "Number of threads that serve clients (0: based on the CPU count). Only in etcd-swift."),
        .init(
            "busy-poll-time", .duration, "100µs", "Clients",
            "How long a thread polls for the next request before it sleeps (0: no polling). Only in etcd-swift."),
        .init(
            "shared-turns", .bool, "true", "Clients",
            "When only one request is in progress, handle it entirely on one thread, which is faster. Only in etcd-swift."),
        .init(
            "grpc-keepalive-min-time", .duration, "5s", "Clients",
            "Minimum interval between a client's pings. Clients that ping more often are disconnected."),
        .init("grpc-keepalive-interval", .duration, "2h0m0s", "Clients", "Time between pings to clients (0: 2h, with a timeout of 20s)."),
        .init("grpc-keepalive-timeout", .duration, "20s", "Clients", "Time that a client has to answer a ping (0: 20s, with a ping every 2h)."),
        .init("watch-progress-notify-interval", .duration, "0s", "Clients", "Time between progress notifications (0: 10m)."),
        .init("enable-grpc-gateway", .bool, "true", "Clients", "Serve JSON over HTTP under /v3/, alongside gRPC."),
        .init(
            "json-cert-auth", .bool, "false", "Clients",
            """
            With --client-cert-auth, also authenticate JSON requests by the certificate's common name, unless they come from a page of another \
            website. Only in etcd-swift.
            """),
        .init(
            "enable-v2", .bool, "true", "Clients",
            "Serve the v2 API under /v2/. If this flag is set explicitly, the API stays open when authentication is enabled only for v3."),
        .init(
            "experimental-enable-v2v3", .string, "", "Clients",
            "Rejected if used with --enable-v2, because v2 keys are stored separately from v3 keys here."),
    ]

    static let web: [FlagDefinition] = [
        .init("cors", .strings, "", "Clients", "Origins of other sites' web pages that may send requests and read the responses; * allows all."),
        .init(
            "host-whitelist", .strings, "", "Clients",
            """
            Host names that browsers may use without TLS, in addition to IP addresses and the client URLs; * alone allows all. A list without * \
            is the only one that is accepted, also from programs.
            """),
        .init(
            "refuse-foreign-sites", .bool, "true", "Clients", "",
            support: .withoutEffect("web pages of other sites are always rejected, unless --cors and --host-whitelist list them")),
        .init("enable-ui", .bool, "false", "Clients", "Serve the web console at /ui on the client URLs. Only in etcd-swift."),
        .init("ui-read-only", .bool, "false", "Clients", "Reject all changes made in the console. The API is not affected. Only in etcd-swift."),
        .init(
            "auth-token", .string, "simple", "Users",
            "Type of authentication token: simple, or a signed token such as jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m."),
        .init("auth-token-ttl", .uint, "300", "Users", "Seconds that a simple token stays valid after its last use (0: 300)."),
        .init("bcrypt-cost", .uint, "10", "Users", "Cost factor for password hashing, from 4 to 31. Each step doubles the time."),
        .init("min-password-length", .uint, "0", "Users", "Minimum length of a new password, in bytes. Only in etcd-swift."),
        .init("audit-log", .string, "", "Users", "File in which each client call is logged as one line of JSON, without values. Only in etcd-swift."),
        .init(
            "audit-log-rotation-config-json", .string, rotation(files: 5), "Users",
            "Rotation settings for the audit log, in the format of --log-rotation-config-json. Only in etcd-swift."),
    ]

    private static func rotation(files: Int) -> String {
        #"{"maxsize": 100, "maxage": 0, "maxbackups": \#(files), "localtime": false, "compress": false}"#
    }

    static let logging: [FlagDefinition] = [
        .init("log-level", .string, "info", "Logging", "Minimum log level: debug, info, warn, error, panic or fatal."),
        .init("log-outputs", .strings, "default", "Logging", "Comma-separated log destinations: stderr, stdout, systemd/journal or file paths."),
        .init("log-format", .string, "json", "Logging", "Log format: json or console."),
        .init("enable-log-rotation", .bool, "false", "Logging", "Rotate the file in --log-outputs when it reaches its maximum size."),
        .init(
            "log-rotation-config-json", .string, rotation(files: 0), "Logging",
            "Log rotation settings: maximum file size (MB), how many old files to keep and for how many days (0: no limit), and compression."),
        .init("logger", .oneOf(["zap"]), "zap", "Logging", "Only structured logging is supported."),
    ]

    static let monitoring: [FlagDefinition] = [
        .init(
            "metrics", .string, "basic", "Monitoring", "Level of detail of the metrics: basic, or extensive, which adds the duration of gRPC calls."),
        .init("enable-pprof", .bool, "false", "Monitoring", "Serve CPU profiles and thread stacks under /debug/pprof/ at the client URLs."),
        .init("warning-apply-duration", .duration, "100ms", "Monitoring", "Log requests that keep the member busy for longer than this."),
        .init("warning-unary-request-duration", .duration, "0s", "Monitoring", "Log calls whose response takes longer than this (0: 300ms)."),
    ]

    static let tracing: [FlagDefinition] = [
        .init("enable-distributed-tracing", .bool, "false", "Tracing", "Send traces of client calls to an OpenTelemetry collector over gRPC."),
        .init(
            "distributed-tracing-address", .string, "localhost:4317", "Tracing", "Host and port of the collector. The connection does not use TLS."),
        .init("distributed-tracing-service-name", .string, "etcd", "Tracing", "Name of the cluster in traces. Use the same name on all members."),
        .init("distributed-tracing-instance-id", .string, "", "Tracing", "Name of this member in traces."),
        .init(
            "distributed-tracing-sampling-rate", .int, "0", "Tracing",
            "Number of calls per million that start a trace. Calls that are part of a client's trace follow the client's sampling decision."),
    ]
}
