import Auth
import EtcdBase
import EtcdWire
import MVCC
import Raft
import Safeguards
import StateMachine
import Storage
import StoreV2

/// Counters for `/metrics`. The replica's thread reads them from time to time.
package struct ReplicaCounters: Sendable {
    package var appliedIndex: UInt64 = 0
    package var committedIndex: UInt64 = 0
    package var pendingProposals = 0
    package var failedProposals: UInt64 = 0
    /// Proposals that were certain to be lost, and so were made again or handed back to their proxy.
    package var repeatedProposals: UInt64 = 0
    /// Rounds of linearizable reads that Raft refused.
    package var failedReadIndexes: UInt64 = 0
    /// Rounds whose read index came too late or not at all.
    package var slowReadIndexes: UInt64 = 0
    package var puts: UInt64 = 0
    /// Bytes of keys and values.
    package var putBytes: UInt64 = 0
    package var deletes: UInt64 = 0
    package var ranges: UInt64 = 0
    package var transactions: UInt64 = 0
    package var leaseGrants: UInt64 = 0
    package var leaseRevocations: UInt64 = 0
    package var leaseRenewals: UInt64 = 0
    /// Proposals of the leader to end a lease whose time is over.
    package var leaseExpirations: UInt64 = 0
    package var leaseTTLs = Distribution(from: 1, count: 24)
    /// Requests that kept the replica busy for longer than expected.
    package var slowRequests: UInt64 = 0
    /// Heartbeats, one for each other member, that this leader sent a whole interval too late.
    package var lateHeartbeats: UInt64 = 0
    /// `RollbackOutlook.risk`.
    package var rollbackRisk: Int = 0
    /// What requests keep the replica busy for, and how long clients wait for the answers.
    package var work: RequestTimes?
    package var answers: RequestTimes?
    package var compactionPauses: Distribution?
    package var leaderChanges: UInt64 = 0
    package var learnerPromotions: UInt64 = 0
    /// By reason.
    package var refusedPromotions: [String: UInt64] = [:]
    package var snapshotsInstalled: UInt64 = 0
    /// This member has lost its database and waits for the leader's.
    package var isWithoutDatabase = false
    package var currentRevision: Int64 = 1
    package var compactRevision: Int64 = -1
    package var keys = 0
    package var databaseBytes: Int64 = 0
    package var databaseBytesInUse: Int64 = 0
    package var quotaUsedBytes: Int64 = 0
    package var openReaders = 0
    package var watchers = 0
    package var watchStreams = 0
    package var slowWatchers = 0
    package var sentEvents: UInt64 = 0
    package var pendingEvents = 0
    package var authRevision: UInt64 = 1
    package var quotas: [QuotaReport] = []
    package var standbys: [Etcdserverpb.Standby] = []
    /// Of the v2 API.
    package var v2 = V2Activity()
    package var v2Watchers = 0

    package init() {}
}

extension Replica {
    package var counters: ReplicaCounters {
        var counters = counted
        counters.puts = state.counted.puts
        counters.putBytes = state.counted.putBytes
        counters.deletes = state.counted.deletes
        counters.ranges = state.counted.ranges
        counters.transactions = state.counted.transactions
        counters.leaseGrants = state.counted.leaseGrants
        counters.leaseRevocations = state.counted.leaseRevocations
        counters.leaseTTLs = state.counted.leaseTTLs
        counters.work = meter.work
        counters.answers = meter.answers
        counters.compactionPauses = meter.compactionPauses
        counters.appliedIndex = state.applied.rawValue
        counters.committedIndex = raft.committed.rawValue
        counters.failedReadIndexes = reads.refused
        counters.slowReadIndexes = reads.late
        counters.pendingProposals = proposals.waitingClients
        counters.currentRevision = state.store.currentRevision
        counters.compactRevision = state.store.compactRevision
        counters.keys = state.store.keyCount
        counters.databaseBytes = state.store.backend.sizeBytes
        counters.databaseBytesInUse = state.store.backend.sizeInUseBytes
        counters.quotaUsedBytes = state.store.backend.dataBytes
        counters.watchers = watches.hub.watcherCount
        counters.watchStreams = watches.hub.streamCount
        counters.slowWatchers = watches.hub.slowWatcherCount
        counters.sentEvents = watches.hub.sentEvents
        counters.pendingEvents = watches.hub.pendingEvents
        counters.isWithoutDatabase = isWithoutDatabase
        counters.rollbackRisk = rollbackOutlook?.risk ?? 0
        counters.openReaders = state.store.backend.openReaders
        counters.authRevision = state.auth.revision
        counters.quotas = quotas.reports
        counters.standbys = standbys
        counters.v2 = state.v2.activity
        counters.v2Watchers = state.v2.watcherCount
        return counters
    }

    package var applyExpected: Interval { configuration.applyExpected }
    package var heartbeatInterval: Interval { configuration.tick }
    package var uncommittedDatabaseBytes: Int { state.store.backend.uncommittedBytes }

    /// The hosts with the most open watches.
    package func busiestWatchers(max: Int) -> [(host: String, use: WatchUse)] { Array(watches.hub.hosts.prefix(max)) }
}
