import CommandLine
import EtcdBase

/// The checks that etcd makes before it starts, and those that only a member without data must pass.
extension EtcdConfiguration {
    private static let electionTimeoutMax = Interval.milliseconds(50_000)

    func check(_ flags: FlagSettings) throws(UsageError) {
        try checkListeners("listen-peer-urls", listenPeerURLs, flags)
        try checkListeners("listen-client-urls", listenClientURLs, flags)
        try checkListeners("listen-metrics-urls", listenMetricsURLs, flags)
        try checkListeners("listen-client-http-urls", listenClientHTTPURLs, flags)
        try checkAdvertised("initial-advertise-peer-urls", advertisePeerURLs, flags)
        if advertiseClientURLs.isEmpty, proxy == nil {
            throw UsageError("--advertise-client-urls is required when --listen-client-urls is set explicitly")
        }
        if proxy == nil { try checkAdvertised("advertise-client-urls", advertiseClientURLs, flags) }
        try checkTimes(flags)
        guard !name.isEmpty else { throw UsageError("\(flags.describe("name")): the name must not be empty") }
        guard flags.text("experimental-enable-v2v3").isEmpty || !isV2Open else {
            throw UsageError(
                "\(flags.describe("experimental-enable-v2v3")): this experiment ended with release 3.5, and the v2 API would not show the keys "
                    + "that it has stored; leave the flag out, and v2 keys get a tree of their own (--enable-v2)")
        }
    }

    private func checkListeners(_ flag: String, _ urls: [TransportURL], _ flags: FlagSettings) throws(UsageError) {
        let origin = flags.describe(flag)
        if urls.isEmpty, ["listen-peer-urls", "listen-client-urls"].contains(flag) { throw UsageError("\(origin): no valid URLs given") }
        for url in urls {
            if url.isUnix || url.host == "localhost" || EtcdConfiguration.isAddress(url.host) { continue }
            throw UsageError("\(origin): expected IP in URL for binding (\(url.text)); use host names only in the advertise flags")
        }
    }

    private func checkAdvertised(_ flag: String, _ urls: [TransportURL], _ flags: FlagSettings) throws(UsageError) {
        if urls.isEmpty { throw UsageError("\(flags.describe(flag)): no valid URLs given") }
        for url in urls where url.host.isEmpty {
            throw UsageError("\(flags.describe(flag)): unexpected empty host (\(url.text))")
        }
    }

    private func checkTimes(_ flags: FlagSettings) throws(UsageError) {
        for (flag, value) in [("heartbeat-interval", heartbeatInterval), ("election-timeout", electionTimeout)] where value == .zero {
            throw UsageError("\(flags.describe(flag)): must be more than 0")
        }
        if heartbeatInterval.scaled(by: 5) > electionTimeout {
            throw UsageError(
                "--election-timeout[\(electionTimeout.milliseconds)ms] should be at least as 5 times as "
                    + "--heartbeat-interval[\(heartbeatInterval.milliseconds)ms]: "
                    + "\(flags.describe("election-timeout")), \(flags.describe("heartbeat-interval"))")
        }
        if electionTimeout > EtcdConfiguration.electionTimeoutMax {
            throw UsageError(
                "\(flags.describe("election-timeout")): too long, and should be set less than "
                    + "\(EtcdConfiguration.electionTimeoutMax.milliseconds)ms")
        }
    }

    /// Checks for a member without data that founds a cluster: the initial cluster must contain it with the addresses that it
    /// advertises, and no address may occur twice. `comparison` resolves names where the texts differ.
    package func checkBootstrap(_ comparison: PeerURLComparison = .asking(limit: .seconds(30))) throws(UsageError) {
        let own = try ownEntry(among: initialCluster)
        try checkAdvertisedMatches(own, comparison)
        try checkDuplicates(among: initialCluster)
    }

    /// Checks for a member without data that joins these members, or has discovered them: they must contain it, and no address may occur twice.
    package func checkJoin(among members: [Member]) throws(UsageError) {
        _ = try ownEntry(among: members)
        try checkDuplicates(among: members)
    }

    private func ownEntry(among members: [Member]) throws(UsageError) -> Member {
        if let own = members.first(where: { $0.name == name }) { return own }
        throw UsageError("couldn't find local name \"\(name)\" in the initial cluster configuration; add it to --initial-cluster or change --name")
    }

    private func checkAdvertisedMatches(_ own: Member, _ comparison: PeerURLComparison) throws(UsageError) {
        guard let difference = comparison.difference(advertisePeerURLs, own.peerURLs) else { return }
        let advertised = advertisePeerURLs.map(\.text).ordered()
        let listed = own.peerURLs.map(\.text).ordered()
        let unadvertised = listed.filter { !advertised.contains($0) }.map { "\(name)=\($0)" }
        if !unadvertised.isEmpty {
            throw UsageError(
                "--initial-cluster has \(unadvertised.joined(separator: ",")) but missing from "
                    + "--initial-advertise-peer-urls=\(advertised.joined(separator: ",")) (\(difference))")
        }
        let unlisted = advertised.filter { !listed.contains($0) }
        throw UsageError(
            "--initial-advertise-peer-urls has \(unlisted.joined(separator: ",")) but missing from --initial-cluster=\(initialClusterText)")
    }

    private func checkDuplicates(among members: [Member]) throws(UsageError) {
        var owners: [String: String] = [:]
        for member in members {
            for url in member.peerURLs {
                if let other = owners[url.text] {
                    throw UsageError(
                        "initial cluster \(Self.text(of: members)) has duplicate url: --initial-cluster: \(url.text) occurs twice, "
                            + "for \"\(other)\" and \"\(member.name)\"")
                }
                owners[url.text] = member.name
            }
        }
    }

    /// The initial cluster in the format of the flag.
    package var initialClusterText: String { Self.text(of: initialCluster) }

    package static func text(of members: [Member]) -> String {
        members.flatMap { member in member.peerURLs.map { "\(member.name)=\($0.text)" } }.joined(separator: ",")
    }

    /// True if `host` has the form of an IP address: IPv4 with dots, or anything with colons. Binding reports other mistakes.
    private static func isAddress(_ host: String) -> Bool {
        if host.contains(":") { return host.allSatisfy { $0.isHexDigit || $0 == ":" || $0 == "." } }
        let parts = host.split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4 && parts.allSatisfy { UInt8($0) != nil }
    }
}
