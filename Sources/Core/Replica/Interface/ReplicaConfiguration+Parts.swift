import Safeguards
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
        return part
    }

    var history: HistoryWatch.Configuration { .init(memberID: memberID, directory: directory, patience: patience, keepCommand: keepCommand) }

    var sites: SiteTracking.Configuration {
        var part = SiteTracking.Configuration(
            clusterID: clusterID, memberID: memberID, electionTicks: electionTicks, electionTimeout: electionTimeout,
            leaderSilenceMin: leaderSilenceMin, patience: patience)
        part.site = site
        part.neverLeads = neverLeads
        part.keepCommand = keepCommand
        return part
    }

    var corruption: CorruptionMonitor.Configuration {
        var part = CorruptionMonitor.Configuration(memberID: memberID, electionTicks: electionTicks, patience: patience)
        part.initialCorruptCheck = initialCorruptCheck
        part.corruptCheckInterval = corruptCheckInterval
        part.compactHashCheckInterval = compactHashCheckInterval
        return part
    }

    var space: SpaceConfiguration {
        SpaceConfiguration(
            maxRequestBytes: maxRequestBytes, disarmsSpaceAlarm: disarmsSpaceAlarm, electionTicks: electionTicks, patience: patience,
            requestTimeout: requestTimeout)
    }

    /// The command with which an operator keeps this member's data.
    private var keepCommand: String { "etcdctl \(clientURLs.first.map { "--endpoints=\($0) " } ?? "")cluster keep" }
}
