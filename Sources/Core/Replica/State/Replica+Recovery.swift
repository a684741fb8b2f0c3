import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// The log that a member starts with: its founding entries if it is new, otherwise its log after its newest `.snap` file.
package struct FoundLog: Sendable {
    /// The `.snap` file after which the log begins. Nil if it begins at index 0.
    package var snapshot: RaftSnapshot?
    /// The entries after `snapshot`, without a gap.
    package var entries: [Entry]
    package var state: HardState
    package var memberID: MemberID
    package var clusterID: ClusterID
    /// The members of a running cluster that this one joins. It connects to them until the log has named them.
    package var remotes: [ClusterMember]
    /// What binds a member that has lost its database (`withoutDatabase`).
    package internal(set) var retained: RetainedLog?

    package init(
        snapshot: RaftSnapshot? = nil, entries: [Entry] = [], state: HardState = HardState(), memberID: MemberID,
        clusterID: ClusterID, remotes: [ClusterMember] = []
    ) {
        self.snapshot = snapshot
        self.entries = entries
        self.state = state
        self.memberID = memberID
        self.clusterID = clusterID
        self.remotes = remotes
    }

    /// A founding member's log (formats.md §2.7). Every founder writes the same entries.
    package init(founders: [ClusterMember], me: MemberID) {
        let founders = founders.ordered { $0.id < $1.id }
        let entries = founders.enumerated().map { position, member in
            let change = ConfigurationChange([.init(.addVoter, member.id)], context: Bytes(member.json))
            return Entry(
                term: Term(1), index: LogIndex(UInt64(position + 1)), kind: .configurationChange, data: change.encodedV1())
        }
        self.init(
            entries: entries, state: HardState(term: Term(1), vote: .zero, commit: LogIndex(UInt64(entries.count))), memberID: me,
            clusterID: Identity.cluster(founders: founders.map(\.id)))
    }

    package var base: LogPosition { LogPosition(index: snapshot?.index ?? .zero, term: snapshot?.term ?? .zero) }

    /// Whether the database ends before the log begins. Then the process ended before it had installed the leader's database that came
    /// with the `.snap` file (`<hex16 of the index>.snap.db`). That database is to be imported first.
    package func awaitsInstallation(databaseAt consistentIndex: LogIndex) -> Bool { consistentIndex < base.index }
}

/// Why a member cannot start from its files, for the operator: what is wrong, and what to do.
package struct RecoveryError: Error, Equatable, CustomStringConvertible {
    package var description: String
    /// The database alone is of no use; the log may be in order.
    package var isAboutDatabase = false

    package init(_ description: String) { self.description = description }

    init(_ error: BackendError) {
        description = error.damage ?? error.description
        isAboutDatabase = error.damage != nil
    }

    /// `problem`: what rows of the database lack. `fault`: the first read that failed. It returned nothing, so that rows only seem to be missing, and
    /// after a failure of the machine the file may be in order.
    init(inDatabase problem: RecoveryError, after fault: BackendError?) {
        if let fault {
            self.init(fault)
        } else {
            self = problem
            isAboutDatabase = true
        }
    }
}

/// A member that was restored from its files.
package struct RecoveredMember: ~Copyable {
    package var replica: Replica
    /// The background thread writes to the database with it.
    package let writer: BackendWriter

    package consuming func takeReplica() -> Replica { replica }
}

extension Replica {
    /// The paths of the log and the database, for messages.
    package struct Places: Sendable {
        package var database: String
        package var log: String

        package init(database: String, log: String) {
            self.database = database
            self.log = log
        }
    }

    /// Makes a replica from its log and its database. Refuses if these contradict each other (ARCHITECTURE §6).
    /// Nothing on disk is changed. `wallMilliseconds`: the time since 1970, for request ids (formats.md §9).
    package static func recover(
        _ configuration: ReplicaConfiguration, from found: FoundLog, engine: Engine, places: Places, wallMilliseconds: Int64,
        random: RandomSource, now: Instant
    ) throws(RecoveryError) -> RecoveredMember {
        var configuration = configuration
        configuration.memberID = found.memberID
        configuration.clusterID = found.clusterID
        let origin: Origin? = configuration.origin
        found.noteRecoveryByOtherProgram(origin, in: &configuration.siteMemory)
        var random = random
        let backend: Backend
        do throws(BackendError) { backend = try Backend(engine) } catch { throw RecoveryError(error) }
        let writer = backend.makeWriter()
        let consistentIndex = backend.appliedIndex
        try check(found, consistentIndex, places)
        try found.checkBelongs(backend, places)
        let damage = backend.damage
        let state: ReplicatedState
        do throws(RecoveryError) {
            state = try ReplicatedState(configuration, consuming: backend, after: found.snapshot, hashSeed: random.next(), now: now)
        } catch {
            throw RecoveryError(inDatabase: error, after: damage.fault)
        }
        try state.checkVersion()
        // The whole database was read. This process need not keep its pages in memory.
        engine.trimResident()
        let raft = try explained { () throws(RaftError) in
            try RaftNode(
                configuration: configuration.raft, recovered: RecoveredState(found, inDatabase: consistentIndex),
                random: RandomSource(seed: random.next()))
        }
        let seed = found.memberID.rawValue << 48 | (UInt64(bitPattern: wallMilliseconds) & ((1 << 40) - 1)) << 8
        var replica = Replica(configuration: configuration, raft: raft, state: state, requestIDSeed: seed, now: now)
        replica.published.joined = found.remotes
        if found.retained != nil { replica.snapshots.receiving.replacesLost = LostDatabaseReminder(now: now) }
        replica.monitors.unixOffset = wallMilliseconds &* 1_000_000 &- now.nanoseconds
        replica.findAmbiguousEntry(in: found.entries)
        replica.beginAffairs()
        return RecoveredMember(replica: replica, writer: writer)
    }

    private static func check(_ found: FoundLog, _ consistentIndex: LogIndex, _ places: Places) throws(RecoveryError) {
        guard !found.awaitsInstallation(databaseAt: consistentIndex) else {
            var error = RecoveryError(
                "the database in \(places.database) ends at log index \(consistentIndex), but the log begins after \(found.base.index): "
                    + "the database is older than the log")
            error.isAboutDatabase = true
            throw error
        }
        try found.checkCovers(databaseAt: consistentIndex, places)
    }
}

extension FoundLog {
    /// Throws if the database holds the effect of entries that this log lacks.
    package func checkCovers(databaseAt consistentIndex: LogIndex, _ places: Replica.Places) throws(RecoveryError) {
        let lastIndex = entries.last?.index ?? base.index
        guard consistentIndex <= lastIndex else {
            throw RecoveryError(
                "the log in \(places.log) ends at index \(lastIndex), but the database holds the effect of \(consistentIndex): "
                    + "acknowledged entries are missing from the log, or it is another member's. Check --wal-dir. " + Advice.replaceMember)
        }
    }
}

extension ReplicatedState {
    /// Throws if this release must not run in the cluster.
    func checkVersion() throws(RecoveryError) {
        if let refusal = ClusterVersions.startRefusal(own: configuration.version, cluster: membership.version) { throw RecoveryError(refusal) }
    }
}

/// The error of a lower layer, as a reason not to start.
func explained<Value: ~Copyable, Failure: Error & CustomStringConvertible>(
    _ body: () throws(Failure) -> Value
) throws(RecoveryError) -> Value {
    do throws(Failure) { return try body() } catch { throw RecoveryError(error.description) }
}

extension RecoveredState {
    /// Everything in the database is committed, even if the log's last record of the commit index was lost because it was not synced.
    /// Otherwise the store of a leader could be ahead of its commit index. It could then make no snapshot, and a quorum that needs one
    /// would never form.
    init(_ found: FoundLog, inDatabase consistentIndex: LogIndex) {
        self.init(
            hardState: HardState(term: found.state.term, vote: found.state.vote, commit: max(found.state.commit, consistentIndex)),
            confState: found.snapshot?.configuration ?? ConfState(), base: found.base,
            entries: found.entries, applied: found.base.index)
        retained = found.retained
    }
}
