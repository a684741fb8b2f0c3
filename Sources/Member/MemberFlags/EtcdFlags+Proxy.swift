import CommandLine
import EtcdBase

/// Have `etcd` serve clients as a proxy instead of as a member.
extension EtcdFlags {
    static let proxy: [FlagDefinition] = [
        .init(
            "proxy", .oneOf(["off", "readonly", "on"]), "off", section,
            "Pass the requests of clients on to the members of --initial-cluster, or let only reads pass. etcd-proxy can do more."),
        .init("proxy-dial-timeout", .uint, "1000", section, "Milliseconds in which a member has to take a connection."),
        .init("proxy-read-timeout", .uint, "0", section, "Milliseconds in which a member has to answer (0: any time, as long polls need it)."),
        .init("proxy-write-timeout", .uint, "5000", section, "Milliseconds in which a member has to take a request."),
        .init("proxy-refresh-interval", .uint, "30000", section, "Milliseconds between questions about the members."),
        .init(
            "proxy-failure-wait", .uint, "5000", section, "",
            support: .withoutEffect("members are asked twice a second how they are, and get requests again as soon as they answer")),
    ]

    private static let section = "Proxy"
}

extension EtcdConfiguration {
    /// What `--proxy` and the flags beside it say.
    package struct ProxyRole: Sendable, Equatable {
        package var isReadOnly = false
        package var dialTimeout = Interval.seconds(1)
        /// Zero: none.
        package var readTimeout = Interval.zero
        package var writeTimeout = Interval.seconds(5)
        package var refreshInterval = Interval.seconds(30)

        package init() {}

        package init(_ flags: FlagSettings) {
            func time(_ name: String) -> Interval { .milliseconds(Int64(clamping: flags.uint(name))) }
            isReadOnly = flags.text("proxy") == "readonly"
            dialTimeout = time("proxy-dial-timeout")
            readTimeout = time("proxy-read-timeout")
            writeTimeout = time("proxy-write-timeout")
            refreshInterval = time("proxy-refresh-interval")
        }
    }

    mutating func setProxy(_ flags: FlagSettings) { proxy = flags.text("proxy") == "off" ? nil : ProxyRole(flags) }
}
