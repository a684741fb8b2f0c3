import CommandLine
import EtcdBase
import EtcdSystem

/// The configuration of a member: every setting of `etcd` with its type, and with built-in values in place of zeros.
///
/// Plain data, made and checked by `EtcdInvocation`.
package struct EtcdConfiguration: Sendable {
    package struct Member: Sendable, Equatable {
        package let name: String
        package let peerURLs: [TransportURL]

        package init(name: String, peerURLs: [TransportURL]) {
            self.name = name
            self.peerURLs = peerURLs
        }
    }

    package enum ClusterState: String, Sendable {
        case new, existing
    }

    package enum AutoCompaction: Sendable, Equatable {
        case off
        /// Keeps the history of this period.
        case periodic(Interval)
        /// Keeps this many revisions.
        case revision(Int64)
    }

    package enum MetricsDetail: String, Sendable {
        case basic, extensive
    }

    /// What it was made of; nil for all defaults.
    package internal(set) var settings: FlagSettings?
    /// Warnings about values that are not used as they are written.
    var notes: [String] = []

    package var name = "default"
    package var dataDirectory = "default.etcd"
    /// Nil: inside the data directory.
    package var walDirectory: String?

    package var listenPeerURLs: [TransportURL] = []
    package var listenClientURLs: [TransportURL] = []
    package var listenMetricsURLs: [TransportURL] = []
    /// Those that take everything but gRPC. Empty: `listenClientURLs` take both.
    package var listenClientHTTPURLs: [TransportURL] = []
    package var advertisePeerURLs: [TransportURL] = []
    package var advertiseClientURLs: [TransportURL] = []

    /// The founding members, by name; only a member without data uses them, see `checkBootstrap`.
    package var initialCluster: [Member] = []
    package var initialClusterState = ClusterState.new
    /// The member starts only when the cluster lists it.
    package var joinsWhenAdded: Bool = false
    package var initialClusterToken = "etcd-cluster"
    /// How to find the founding members; nil: `initialCluster` has them.
    package var discovery: Discovery?
    /// A member that comes too late for its token becomes a proxy.
    package var fallsBackToProxy = false
    /// Nil: this is a member.
    package var proxy: ProxyRole?
    package var forceNewCluster = false
    /// A forced start also raises the revision. No flag sets this: a pod decides it (`PodRules.forceRaisesRevision`).
    package var forceRaisesRevision: Bool = false
    package var strictReconfigurationCheck = true
    package var maxLearners = 1
    package var disarmsSpaceAlarm = true
    package var defragmentsByItself = true
    /// Nil: the data directory decides.
    package var keepsBbolt: Bool?
    package var isInCompatImage: Bool = false
    /// Nil: learners are promoted only on request.
    package var learnerAutoPromotion: Interval?
    package var servesAsLearner = false
    /// Empty: the cluster has no sites.
    package var site: String = ""
    package var neverLeads: Bool = false
    /// Zero: the member is no spare.
    package var spareAfter = Interval.zero
    package var leaderPriority: UInt64 = 0
    package var handsOverWhenSlow = false
    /// As major.minor; nil: the highest version that all members support.
    package var maxClusterVersion: String?
    package var downgradeCheckInterval = Interval.seconds(5)
    /// Nil: never.
    package var corruptCheckInterval: Interval?
    /// Nil: never.
    package var compactHashCheckInterval: Interval? = .seconds(60)

    package var heartbeatInterval = Interval.milliseconds(100)
    package var electionTimeout = Interval.milliseconds(1000)
    package var initialElectionTickAdvance = true
    package var featureGates = FeatureGates()
    package var preVote = true
    /// Timeouts of connections between members.
    package var raftReadTimeout = Interval.seconds(5)
    package var raftWriteTimeout = Interval.seconds(5)

    /// A snapshot is made when more entries than this were applied since the last one.
    package var snapshotCount: UInt64 = 10_000
    package var snapshotCatchUpEntries: UInt64 = 5000
    /// 0: all.
    package var maxSnapshots: UInt64 = 5
    /// 0: all.
    package var maxWALs: UInt64 = 5
    package var unsafeNoFsync = false
    /// `--unsafe-allow-older-peers`
    package var allowsOlderPeers: Bool = false

    /// Bytes; nil: no quota.
    package var backendQuota: Int64? = 2 << 30
    package var backendBatchInterval = Interval.milliseconds(100)
    /// For a batch of few bytes.
    package var smallBatchInterval = Interval.seconds(1)
    package var backendBatchLimit = 10_000
    package var compactionBatchLimit = 1000
    package var compactionSleepInterval = Interval.milliseconds(10)
    package var autoCompaction = AutoCompaction.off

    package var maxTxnOperations: UInt64 = 128
    package var maxRequestBytes = 1_572_864
    package var maxConcurrentStreams = UInt32.max
    /// Nil: by the number of processors.
    package var clientThreads: Int?
    /// Zero: threads sleep at once.
    package var busyPollTime = Interval.microseconds(100)
    /// Whether threads take each other's turns while little is going on (ARCHITECTURE §4).
    package var sharesTurns = true
    package var keepAliveMinTime = Interval.seconds(5)
    /// Zero or less, here or in the timeout: both have no effect.
    package var keepAliveInterval = Interval.seconds(7200)
    package var keepAliveTimeout = Interval.seconds(20)
    package var watchProgressNotifyInterval = Interval.seconds(600)
    package var warningApplyDuration = Interval.milliseconds(100)
    package var warningUnaryRequestDuration = Interval.milliseconds(300)

    /// For clients and scrapers.
    package var clientSecurity = TransportSecurity()
    package var peerSecurity = TransportSecurity()
    /// For how long a certificate is valid that the member makes for itself.
    package var selfSignedYears: UInt64 = 1
    /// Of tokens from the log, after their last use.
    package var authTokenLifetime = Interval.seconds(300)
    /// Nil: tokens are taken from the log.
    package var signedTokens: SignedTokenSettings?
    /// False with an empty `--auth-token`: no password is accepted, and only certificates name users.
    package var acceptsPasswords = true
    /// Each step doubles the time that the hash of a password takes.
    package var bcryptCost = 10
    /// In bytes.
    package var minPasswordLength = 0
    /// With it the member serves nobody without a login.
    package var rootPassword: RootPassword?
    /// For the log: which defaults of another image apply, and why.
    package var imageNote: String?
    /// Nil: there is no audit log.
    package var auditLog: String?
    package var auditLogRules = RollingFileRules()

    /// Nil: no call is traced.
    package var tracing: Tracing?

    package var enableGRPCGateway = true
    package var enablePprof: Bool = false
    /// Nil unless `etcd-admin init` or `join` has set this member up.
    package var credentials: MachineCredentials?
    /// The member neither founds a cluster nor joins one by itself. It waits until `etcd-admin` has given it credentials and data.
    package var awaitsSetup: Bool = false
    package var logsInJSONByCertificate = false
    /// `--cors` and `--host-whitelist` as they were given: empty by default, and with their stars.
    package var corsOrigins: [String] = []
    package var hostWhitelist: [String] = []
    package var enableV2 = true
    /// `--enable-v2` was given: the v2 API stays open to everybody when authentication is enabled for v3.
    package var isV2Open = false
    package var enableUI = false
    package var isUIReadOnly = false
    /// The hosts of the client URLs.
    package var clientHostNames: [String] = []
    package var socketReusePort = false
    package var metrics = MetricsDetail.basic
    package var log = Log()

    /// All defaults: the configuration of `etcd` without arguments. For tests; `EtcdInvocation` makes all others.
    package init() {
        listenPeerURLs = EtcdConfiguration.localhost(2380)
        advertisePeerURLs = EtcdConfiguration.localhost(2380)
        listenClientURLs = EtcdConfiguration.localhost(2379)
        advertiseClientURLs = EtcdConfiguration.localhost(2379)
        initialCluster = [Member(name: name, peerURLs: advertisePeerURLs)]
    }

    private static func localhost(_ port: Int) -> [TransportURL] { (try? TransportURL.list("http://localhost:\(port)")) ?? [] }
}
