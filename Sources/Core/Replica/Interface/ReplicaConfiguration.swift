import EtcdBase
import EtcdWire
import Histories
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine

/// The bounds and choices of a replica that flags and tests set (CONTRIBUTING H15).
package struct ReplicaConfiguration: Sendable {
    package var clusterID = ClusterID.zero
    package var memberID = MemberID.zero
    package var name = "default"
    package var clientURLs: [String] = []
    /// With which data this member's cluster began; nil if that is not known.
    package var origin: Origin?
    /// The database was a Go member's until this start.
    package var takesOverFromEtcd: Bool = false
    /// Upstream etcd was the last to run on this data directory.
    package var isFirstImport: Bool = false
    /// The member does not begin to serve beside an `OlderPeer` (without `--unsafe-allow-older-peers`).
    package var refusesOlderPeers: Bool = false
    /// As at the start. `RollbackTracking` knows the present state.
    package var bbolt: BboltState = .off
    /// The release whose behaviour and formats we implement.
    package var version = Version(3, 6, 0)

    /// The v2 API stays open to everybody when authentication is enabled for v3 alone (`--enable-v2`).
    package var isV2Open = false
    /// Bytes of one encoded raft request (`--max-request-bytes`).
    package var maxRequestBytes = 1_572_864
    /// Operations of one branch of a transaction (`--max-txn-ops`).
    package var maxTxnOps = 128
    /// Bytes of the database; 0 or less: no quota (`--quota-backend-bytes`).
    package var quotaBytes: Int64 = 2_147_483_648
    /// The space alarm of this member ends by itself when there is room again (`--auto-disarm-nospace`).
    package var disarmsSpaceAlarm = true
    /// The member shrinks its file when much of it is free (`--auto-defrag`).
    package var defragmentsByItself = true
    /// A raft snapshot is made after more than this number of entries (`--snapshot-count`).
    package var snapshotCount: UInt64 = 10_000
    /// Entries kept in memory behind a snapshot for slow followers (`--snapshot-catchup-entries`).
    package var catchUpEntries: UInt64 = 5_000
    /// A snapshot is also made after so many bytes of entries, and no more of them are kept behind it.
    package var logBytesMax = Int.max
    /// The same for the disk's sake: two segments, so that the five of `--max-wals` hold all that is needed.
    package var snapshotBytes: Int = 128_000_000
    /// Entries that every member has leave memory before that, as far as so many bytes of the log remain.
    package var sharedLogBytes = 1 << 20
    /// While a follower gets the database, the log keeps the entries that it will need up to this size, or the database's if that is larger.
    package var catchUpBytes = 64 << 20
    /// And never more than this, however large the database is.
    package var catchUpBytesMax = Int.max
    /// One raft tick (`--heartbeat-interval`).
    package var tick = Interval.milliseconds(100)
    /// Ticks without a leader before an election (`--election-timeout` / `--heartbeat-interval`).
    package var electionTicks = 10
    /// How long a leader may keep the news of a commit for its next entries (`CommitNews`). Zero: it tells the followers at once.
    package var commitNewsWait = Interval.zero
    /// A campaign first asks whether it could win (`--pre-vote`).
    package var preVote = true
    /// At start, most of the first election timeout is skipped once a majority is connected
    /// (`--initial-election-tick-advance`).
    package var initialElectionTickAdvance = true
    /// Bytes of entries in one message to a follower.
    package var messageBytesMax = 1 << 20
    /// Messages to one follower that may be unanswered.
    package var inflightMessagesMax = 512
    /// Bytes of entries in those messages.
    package var inflightBytesMax: Int = .max
    /// Bytes of entries that one turn applies, and of the changes that they make. Those stay in memory until the turn ends.
    package var appliedBytesMax: Int = 64 << 20
    /// No entry is applied while the rows that the database has yet to commit take more memory.
    package var overlayBytesMax: Int = .max
    /// Entries that wait for this member's disk may always take so much memory, and more while it is free (`BacklogLimit`).
    package var backlogBytes: Int = 256 << 20
    /// Bytes of proposals that may wait to be committed.
    package var uncommittedBytesMax = 1 << 28
    /// Rounds of linearizable reads that may wait for a leader or for its answer.
    package var readRoundsMax = 1 << 16
    /// Renewals of leases, and questions about them, that may wait for a leader or for its answer.
    package var forwardedLeaseCallsMax = 1 << 16
    /// The leader does not raise the cluster's version above this (`--max-cluster-version`); nil: as high as the members can.
    package var maxClusterVersion: Version?
    /// Refuse changes of the membership that would lose the quorum (`--strict-reconfig-check`).
    package var strictReconfigurationCheck = true
    /// Learners that the cluster may have (`--max-learners`). It must be the same on all members, since it is checked when an entry is
    /// applied.
    package var maxLearners = 1
    /// The leader promotes a learner that has kept up for this long (`--learner-auto-promote`); nil: it does not.
    package var autoPromotionDelay: Interval?
    /// As a learner, this member serves all calls (`--learner-serves-clients`).
    package var servesAsLearner = false
    /// As a learner, this member takes the place of a voter that has been silent for so long (`--spare-after`); zero: it does not.
    package var spareAfter = Interval.zero
    /// A leader hands over to a healthy voter with a higher one (`--leader-priority`).
    package var leaderPriority: UInt64 = 0
    /// Where this member stands (`--site`); empty if the cluster has no sites.
    package var site: String = ""
    /// As the leader, this member hands over at once (`--never-lead`).
    package var neverLeads: Bool = false
    /// A leader that is there is heard more often than this.
    var leaderSilenceMin: Interval { tick.scaled(by: 3) }
    /// Other machines can dial its peer address.
    package var mayBeClaimed: Bool = false
    /// How long a starting member waits at most to hear from its peers before it serves. Zero if a forced start has already waited.
    package var listeningTime: Interval = Disputes.listeningTime
    /// The number of its data directory (`Incarnations`).
    package var directory: UInt64?
    /// The membership that the flags describe, to be compared with the stored membership. Nil: there is nothing to compare.
    package var statedMembership: StatedMembership?
    /// What earlier processes have stored (`Effects.siteMemory`).
    package var siteMemory: Sitepb.Memory = Sitepb.Memory()
    /// As the leader, this member hands over when its disk is much slower than the others' (`--slow-leader-handover`).
    package var handsOverWhenSlow = false
    /// Memory for the outcomes of the proxies' calls.
    package var outcomeBytesMax = 8 << 20
    /// How often the leader checks whether a downgrade is complete (`--downgrade-check-time`).
    package var downgradeCheckInterval = Interval.seconds(5)
    /// Compare the data with the other members' before serving (`--experimental-initial-corrupt-check`).
    package var initialCorruptCheck = false
    /// How often the leader compares the whole data with the others' (`--corrupt-check-time`); nil: never.
    package var corruptCheckInterval: Interval?
    /// How often the leader compares the hashes that compactions have made (`--compact-hash-check-time`); nil: never.
    package var compactHashCheckInterval: Interval? = .seconds(60)
    /// How often the remaining time of a long lease is written to the log, for the next leader
    /// (`--experimental-enable-lease-checkpoint`); nil: never.
    package var leaseCheckpointInterval: Interval?
    /// Lease checkpoints go into the database at cluster versions below 3.6 too (`--experimental-enable-lease-checkpoint-persist`).
    package var storesLeaseCheckpoints = false
    /// Writes are handed to the database after this time (`--backend-batch-interval`) …
    package var commitInterval = Interval.milliseconds(100)
    /// … or when there are this many (`--backend-batch-limit`).
    package var commitOperations = 10_000
    /// A batch of so many bytes does not wait either. The log's syncs queue behind what a commit writes.
    package var commitBytes = 3 << 20
    /// A batch below `smallCommitBytes` waits so long instead, if that is longer. Its writes are durable in the log, and a commit has a high fixed cost.
    package var smallCommitInterval = Interval.zero
    package var smallCommitBytes = 512 << 10
    /// Batches that may wait for the database. Above that, writes stay in the open batch.
    package var commitsInFlight = 2
    /// The time between progress notifications of a watch (`--watch-progress-notify-interval`).
    package var progressInterval = Interval.seconds(600)
    /// Bytes of answers that the clients of one loop have not read. Above that, ranges are refused.
    package var answerBytesMax = 1 << 30
    /// A listing of v2 keys is made in one piece, while nobody else is served. A longer one is refused.
    package var v2ListingBytesMax = 32 << 20
    /// A longer text of the v2 store holds the members only: in a `.snap` file of this member, which is written every so many entries …
    package var ownV2SnapshotBytesMax = 4 << 20
    /// … and in a snapshot for another member. A member of etcd 3.5 then lacks the v2 keys.
    package var sentV2SnapshotBytesMax = 256 << 20
    /// The answers to one turn's requests are made at once up to this size, which takes a few milliseconds. The rest, and longer ones, are
    /// made piece by piece, in fair turns among the clients. A longer one is sent in parts …
    package var answerBytesAtOnce = 4 << 20
    /// … of about this size.
    package var answerPartBytes = 1 << 20
    /// Memory for all answers that are being made and not sent yet. Above that, they keep hardly more than where they are.
    package var answerBytesInMaking = 64 << 20
    /// Threads that read the rows of long answers.
    package var readers: Int = 2
    /// A slice of `du` or a search in a short turn, in the unit of `UsageCursor`: about 15 µs.
    package var scanSliceEffort = 768
    /// When one turn has made so much for a loop, even single rows are read later, in fair turns.
    package var answerBytesPerTurn = Int.max
    /// Bytes of events that one turn encodes, and that it copies for their watchers.
    package var eventBytesPerTurn = 8 << 20
    /// So many watchers get a slice of the history together. For clients of JSON it becomes a copy each.
    package var watchersPerSlice = WatchLimits().sliceWatchers
    package var watchRevisionsAtOnce: Int = WatchLimits().revisionsAtOnce
    /// Bytes of a watch stream's responses that may be on their way to the client.
    package var watchStreamBytes = 1 << 20

    /// The replica is not to be busy for longer with one request (`--warning-apply-duration`).
    package var applyExpected = Interval.milliseconds(100)
    /// A client is not to wait longer for an answer (`--warning-unary-request-duration`).
    package var answerExpected = Interval.milliseconds(300)
    /// Measures what requests cost. Nothing that the replica decides may depend on it. Nil: it is not measured.
    package var stopwatch: (@Sendable () -> Instant)?

    package var freeMemory: FreeMemory = .init()

    package var autoCompaction = AutoCompaction.off
    /// This member signs the tokens that it gives out (`--auth-token jwt,…`). Otherwise they are made from the log.
    package var signsTokens = false
    /// How long a token from the log lives after its last use (`--auth-token-ttl`).
    package var tokenLifetime = Interval.seconds(300)
    /// The member enables authentication with this password for root, and serves nobody without a login (`ETCD_ROOT_PASSWORD`).
    package var rootPasswordHash: [UInt8]?

    package init() {}

    var raft: RaftConfiguration {
        var raft = RaftConfiguration(
            id: memberID, electionTicks: electionTicks, preVote: preVote, messageBytesMax: messageBytesMax,
            inflightMessagesMax: inflightMessagesMax, uncommittedBytesMax: uncommittedBytesMax, readsPendingMax: readRoundsMax)
        raft.inflightBytesMax = inflightBytesMax
        raft.appliedBytesMax = appliedBytesMax
        return raft
    }

    package var electionTimeout: Interval { tick.scaled(by: Int64(electionTicks)) }
    /// After this time a client gets "request timed out": 5 s and two election timeouts, as with etcd.
    package var requestTimeout: Interval { .seconds(5) + electionTimeout.scaled(by: 2) }
    /// After so long without a leader, or without an answer of its disk, a member no longer lets requests wait for them.
    package var patience: Interval { electionTimeout.scaled(by: 3) }

    /// In seconds: 1.5 election timeouts, rounded up.
    package var minimumLeaseTTL: Int64 { (electionTimeout.milliseconds * 3 + 1999) / 2000 }
}
