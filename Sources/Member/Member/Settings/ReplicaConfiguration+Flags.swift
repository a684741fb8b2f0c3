import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem
import Joining
import MemberFlags
import Membership
import Peer
import Replica
import StateMachine

extension ReplicaConfiguration {
    /// What the flags mean to the replica; identities are filled in at start.
    package init(_ flags: EtcdConfiguration) {
        self.init()
        name = flags.name
        clientURLs = flags.advertiseClientURLs.map(\.text)
        version = Release.etcdVersion
        maxRequestBytes = flags.maxRequestBytes
        maxTxnOps = Int(clamping: flags.maxTxnOperations)
        quotaBytes = flags.backendQuota ?? -1
        disarmsSpaceAlarm = flags.disarmsSpaceAlarm
        defragmentsByItself = flags.defragmentsByItself
        snapshotCount = flags.snapshotCount
        catchUpEntries = flags.snapshotCatchUpEntries
        tick = flags.heartbeatInterval
        electionTicks = Int(clamping: flags.electionTimeout.nanoseconds / max(1, flags.heartbeatInterval.nanoseconds))
        preVote = flags.preVote
        leaseCheckpointInterval = flags.featureGates[.leaseCheckpoint] ? .seconds(300) : nil
        storesLeaseCheckpoints = flags.featureGates[.leaseCheckpointPersist]
        initialElectionTickAdvance = flags.initialElectionTickAdvance
        commitInterval = flags.backendBatchInterval
        smallCommitInterval = flags.smallBatchInterval
        commitOperations = flags.backendBatchLimit
        progressInterval = flags.watchProgressNotifyInterval
        autoCompaction = flags.autoCompaction.rule
        tokenLifetime = flags.authTokenLifetime
        signsTokens = flags.signedTokens != nil
        applyExpected = flags.warningApplyDuration
        answerExpected = flags.warningUnaryRequestDuration
        stopwatch = { Clock.now }
        isV2Open = flags.isV2Open
        setClusterRules(flags)
        fit(to: .ofProcess)
    }

    private mutating func setClusterRules(_ flags: EtcdConfiguration) {
        strictReconfigurationCheck = flags.strictReconfigurationCheck
        maxLearners = flags.maxLearners
        maxClusterVersion = flags.maxClusterVersion.flatMap { Version($0 + ".0") }
        autoPromotionDelay = flags.learnerAutoPromotion
        servesAsLearner = flags.servesAsLearner
        var stated: StatedMembership = StatedMembership()
        if flags.settings?.hasDefault("initial-advertise-peer-urls") == false { stated.peerURLs = flags.advertisePeerURLs.map(\.text) }
        if flags.settings?.hasDefault("initial-cluster") == false {
            for founder in flags.initialCluster { stated.members[founder.name] = founder.peerURLs.map(\.text) }
        }
        // After `etcd-admin move`, the member corrects its URL itself.
        statedMembership = flags.credentials?.moves.isEmpty == false ? nil : stated
        (site, neverLeads) = (flags.site, flags.neverLeads)
        spareAfter = flags.spareAfter
        leaderPriority = flags.leaderPriority
        handsOverWhenSlow = flags.handsOverWhenSlow
        downgradeCheckInterval = flags.downgradeCheckInterval
        initialCorruptCheck = flags.featureGates[.initialCorruptCheck]
        corruptCheckInterval = flags.corruptCheckInterval
        compactHashCheckInterval = flags.compactHashCheckInterval
    }
}

extension EtcdConfiguration.AutoCompaction {
    var rule: AutoCompaction {
        switch self {
        case .off: .off
        case .periodic(let period): .periodic(period)
        case .revision(let count): .revision(count)
        }
    }
}

extension HTTPLimits {
    /// The receive limit leaves room beside the request for its envelope (limits.tsv, "gRPC receive limit").
    package init(_ flags: EtcdConfiguration, connections: ConnectionShares.Share) {
        self.init()
        messageBytesMax = flags.maxRequestBytes + 524_288
        bodyBytesMax = messageBytesMax
        concurrentStreamsMax = flags.maxConcurrentStreams
        connectionsMax = connections.connectionsMax
        sharedDescriptors = connections.descriptors
        keepaliveMinTime = flags.keepAliveMinTime
        // As in etcd, neither has an effect alone.
        if flags.keepAliveInterval > .zero, flags.keepAliveTimeout > .zero {
            (keepaliveInterval, keepaliveTimeout) = (flags.keepAliveInterval, flags.keepAliveTimeout)
        }
        fit(to: .ofProcess)
    }
}

extension PeerLimits {
    package init(_ flags: EtcdConfiguration, connections: ConnectionShares.Share) {
        self.init()
        connectionsMax = connections.connectionsMax
        sharedDescriptors = connections.descriptors
        readTimeout = flags.raftReadTimeout
        writeTimeout = flags.raftWriteTimeout
        heartbeatInterval = flags.heartbeatInterval
        acknowledgementTimeout = min(writeTimeout, max(acknowledgementTimeout, flags.electionTimeout.scaled(by: 2)))
        // Operators raise the election timeout for slow links, as with etcd.
        dialTimeout = max(dialTimeout, flags.peerDialTimeout)
        callTimeout = max(callTimeout, .seconds(3) + flags.electionTimeout.scaled(by: 2))
        fit(to: .ofProcess, requestBytes: flags.maxRequestBytes)
    }
}
