import CommandLine
import EtcdBase
import EtcdSystem

extension EtcdConfiguration {
    /// How a member without data finds the others when no flag lists them.
    package enum Discovery: Sendable, Equatable {
        /// By the DNS records of a domain, whose names may have a suffix.
        case dns(domain: String, suffix: String)
        /// By a token in the v2 API of an etcd cluster or a discovery service. The text is the URL as it was given: members' ids depend on it.
        case url(String, proxy: WebAddress?)
        /// By a token in the v3 API of either.
        case registry(Registry)
        /// There is a cluster, in which the member adds itself.
        case cluster(RunningCluster)
    }

    /// Where a member without data adds itself (`--join`).
    package struct RunningCluster: Sendable, Equatable {
        /// As they were given: the first one is that of the founder.
        package var peerURLs: [TransportURL]
        /// Empty: the cluster has no users, or a client certificate names one.
        package var user = ""
        package var password = ""
        /// Nil: this member never founds the cluster.
        package var foundingFile: String?
        package var statefulSet: String?

        /// Empty if there is no such file.
        package var foundingText: String { foundingFile.flatMap { try? Files.readStream($0) }.map { String(decoding: $0, as: UTF8.self) } ?? "" }
    }

    /// The settings with which this member bootstraps a cluster of one.
    package func foundingAlone(token: String) -> EtcdConfiguration {
        var founding: EtcdConfiguration = self
        founding.discovery = nil
        founding.initialCluster = [Member(name: name, peerURLs: advertisePeerURLs)]
        founding.initialClusterState = .new
        founding.initialClusterToken = token
        return founding
    }

    /// The v3 API through which members find each other, and how to reach it.
    package struct Registry: Sendable, Equatable {
        package var token = ""
        package var endpoints: [String] = []
        package var user = ""
        package var password = ""
        package var authoritiesFile: String?
        package var certificateFile: String?
        package var keyFile: String?
        package var trustsAnyServer = false
        /// Endpoints without a scheme use TLS.
        package var isTLSDefault = false
        package var dialTimeout = Interval.seconds(2)
        package var requestTimeout = Interval.seconds(5)
        package var keepaliveTime = Interval.seconds(2)
        package var keepaliveTimeout = Interval.seconds(6)

        package init() {}
    }

    mutating func setDiscovery(_ flags: FlagSettings) throws(UsageError) {
        let ways = ["initial-cluster", "discovery", "discovery-endpoints", "discovery-srv", "join"].filter {
            // In a file, as in etcd, the default of initial-cluster counts as not given.
            flags.isSet($0) && !flags.setting($0).text.isEmpty && !(flags.isFromFile && flags.hasDefault($0))
        }
        if ways.count > 1 {
            throw UsageError(
                "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery\", \"discovery-endpoints\", "
                    + "\"discovery-srv\" or \"join\": \(ways.map { flags.describe($0) }.joined(separator: ", "))")
        }
        let registryFlags = ["token", "endpoints", "cert", "key", "cacert", "user", "password"].map { "discovery-" + $0 }.filter {
            !flags.setting($0).text.isEmpty
        }
        if let first = registryFlags.first, !flags.text("discovery-proxy").isEmpty {
            throw UsageError("--discovery-proxy is for --discovery, and --\(first) for --discovery-endpoints; they cannot be set together")
        }
        guard flags.text("discovery-token").isEmpty == flags.list("discovery-endpoints").isEmpty else {
            throw UsageError("both --discovery-token and --discovery-endpoints must be set")
        }
        if !flags.text("discovery-srv").isEmpty {
            discovery = .dns(domain: flags.text("discovery-srv"), suffix: flags.text("discovery-srv-name"))
        } else if !flags.text("discovery").isEmpty {
            discovery = try EtcdConfiguration.url(flags)
        } else if !flags.text("discovery-token").isEmpty {
            discovery = .registry(try Registry(flags))
        } else if !flags.list("join").isEmpty {
            discovery = .cluster(try RunningCluster(flags))
        }
        fallsBackToProxy = flags.text("discovery-fallback") == "proxy"
        let mustBootstrap: Bool = flags.isSet("initial-cluster-state") && initialClusterState == .new
        let joinsByList: Bool = ways == ["initial-cluster"] && !mustBootstrap
        joinsWhenAdded = flags.bool("join-when-added") && joinsByList
        awaitsSetup = flags.bool("join-when-added") && ways.isEmpty && !flags.isSet("name") && !flags.isSet("initial-advertise-peer-urls")
        // This is no error, since a user's Compose file may give our fourth member another way to join.
        if flags.bool("join-when-added"), !joinsByList, !awaitsSetup {
            notes.append("\(flags.describe("join-when-added")) has no effect without --initial-cluster, or with --initial-cluster-state=new")
        }
        if !flags.text("join-stateful-set").isEmpty, flags.list("join").isEmpty {
            notes.append("\(flags.describe("join-stateful-set")) has no effect without --join")
        }
        guard discovery != nil else { return }
        initialCluster = [Member(name: name, peerURLs: advertisePeerURLs)]
        if initialClusterState == .existing, flags.text("discovery-srv").isEmpty, flags.list("join").isEmpty, !hasLog {
            throw UsageError(
                "\(flags.describe("initial-cluster-state")): a token is for the members that bootstrap a cluster; to join an existing cluster, add "
                    + "the member (etcdctl member add) and give it --initial-cluster")
        }
    }

    private static func url(_ flags: FlagSettings) throws(UsageError) -> Discovery {
        let text = flags.text("discovery")
        do throws(TransportURLError) {
            guard !(try WebAddress(text, allowsSockets: true)).path.isEmpty else {
                throw TransportURLError(reason: "the token is missing after the host; get a new token from <service>/new?size=3")
            }
        } catch { throw UsageError("\(flags.describe("discovery")): \(error.reason)") }
        let proxy = flags.text("discovery-proxy")
        guard !proxy.isEmpty else { return .url(text, proxy: nil) }
        do throws(TransportURLError) { return .url(text, proxy: try WebAddress(proxy.contains("://") ? proxy : "http://" + proxy)) } catch {
            throw UsageError("\(flags.describe("discovery-proxy")): invalid proxy address: \(error.reason)")
        }
    }
}

extension EtcdConfiguration.RunningCluster {
    fileprivate init(_ flags: FlagSettings) throws(UsageError) {
        peerURLs = []
        for text in flags.list("join") {
            do throws(TransportURLError) { peerURLs.append(try TransportURL(text)) } catch {
                throw UsageError("\(flags.describe("join")): \(error.reason)")
            }
        }
        if !flags.text("join-user").isEmpty {
            let login = flags.text("join-user").split(separator: ":", maxSplits: 1).map(String.init)
            guard login.count == 2 else { throw UsageError("--join-user needs a name and a password: write --join-user=name:password") }
            (user, password) = (login[0], login[1])
        }
        if !flags.text("join-founding-file").isEmpty { foundingFile = flags.text("join-founding-file") }
        if !flags.text("join-stateful-set").isEmpty { statefulSet = flags.text("join-stateful-set") }
    }
}

extension EtcdConfiguration.Registry {
    fileprivate init(_ flags: FlagSettings) throws(UsageError) {
        token = flags.text("discovery-token")
        endpoints = flags.list("discovery-endpoints")
        if endpoints.contains(where: { $0.allSatisfy(\.isWhitespace) }) {
            throw UsageError("\(flags.describe("discovery-endpoints")): --discovery-endpoints must not contain empty endpoints")
        }
        let login = flags.text("discovery-user").split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        user = login.first ?? ""
        password = flags.text("discovery-password").isEmpty ? login.dropFirst().first ?? "" : flags.text("discovery-password")
        // etcd's client would ask for it on the terminal, which a member seldom has.
        guard user.isEmpty == password.isEmpty else {
            throw UsageError("--discovery-user needs a password, and --discovery-password a user: write --discovery-user=name:password")
        }
        func file(_ name: String) -> String? { flags.text(name).isEmpty ? nil : flags.text(name) }
        (authoritiesFile, certificateFile, keyFile) = (file("discovery-cacert"), file("discovery-cert"), file("discovery-key"))
        trustsAnyServer = flags.bool("discovery-insecure-skip-tls-verify")
        let hasFiles = authoritiesFile != nil || certificateFile != nil || keyFile != nil
        isTLSDefault = hasFiles || trustsAnyServer || !flags.bool("discovery-insecure-transport")
        dialTimeout = flags.duration("discovery-dial-timeout")
        requestTimeout = flags.duration("discovery-request-timeout")
        keepaliveTime = flags.duration("discovery-keepalive-time")
        keepaliveTimeout = flags.duration("discovery-keepalive-timeout")
        for name in ["dial-timeout", "request-timeout"] where flags.duration("discovery-" + name) <= .zero {
            throw UsageError("\(flags.describe("discovery-" + name)): must be more than 0")
        }
    }
}
