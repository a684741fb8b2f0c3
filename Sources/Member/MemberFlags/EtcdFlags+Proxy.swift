import CommandLine
import EtcdBase
import EtcdSystem

/// Have `etcd` serve clients as a proxy instead of as a member.
extension EtcdFlags {
    static let proxy: [FlagDefinition] = [
        .init(
            "proxy", .oneOf(["off", "readonly", "on"]), "off", section,
            "Forward client requests to the members in --initial-cluster: either all requests or only reads. etcd-proxy has more features."),
        .init("proxy-dial-timeout", .uint, "1000", section, "Timeout for connecting to a member, in milliseconds."),
        .init(
            "proxy-read-timeout", .uint, "0", section,
            "Timeout for a member's response, in milliseconds (0: no timeout, which long polling requires)."),
        .init("proxy-write-timeout", .uint, "5000", section, "Timeout for sending a request to a member, in milliseconds."),
        .init("proxy-refresh-interval", .uint, "30000", section, "Milliseconds between refreshes of the member list."),
        .init(
            "proxy-failure-wait", .uint, "5000", section, "",
            support: .withoutEffect("members are checked twice a second, and receive requests again as soon as they respond")),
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

    /// Where a proxy keeps its files (formats.md §1).
    package var proxyDirectory: String { dataDirectory + "/proxy" }
    /// A member's data takes precedence over `--proxy`.
    var runsAsProxy: Bool { proxy != nil && !hasMemberFolder }

    /// As in etcd, a proxy's data directory starts a proxy even without `--proxy`. A member would bootstrap an empty cluster there.
    mutating func setProxy(_ flags: FlagSettings) {
        let holdsProxy: Bool = (try? Files.list(proxyDirectory)) != nil
        proxy = flags.text("proxy") == "off" ? nil : ProxyRole(flags)
        guard holdsProxy, proxy == nil else { return }
        if hasMemberFolder {
            notes.append("both member and proxy directories exist in \(dataDirectory); starting as a member, and ignoring \(proxyDirectory)")
        } else {
            proxy = ProxyRole(flags)
            notes.append("starting as a proxy, because \(proxyDirectory) exists; to start a member instead, remove that directory")
        }
    }
}
