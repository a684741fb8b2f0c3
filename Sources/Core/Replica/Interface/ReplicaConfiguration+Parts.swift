import Cluster
import EtcdBase
import StateMachine

// What the replica's parts keep of `ReplicaConfiguration`, which describes the fields. None keeps all of it (CONTRIBUTING H29).

extension ReplicaConfiguration {
    var state: ReplicatedState.Configuration {
        var part = ReplicatedState.Configuration()
        part.clusterID = clusterID
        part.memberID = memberID
        part.name = name
        part.clientURLs = clientURLs
        part.site = site
        part.neverLeads = neverLeads
        part.version = version
        part.origin = origin
        part.keepsBbolt = bbolt.isKept
        part.takesOverFromEtcd = takesOverFromEtcd
        part.quotaBytes = quotaBytes
        part.maxLearners = maxLearners
        part.autoCompaction = autoCompaction
        part.defragmentsByItself = defragmentsByItself
        part.minimumLeaseTTL = minimumLeaseTTL
        part.leaseCheckpointInterval = leaseCheckpointInterval
        part.storesLeaseCheckpoints = storesLeaseCheckpoints
        part.tokenLifetime = tokenLifetime
        part.demandsLogin = rootPasswordHash != nil
        part.maxRequestBytes = maxRequestBytes
        part.disarmsSpaceAlarm = disarmsSpaceAlarm
        part.electionTicks = electionTicks
        part.patience = patience
        return part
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
