import Cluster
import EtcdBase

// What the replica's parts keep of `ReplicaConfiguration`, which describes the fields. None keeps all of it (CONTRIBUTING H29).

extension ReplicatedState {
    struct Configuration {
        let clusterID: ClusterID
        let memberID: MemberID
        let name: String
        let clientURLs: [String]
        let site: String
        let neverLeads: Bool
        let version: Version
        var origin: Origin?
        let bbolt: BboltState
        let takesOverFromEtcd: Bool
        var quotaBytes: Int64
        let maxRequestBytes: Int
        let maxLearners: Int
        let autoCompaction: AutoCompaction
        let defragmentsByItself: Bool
        let disarmsSpaceAlarm: Bool
        let storesLeaseCheckpoints: Bool
        let rootPasswordHash: [UInt8]?
        let electionTicks: Int
        let patience: Interval

        init(_ all: ReplicaConfiguration) {
            clusterID = all.clusterID
            memberID = all.memberID
            name = all.name
            clientURLs = all.clientURLs
            site = all.site
            neverLeads = all.neverLeads
            version = all.version
            origin = all.origin
            bbolt = all.bbolt
            takesOverFromEtcd = all.takesOverFromEtcd
            quotaBytes = all.quotaBytes
            maxRequestBytes = all.maxRequestBytes
            maxLearners = all.maxLearners
            autoCompaction = all.autoCompaction
            defragmentsByItself = all.defragmentsByItself
            disarmsSpaceAlarm = all.disarmsSpaceAlarm
            storesLeaseCheckpoints = all.storesLeaseCheckpoints
            rootPasswordHash = all.rootPasswordHash
            electionTicks = all.electionTicks
            patience = all.patience
        }
    }
}

extension SiteTracking {
    struct Configuration {
        let clusterID: ClusterID
        let memberID: MemberID
        let site: String
        let neverLeads: Bool
        let electionTicks: Int
        let electionTimeout: Interval
        let leaderSilenceMin: Interval
        let patience: Interval
        /// The command with which an operator keeps this member's data.
        let keepCommand: String

        init(_ all: ReplicaConfiguration) {
            keepCommand = "etcdctl \(all.clientURLs.first.map { "--endpoints=\($0) " } ?? "")cluster keep"
            clusterID = all.clusterID
            memberID = all.memberID
            site = all.site
            neverLeads = all.neverLeads
            electionTicks = all.electionTicks
            electionTimeout = all.electionTimeout
            leaderSilenceMin = all.leaderSilenceMin
            patience = all.patience
        }
    }
}

extension CorruptionMonitor {
    struct Configuration {
        let memberID: MemberID
        let corruptCheckInterval: Interval?
        let compactHashCheckInterval: Interval?
        let electionTicks: Int
        let patience: Interval

        init(_ all: ReplicaConfiguration) {
            memberID = all.memberID
            corruptCheckInterval = all.corruptCheckInterval
            compactHashCheckInterval = all.compactHashCheckInterval
            electionTicks = all.electionTicks
            patience = all.patience
        }
    }
}
