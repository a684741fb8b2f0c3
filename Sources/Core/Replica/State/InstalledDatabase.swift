import EtcdBase
import Membership
import Raft
import StateMachine
import Storage
import Synchronization

/// The leader's database, read and ready for the replica. The background thread makes it, so that the replica continues to work
/// while a large database is read.
package final class InstalledDatabase: Sendable {
    package let engine: Engine
    private let state: Mutex<ReplicatedState?>

    init(_ engine: Engine, _ state: consuming sending ReplicatedState) {
        self.engine = engine
        self.state = Mutex(.some(state))
    }

    /// Nil the second time.
    func take() -> sending ReplicatedState? { state.withLock { state in state.take() } }
}

/// Reads a database that the background thread has imported.
package struct DatabaseLoader: Sendable {
    let configuration: ReplicatedState.Configuration
    /// The log continues after it.
    package let snapshot: RaftSnapshot
    let hashSeed: UInt64
    let now: Instant

    init(configuration: ReplicatedState.Configuration, snapshot: RaftSnapshot, hashSeed: UInt64, now: Instant) {
        self.configuration = configuration
        self.snapshot = snapshot
        self.hashSeed = hashSeed
        self.now = now
    }

    /// For the database that came with `message`, before this member follows it.
    package init?(_ message: Message, configuration: ReplicaConfiguration, now: Instant) {
        guard let snapshot = message.snapshot else { return nil }
        self.init(configuration: configuration.state, snapshot: RaftSnapshot(snapshot), hashSeed: 0, now: now)
    }

    /// Reads everything that a start reads except the rows of the keys, and throws if this member could not go on from it. The import has to decode
    /// the rows: that spares reading them once more, and a second index in memory.
    package func check(_ engine: Engine) throws(RecoveryError) {
        let backend = try explained { () throws(BackendError) in try Backend(engine) }
        let index = backend.appliedIndex
        guard index <= snapshot.index else {
            throw RecoveryError("it holds the effect of log entry \(index), but was sent as the snapshot at entry \(snapshot.index)")
        }
        let state = try ReplicatedState(configuration, consuming: backend, after: snapshot, hashSeed: hashSeed, now: now, loadsKeys: false)
        guard state.membership[configuration.memberID] != nil else { throw RecoveryError("member \(configuration.memberID.hex) is not in it") }
        try state.checkVersion()
    }

    /// To be called when the new database has its final name.
    package func load(_ engine: Engine) throws(RecoveryError) -> InstalledDatabase {
        let backend = try explained { () throws(BackendError) in try Backend(engine) }
        let state = try ReplicatedState(configuration, consuming: backend, after: snapshot, hashSeed: hashSeed, now: now)
        engine.trimResident()
        return InstalledDatabase(engine, state)
    }
}
