import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import Safeguards
import Storage

/// What one or more steps of the replica want done. The values say in which order: work of one kind is done in the order given, and
/// different kinds may be done in any order and with any delay.
package struct Effects: ~Copyable {
    /// Answers, by client loop.
    package var responses: [ResponseBuilder]
    /// For the log thread, in order.
    package var log: [LogWork] = []
    /// For the background thread, in order.
    package var background: [BackgroundWork] = []
    /// For peers, in order for each target. `after` names the log write that must be durable before the message leaves. Nil: it leaves
    /// at once. Otherwise it is queued behind that write.
    package var messages: [OutgoingMessage] = []
    /// Databases for members that have fallen behind. Each is answered with `Input.snapshotSent`, exactly once.
    package var snapshots: [SendSnapshotEffect] = []
    /// Questions to other members over HTTP. Each is answered with `Input.callAnswered`, exactly once, even if the member is unreachable.
    package var calls: [PeerCall] = []
    /// Slow computations. Each is answered with `Input.passwordDone`, exactly once.
    package var passwords: [PasswordWork] = []
    /// For the pool of readers. Each comes back as `Input.read`, exactly once. The replica does the work of one that has not run.
    package var reads: [ReadWork] = []
    /// For the log.
    package var slow: [SlowRequest] = []
    /// For the log: what an operator should know and do.
    package var warnings: [String] = []
    /// The same, for what does not end until an operator acts.
    package var errors: [String] = []
    /// How much longer than it may take the leader's last heartbeat has taken. Nil: it was in time.
    package var lateHeartbeat: Interval?
    /// The members to connect to: set at the start, and whenever they have changed.
    package var peers: PeerList?
    /// Has to be durable before the other effects are carried out. With `rejoinSeconds`, the member then starts again.
    package var siteMemory: Sitepb.Memory? { didSet { hasSiteMemory = siteMemory != nil } }
    /// Each turn asks, and to compare the value with nil would copy it.
    package private(set) var hasSiteMemory: Bool = false
    /// This member was removed from its cluster, and the others need nothing more from it. The process ends with status 0.
    package var stopped = false
    /// Set when the status has changed.
    package var status: ReplicaStatus?
    /// The replica cannot continue, and no other of these effects may be carried out: they may come from damaged data. The text says why, and
    /// what to do.
    package var fatal: String?

    package init(loops: Int, isAudited: Bool = false) {
        responses = (0..<loops).map { ResponseBuilder(loop: UInt8($0), isAudited: isAudited) }
    }

    package var isEmpty: Bool {
        log.isEmpty && background.isEmpty && messages.isEmpty && snapshots.isEmpty && calls.isEmpty && passwords.isEmpty && reads.isEmpty
            && peers == nil && !stopped && status == nil && fatal == nil && !hasSiteMemory && responses.allSatisfy(\.isEmpty)
    }
}

/// Work for the log thread.
package enum LogWork: Sendable {
    /// Entries, then the hard state. If the write asks for it, one sync makes both durable, and `Input.persisted` is the answer.
    case append(LogWrite, entries: [Entry])
    /// Makes the `.snap` file durable, then its record in the log. After that, the files that it replaces may be deleted.
    /// Later work need not wait for the file. All entries up to the snapshot's index are in earlier work.
    case saveSnapshot(RaftSnapshot)
    /// A snapshot from the leader replaces the whole log. Each step is durable before the next: the name of its database, which the next start
    /// looks for (`<hex16 of the index>.snap.db`), and the `.snap` file; the record of that and the hard state, which commits no entry after it;
    /// all later work. If entries came first, a start after a crash would find a gap in the log.
    case restore(RaftSnapshot, database: SnapshotFile, HardState)
}

/// Work for the background thread. Commits have priority over jobs. A job is answered with `Input.finished` and its number.
package enum BackgroundWork: Sendable {
    /// `isFinal`: the batch must survive a power loss once it is reported. A power loss may undo any other batch, which is then applied
    /// again from the log.
    case commit(CommitBatch, isFinal: Bool)
    case start(job: UInt64, Job)

    package enum Job: Sendable {
        case compact(CompactionJob)
        case hashKV(HashInputs)
        case hash
        case snapshot(through: Revision)
        case defragment
        /// The database file for a member that has fallen behind. It holds exactly the commits before this work, so that its view must be
        /// taken when the work arrives, even if another job is running.
        /// `hasV2Keys`: false if the text that goes with it has them.
        case exportForPeer(index: LogIndex, hasV2Keys: Bool)
        /// Imports the file into a new database, which then takes the present one's name. Readers of the old database can finish. Later
        /// commits go to the new one, which `DatabaseLoader.load` reads.
        case install(file: SnapshotFile, index: LogIndex, DatabaseLoader)

        /// It needs as much room on the disk as the database.
        package var copiesDatabase: Bool {
            switch self {
            case .snapshot, .defragment, .exportForPeer: true
            case .compact, .hashKV, .hash, .install: false
            }
        }
    }
}

/// How a job of the background thread ended.
package enum JobResult: Sendable {
    /// Nil if not all rows could be hashed.
    case compacted(hash: UInt32?)
    case hash(UInt32)
    case snapshot(SnapshotFile)
    case defragmented
    case installed(InstalledDatabase)
    case failed(String)
}

/// What the rest of the member may know about the replica, for `/version`, `/health` and metrics.
package struct ReplicaStatus: Sendable, Equatable {
    package struct Election: Sendable, Equatable {
        package var term: Term
        package var leader: MemberID
        /// Zero: this member has known none.
        package var former: MemberID
        /// Nil: this member does not know.
        package var cause: ElectionCause?

        package init(term: Term, leader: MemberID, former: MemberID, cause: ElectionCause?) {
            (self.term, self.leader, self.former, self.cause) = (term, leader, former, cause)
        }
    }

    /// The last one that this member has seen. A leader that it finds at its start may have been elected long before.
    package var election: Election?
    package var leader = MemberID.zero
    package var isLeader = false
    package var term = Term.zero
    /// The leader was lost moments ago. Calls that require one (`hasleader`) are still accepted.
    package var isElecting = false
    /// No leader has been known for three election timeouts. Streams that require one (`hasleader`) are to be ended.
    package var isLeaderless = false
    /// The disk of the log or of the database does not answer (`DiskWatch`).
    package var isDiskStalled = false
    /// Because of that, the member has long lacked entries that the cluster has. Watches are to be ended, so that they go on at another member.
    package var isLeftBehind = false
    /// The disk of the log is nearly full.
    package var isDiskLow = false
    /// How many members have other data than this one: they began with it and are refused, or they dispute this member's place.
    package var membersOfOtherOrigin = 0
    /// This member is in service, and so is a peer with another history.
    package var isInSplitBrain: Bool = false
    package var service: ServiceStatus = .starting
    /// The last one that this member knows of.
    package var takeover: Sitepb.Takeover?
    package var takeoverPhase: TakeoverPhase = .idle
    package var isLearner = false
    /// As a learner without `--learner-serves-clients`, it serves serializable ranges, status and snapshots only.
    package var isMereLearner = false
    /// Members that were removed. Their requests are refused.
    package var removedMembers: [MemberID] = []
    package var clusterVersion: Version?
    package var storageVersion: Version?
    /// As configured. Other leaders respect it too.
    package var maxClusterVersion: Version?
    /// Nil if no downgrade is in progress.
    package var downgradeTarget: Version?
    package var alarms: [Alarms.Alarm] = []
    package var members: [MemberRecord] = []
    /// Empty unless the cluster's users make them a risk.
    package var olderPeers: [OlderPeer] = []
    /// Whether reads and writes can be served: a leader is known and the member has caught up once.
    package var isReady = false

    package init() {}
}
