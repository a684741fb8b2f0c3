import CommandLine

/// The flags about clients, the log, and what watches a member.
extension EtcdFlags {
    static let clients: [FlagDefinition] = [
        .init("max-txn-ops", .uint, "128", "Clients", "Operations allowed in one transaction."),
        .init("max-request-bytes", .uint, "1572864", "Clients", "Largest client request, in bytes."),
        .init("max-concurrent-streams", .uint32, "4294967295", "Clients", "Calls that one client connection may have open (0: any)."),
        .init("client-threads", .uint, "0", "Clients", "Threads that serve clients (0: by the number of processors); not in etcd."),
        .init(
            "busy-poll-time", .duration, "100µs", "Clients", "How long a thread looks for the next request before it sleeps (0: never); not in etcd."),
        .init("shared-turns", .bool, "true", "Clients", "Let one thread do all the work of a lone request, which is faster; not in etcd."),
        .init("grpc-keepalive-min-time", .duration, "5s", "Clients", "Clients that ping more often are disconnected."),
        .init("grpc-keepalive-interval", .duration, "2h0m0s", "Clients", "Time between pings to clients (0: 2h, and 20s for the answer)."),
        .init("grpc-keepalive-timeout", .duration, "20s", "Clients", "Time that a client has to answer a ping (0: 20s, and pings every 2h)."),
        .init("watch-progress-notify-interval", .duration, "0s", "Clients", "Time between progress notifications (0: 10m)."),
        .init("enable-grpc-gateway", .bool, "true", "Clients", "Serve JSON over HTTP under /v3/, beside gRPC."),
        .init(
            "json-cert-auth", .bool, "false", "Clients",
            "With client-cert-auth, a certificate's common name is also the user of JSON requests, except those of other sites' pages; not in etcd."),
        .init(
            "enable-v2", .bool, "true", "Clients",
            "Serve the v2 API under /v2/. Given explicitly, it stays open when authentication is enabled for v3 alone."),
        .init(
            "experimental-enable-v2v3", .string, "", "Clients", "Refused with enable-v2: v2 keys are kept apart from those of v3 here."),
    ]

    static let web: [FlagDefinition] = [
        .init(
            "cors", .strings, "*", "Clients",
            "Web pages' origins that may send requests and read the answers (not given: all, except for /v2 and with refuse-foreign-sites)."),
        .init(
            "host-whitelist", .strings, "*", "Clients",
            "Host names that HTTP requests without TLS may be sent to (not given: all, except with refuse-foreign-sites)."),
        .init(
            "refuse-foreign-sites", .bool, "false", "Clients",
            "Refuse web pages and public host names that cors and host-whitelist do not name; enable-ui does so for browsers; not in etcd."),
        .init("enable-ui", .bool, "false", "Clients", "Serve the console for browsers at /ui on the client URLs; not in etcd."),
        .init("ui-read-only", .bool, "false", "Clients", "Refuse all changes made in the console; the API is not affected; not in etcd."),
        .init(
            "auth-token", .string, "simple", "Users",
            "Tokens of logins: simple, or signed: jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m."),
        .init("auth-token-ttl", .uint, "300", "Users", "Seconds that a simple token lives after its last use (0: 300)."),
        .init("bcrypt-cost", .uint, "10", "Users", "Cost of the hash of a password, 4 to 31; each step doubles the time."),
        .init("min-password-length", .uint, "0", "Users", "Fewest bytes that a new password may have; not in etcd."),
        .init("audit-log", .string, "", "Users", "File for one line of JSON about each call of a client, without values; not in etcd."),
        .init(
            "audit-log-rotation-config-json", .string, rotation(files: 5), "Users",
            "When the audit log is full and what becomes of it, as for log-rotation-config-json; not in etcd."),
    ]

    private static func rotation(files: Int) -> String {
        #"{"maxsize": 100, "maxage": 0, "maxbackups": \#(files), "localtime": false, "compress": false}"#
    }

    static let logging: [FlagDefinition] = [
        .init("log-level", .string, "info", "Logging", "Least important level logged: debug, info, warn, error, panic or fatal."),
        .init("log-outputs", .strings, "default", "Logging", "stderr, stdout, systemd/journal or files, separated by commas."),
        .init("log-format", .string, "json", "Logging", "json or console."),
        .init("enable-log-rotation", .bool, "false", "Logging", "Begin a new log file when the one in log-outputs is full."),
        .init(
            "log-rotation-config-json", .string, rotation(files: 0), "Logging",
            "When a log file is full (MB), how many earlier ones are kept for how long (days), and whether they are compressed (0: no limit)."),
        .init("logger", .oneOf(["zap"]), "zap", "Logging", "Only structured logs exist."),
    ]

    static let monitoring: [FlagDefinition] = [
        .init("metrics", .string, "basic", "Monitoring", "Detail of the metrics: basic, or extensive, which adds the time of each gRPC call."),
        .init("warning-apply-duration", .duration, "100ms", "Monitoring", "Log requests that keep the member busy for longer."),
        .init("warning-unary-request-duration", .duration, "0s", "Monitoring", "Log calls whose clients wait longer for the answer (0: 300ms)."),
    ]

    static let tracing: [FlagDefinition] = [
        .init("enable-distributed-tracing", .bool, "false", "Tracing", "Send the times of clients' calls to a collector (OpenTelemetry, gRPC)."),
        .init("distributed-tracing-address", .string, "localhost:4317", "Tracing", "The collector's host and port; it is asked without TLS."),
        .init("distributed-tracing-service-name", .string, "etcd", "Tracing", "Name of the cluster in traces; the same on all members."),
        .init("distributed-tracing-instance-id", .string, "", "Tracing", "Name of this member in traces."),
        .init(
            "distributed-tracing-sampling-rate", .int, "0", "Tracing",
            "Calls in a million that begin a trace. Those that belong to a client's trace are sent if the client says so."),
    ]
}
