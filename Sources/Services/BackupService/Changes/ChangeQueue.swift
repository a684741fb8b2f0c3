import EtcdBase
import EtcdSystem
import Synchronization

/// What the threads of a continuous backup tell each other: the recorder hands changes to the writer, and the schedule offers its snapshots to the
/// recorder. Has the metrics of how far the storage is behind.
final class ChangeQueue: Sendable {
    /// The records of a file that is not stored yet.
    struct Piece: Sendable {
        var file: ChangeFile
        var records: [UInt8]
        /// All that was acknowledged by then is in it or before it, in milliseconds since 1970.
        var confirmed: Int64
    }

    struct Fields {
        var pieces: [Piece] = []
        var bytes = 0
        /// All that was acknowledged by then is stored.
        var safeUntil = Clock.wallNanoseconds / 1_000_000
        var stored: ChangeFile?
        /// Nil until the cluster has answered.
        var recording: UInt64?
        /// Grows whenever the recorder has lost sight of the cluster, which may have had another history meanwhile.
        var sighting = 0
        /// A snapshot that was taken during this sighting, until the recorder has named it in a file or refused it.
        var offer: (backup: Backup, users: Int64)?
        var wantsSnapshot = false
        var snapshotsBegun = 0
        var clusterFailure: BackupFailure?
        var storageFailure: String?
        var isStopping = false
        var hasRecorderStopped = false
        var hasWriterStopped = false
    }

    /// The recorder pauses while so much waits for the storage. The cluster's own history is the buffer then.
    static let bytesMax = 64 << 20
    private static let healthyLagSecondsMax = 30.0

    let writer = Waker()
    let schedule = Waker()
    let gaps: Counter
    private let fields = Mutex(Fields())

    init(_ registry: MetricsRegistry) {
        gaps = registry.counter("etcd_backup_changes_gaps_total", help: "Gaps in the recorded changes that this process has found.")
        registry.sampled("etcd_backup_changes_lag_seconds", help: "Age of the newest state that is known to be stored completely.") { [self] in lag }
        registry.sampled("etcd_backup_changes_revision", help: "The last revision whose changes are stored.") { [self] in
            Double(with { $0.stored?.last ?? 0 })
        }
        registry.sampled("etcd_backup_changes_waiting_bytes", help: "Changes in memory that are waiting to be stored.") { [self] in
            Double(with { $0.bytes })
        }
    }

    func with<R: Sendable>(_ body: (inout Fields) -> R) -> R { fields.withLock { body(&$0) } }

    private var lag: Double { max(0, Double(Clock.wallNanoseconds / 1_000_000 - with { $0.safeUntil }) / 1000) }

    /// Nil while the changes are stored in time, and follow a snapshot. `snapshotFailure`: why the last attempt gave none.
    func complaint(snapshotFailure: String?) -> String? {
        if let snapshotFailure, with({ $0.wantsSnapshot }) { return "the recorded changes need a new snapshot: \(snapshotFailure)" }
        guard lag > Self.healthyLagSecondsMax else { return nil }
        return "the recorded changes are \(Int(lag)) s behind"
            + (with { $0.storageFailure ?? $0.clusterFailure?.description }.map { ": \($0)" } ?? "")
    }

    /// Why no changes are recorded, if an operator has to fix that.
    var fault: String? { with { $0.storageFailure ?? $0.clusterFailure?.fault } }

    func requestSnapshot() {
        with { $0.wantsSnapshot = true }
        schedule.wake()
    }

    /// Waits until a file names the snapshot, so that a recorder which is killed right after the snapshot is stored can go on from it.
    /// `sighting` is nil if nothing was recorded when it began.
    func offer(_ backup: Backup, users: Int64, takenDuring sighting: Int?) {
        guard let sighting else { return }
        with { if $0.sighting == sighting { $0.offer = (backup, users) } }
        wait(atMost: .seconds(10)) { $0.sighting != sighting || $0.stored?.names(backup) == true }
        with { if $0.sighting != sighting { $0.wantsSnapshot = true } }
    }

    /// Gives the other threads a moment to store the last changes, and less than supervisors commonly wait.
    func stop(logger: Logger) {
        with { $0.isStopping = true }
        wait(atMost: .seconds(6)) { $0.hasWriterStopped }
        guard with({ $0.bytes > 0 }) else { return }
        logger.error(
            "stopping with changes that are not stored; the next start reads them from the cluster's history",
            ["stored-revision": .int(with { $0.stored?.last ?? 0 })])
    }

    func wait(atMost patience: Interval, until isOver: (inout Fields) -> Bool) {
        let (end, waker) = (Clock.now + patience, Waker())
        while Clock.now < end, !with(isOver) { waker.park(until: Clock.now + .milliseconds(10)) }
    }
}
