import CommandLine
import EtcdBase
import EtcdSystem

/// Makes a configuration from flags: applies defaults that depend on other flags, and replaces zeros that stand for built-in
/// values.
extension EtcdConfiguration {
    package init(_ flags: FlagSettings) throws(UsageError) {
        self.init()
        settings = flags
        featureGates = try FeatureGates(flags)
        setIdentity(flags)
        try refuseComments(flags)
        setAddresses(flags)
        try setCluster(flags)
        try setDiscovery(flags)
        setProxy(flags)
        setTimes(flags)
        try setClusterChecks(flags)
        setStorage(flags)
        try setLimits(flags)
        try setAutoCompaction(flags)
        try setService(flags)
        log = try Log(flags)
        tracing = try Tracing(flags)
        try setSecurity(flags)
        try setAuthentication(flags)
        try check(flags)
    }

    private mutating func setIdentity(_ flags: FlagSettings) {
        name = flags.text("name")
        dataDirectory = flags.text("data-dir").isEmpty ? name + ".etcd" : flags.text("data-dir")
        walDirectory = flags.text("wal-dir").isEmpty ? nil : flags.text("wal-dir")
        initialClusterToken = flags.text("initial-cluster-token")
        initialClusterState = ClusterState(rawValue: flags.text("initial-cluster-state")) ?? .new
        forceNewCluster = flags.bool("force-new-cluster")
        strictReconfigurationCheck = flags.bool("strict-reconfig-check")
    }

    /// A comment in a value would select another directory, name or address. A member that already has its data there keeps starting.
    /// Logins are exempt, because a password may contain anything.
    private func refuseComments(_ flags: FlagSettings) throws(UsageError) {
        for (name, refusal) in flags.flagsWithComments where !["password", "user", "-dir"].contains(where: name.hasSuffix) {
            if !hasMemberFolder { throw UsageError(refusal) }
        }
        for (name, path) in [(flags.text("data-dir").isEmpty ? "name" : "data-dir", dataDirectory), ("wal-dir", walDirectory ?? "")] {
            if case .environment(let variable) = flags.setting(name).origin { try Variables.checkDirectory(path, namedBy: variable) }
        }
    }

    private mutating func setAddresses(_ flags: FlagSettings) {
        listenPeerURLs = flags.urls("listen-peer-urls")
        listenClientURLs = flags.urls("listen-client-urls")
        listenMetricsURLs = flags.urls("listen-metrics-urls")
        listenClientHTTPURLs = flags.urls("listen-client-http-urls")
        advertisePeerURLs = flags.urls("initial-advertise-peer-urls")
        // The default address is wrong as soon as the member listens elsewhere; `check` then requires the flag, but as in etcd not the key.
        let isMissing = !flags.isFromFile && flags.isSet("listen-client-urls") && !flags.isSet("advertise-client-urls")
        advertiseClientURLs = isMissing ? [] : flags.urls("advertise-client-urls")
        advertiseDefaultHost(flags)
    }

    private mutating func setCluster(_ flags: FlagSettings) throws(UsageError) {
        if flags.text("name") != "default", flags.hasDefault("initial-cluster") {
            initialCluster = [Member(name: name, peerURLs: advertisePeerURLs)]
            return
        }
        do throws(UsageError) { initialCluster = try EtcdConfiguration.members(flags) } catch {
            guard hasLog else { throw error }
            initialCluster = [Member(name: name, peerURLs: advertisePeerURLs)]
            notes.append("\(error.message); ignored, because this member has data")
        }
    }

    /// name=URL pairs; a name with several URLs occurs several times.
    private static func members(_ flags: FlagSettings) throws(UsageError) -> [Member] {
        try members(flags.text("initial-cluster"), origin: flags.describe("initial-cluster"))
    }

    /// The members in an initial cluster, ascending by name; `origin` begins the message of an error.
    package static func members(_ text: String, origin: String) throws(UsageError) -> [Member] {
        var urls: [String: [TransportURL]] = [:]
        for part in text.split(separator: ",") where !part.allSatisfy(\.isWhitespace) {
            let pair = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.withoutOuterWhitespace)
            let name = pair[0]
            guard pair.count == 2, !pair[1].isEmpty else {
                throw UsageError("\(origin): empty URL given for \"\(name)\"; write name=URL")
            }
            do throws(TransportURLError) { urls[name, default: []].append(try TransportURL(pair[1])) } catch {
                throw UsageError("\(origin): member \"\(name)\": \(error.reason)")
            }
        }
        return urls.keys.ordered().map { name in
            Member(name: name, peerURLs: (urls[name] ?? []).ordered { $0.text < $1.text })
        }
    }

    private mutating func setTimes(_ flags: FlagSettings) {
        heartbeatInterval = .milliseconds(Int64(clamping: flags.uint("heartbeat-interval")))
        electionTimeout = .milliseconds(Int64(clamping: flags.uint("election-timeout")))
        initialElectionTickAdvance = flags.bool("initial-election-tick-advance")
        preVote = flags.bool("pre-vote")
        // Smaller values are raised to the default, as in etcd; `warnings` reports that.
        raftReadTimeout = max(flags.duration("raft-read-timeout"), .seconds(5))
        raftWriteTimeout = max(flags.duration("raft-write-timeout"), .seconds(5))
        keepAliveMinTime = time("grpc-keepalive-min-time", flags)
        keepAliveInterval = time("grpc-keepalive-interval", flags)
        keepAliveTimeout = time("grpc-keepalive-timeout", flags)
        let progress = time("watch-progress-notify-interval", flags)
        watchProgressNotifyInterval = progress == .zero ? .seconds(600) : max(progress, .milliseconds(100))
        warningApplyDuration = EtcdConfiguration.nonZero(flags.duration("warning-apply-duration"), or: .milliseconds(100))
        warningUnaryRequestDuration = EtcdConfiguration.nonZero(flags.duration("warning-unary-request-duration"), or: .milliseconds(300))
    }

    private mutating func setFailover(_ flags: FlagSettings) throws(UsageError) {
        (site, neverLeads) = (flags.text("site"), flags.bool("never-lead"))
        guard site.utf8.count <= 63, site.first != "-", site.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }) else {
            throw UsageError("\(flags.describe("site")): use up to 63 letters, digits, dots, underscores and hyphens, such as east or dc-2")
        }
        // The clients of a voter must not fail when a move makes it a learner.
        servesAsLearner = flags.isSet("learner-serves-clients") ? flags.bool("learner-serves-clients") : !site.isEmpty
        handsOverWhenSlow = flags.bool("slow-leader-handover")
        leaderPriority = UInt64(clamping: flags.uint("leader-priority"))
        guard leaderPriority <= 1000 else { throw UsageError("\(flags.describe("leader-priority")): must be from 0 to 1000") }
        spareAfter = flags.duration("spare-after")
        guard spareAfter == .zero || spareAfter.milliseconds / 2 >= electionTimeout.milliseconds else {
            throw UsageError(
                "\(flags.describe("spare-after")): must be at least two election timeouts (--election-timeout is \(electionTimeout.milliseconds) "
                    + "ms), or 0 for no spare. Choose a time longer than a reboot, such as 5m")
        }
    }

    private mutating func setClusterChecks(_ flags: FlagSettings) throws(UsageError) {
        try setFailover(flags)
        guard flags.duration("learner-auto-promote-after") >= .zero else {
            throw UsageError("\(flags.describe("learner-auto-promote-after")): must not be negative")
        }
        learnerAutoPromotion = flags.bool("learner-auto-promote") ? flags.duration("learner-auto-promote-after") : nil
        downgradeCheckInterval = EtcdConfiguration.nonZero(time("downgrade-check-time", flags), or: .seconds(5))
        let corrupt = time("corrupt-check-time", flags)
        corruptCheckInterval = corrupt == .zero ? nil : corrupt
        let compact = flags.duration("compact-hash-check-time")
        guard compact > .zero else { throw UsageError("\(flags.describe("compact-hash-check-time")): must be more than 0") }
        compactHashCheckInterval = featureGates[.compactHashCheck] ? compact : nil
        try setMaxClusterVersion(flags)
    }

    private mutating func setMaxClusterVersion(_ flags: FlagSettings) throws(UsageError) {
        let text = flags.text("max-cluster-version")
        guard !text.isEmpty else { return }
        guard let release = ["3.5", "3.6", "3.7"].first(where: { text == $0 || text == $0 + ".0" }) else {
            throw UsageError("\(flags.describe("max-cluster-version")): expected 3.5, 3.6 or 3.7")
        }
        maxClusterVersion = release
    }

    private mutating func setStorage(_ flags: FlagSettings) {
        let count = flags.uint("snapshot-count")
        snapshotCount = count == 0 ? 10_000 : count
        let entries = flags.uint("snapshot-catchup-entries")
        snapshotCatchUpEntries = entries == 0 ? 5000 : entries
        maxSnapshots = flags.uint("max-snapshots")
        maxWALs = flags.uint("max-wals")
        unsafeNoFsync = flags.bool("unsafe-no-fsync")
        let quota = flags.int("quota-backend-bytes")
        backendQuota = quota < 0 ? nil : quota == 0 ? 2 << 30 : quota
        backendBatchInterval = EtcdConfiguration.nonZero(flags.duration("backend-batch-interval"), or: .milliseconds(100))
        smallBatchInterval = EtcdConfiguration.nonZero(flags.duration("backend-batch-interval"), or: .seconds(1))
        compactionSleepInterval = EtcdConfiguration.nonZero(flags.duration("compaction-sleep-interval"), or: .milliseconds(10))
    }

    private mutating func setLimits(_ flags: FlagSettings) throws(UsageError) {
        maxTxnOperations = flags.uint("max-txn-ops")
        let streams = UInt32(clamping: flags.uint("max-concurrent-streams"))
        maxConcurrentStreams = streams == 0 ? .max : streams
        let threads = flags.uint("client-threads")
        guard threads <= EtcdConfiguration.clientThreadsMax else {
            throw UsageError("\(flags.describe("client-threads")): must be at most \(EtcdConfiguration.clientThreadsMax)")
        }
        clientThreads = threads == 0 ? nil : Int(threads)
        sharesTurns = flags.bool("shared-turns")
        busyPollTime = flags.duration("busy-poll-time")
        guard busyPollTime >= .zero, busyPollTime <= .milliseconds(1) else {
            throw UsageError("\(flags.describe("busy-poll-time")): must be from 0 to 1ms")
        }
        backendBatchLimit = count("backend-batch-limit", flags, zeroMeans: 10_000)
        compactionBatchLimit = count("compaction-batch-limit", flags, zeroMeans: 1000)
        disarmsSpaceAlarm = flags.bool("auto-disarm-nospace")
        keepsBbolt = flags.isSet("keep-bbolt") ? flags.bool("keep-bbolt") : nil
        defragmentsByItself = flags.bool("auto-defrag")
        maxLearners = count("max-learners", flags, zeroMeans: 0)
        // A request with its overhead in the log must fit into 32-bit lengths too.
        let bytes = flags.uint("max-request-bytes")
        if bytes > 0 { maxRequestBytes = Int(min(bytes, 1 << 30)) }
        if maxRequestBytes != bytes { note("max-request-bytes", flags, "is not between 1 byte and 1 GiB and is treated as \(maxRequestBytes)") }
    }

    private static let clientThreadsMax: UInt64 = 64

    /// Zero and, as in etcd, negative mean the built-in value.
    private static func nonZero(_ value: Interval, or builtIn: Interval) -> Interval { value <= .zero ? builtIn : value }

    private mutating func setService(_ flags: FlagSettings) throws(UsageError) {
        enableGRPCGateway = flags.bool("enable-grpc-gateway")
        enablePprof = flags.bool("enable-pprof")
        logsInJSONByCertificate = flags.bool("json-cert-auth")
        guard !logsInJSONByCertificate || flags.bool("client-cert-auth") else {
            throw UsageError("\(flags.describe("json-cert-auth")) needs --client-cert-auth: without it, certificates do not identify users")
        }
        enableV2 = flags.bool("enable-v2")
        isV2Open = enableV2 && flags.isSet("enable-v2")
        corsOrigins = flags.list("cors").map(\.withoutOuterWhitespace)
        hostWhitelist = flags.list("host-whitelist").map(\.withoutOuterWhitespace)
        enableUI = flags.bool("enable-ui")
        isUIReadOnly = flags.bool("ui-read-only")
        clientHostNames = (listenClientURLs + listenClientHTTPURLs + advertiseClientURLs).filter { !$0.isUnix }.map(\.host)
        socketReusePort = flags.bool("socket-reuse-port")
        metrics = MetricsDetail(rawValue: flags.text("metrics")) ?? .basic
        if ![metrics.rawValue, ""].contains(flags.text("metrics")) { note("metrics", flags, "is neither basic nor extensive and counts as basic") }
        if !flags.text("experimental-enable-v2v3").isEmpty { note("experimental-enable-v2v3", flags, "has no effect") }
    }
}
