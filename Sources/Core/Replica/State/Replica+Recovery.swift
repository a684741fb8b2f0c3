import EtcdBase
import Histories
import Raft
import Safeguards
import StateMachine
import Storage

/// A member that was restored from its files.
package struct RecoveredMember: ~Copyable {
    package var replica: Replica
    /// The background thread writes to the database with it.
    package let writer: BackendWriter

    package consuming func takeReplica() -> Replica { replica }
}

extension Replica {
    /// Makes a replica from its log and its database. Refuses if these contradict each other (ARCHITECTURE §6).
    /// Nothing on disk is changed. `wallMilliseconds`: the time since 1970, for request ids (formats.md §9).
    package static func recover(
        _ configuration: ReplicaConfiguration, from found: FoundLog, engine: Engine, places: FoundLog.Places, wallMilliseconds: Int64,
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
            state = try ReplicatedState(configuration.state, consuming: backend, after: found.snapshot, hashSeed: random.next(), now: now)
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
        replica.rollback.noteStart(with: found.entries, now: now)
        replica.beginAffairs()
        return RecoveredMember(replica: replica, writer: writer)
    }

    private static func check(_ found: FoundLog, _ consistentIndex: LogIndex, _ places: FoundLog.Places) throws(RecoveryError) {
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
