import EtcdBase
import EtcdSystem
import EtcdWire
import Offline
import Service
import Synchronization

/// What metrics and `/health` show: the thread that makes backups writes it, the one that serves reads it.
final class BackupState: Sendable {
    private struct Fields {
        var newest: Backup?
        var failure: String?
        var fault: String?
        var loginFault: String?
        var isFaultRequested: Bool = false
        /// Nil before the first attempt.
        var isFailing: Bool?
        /// It stays after a later success.
        var lastFailure: (seconds: Int64, text: String)?
        var members: [MemberID] = []
        var outline: (backup: Backup, outline: SnapshotOutline)?
    }

    let registry = MetricsRegistry()
    /// Woken when `report` may have changed.
    let changeWaker = Waker()
    private let place: String
    private let fields = Mutex(Fields())
    private let started = Clock.wallNanoseconds / 1_000_000_000
    private let interval: Interval
    private let count: Gauge
    private let duration: Gauge
    private let made: Counter
    private let historyStart: Gauge

    init(interval: Interval, place: String = "") {
        self.interval = interval
        self.place = place
        count = registry.gauge("etcd_backup_kept", help: "Verified backups of this cluster in the storage.")
        duration = registry.gauge("etcd_backup_duration_seconds", help: "Duration of the last verified backup, including verification.")
        made = registry.counter("etcd_backup_verified_total", help: "Backups that this process has made and verified.")
        historyStart = registry.gauge(
            "etcd_backup_history_break_timestamp_seconds",
            help: "When a backup last found that the cluster had lost data or was restored, in seconds since 1970; 0 if none has.")
        for reason in BackupFailure.Reason.allCases { _ = failures(reason) }
        registry.gauge("etcd_backup_interval_seconds", help: "Configured interval between backups.").set(interval.seconds)
        registry.sampled("etcd_backup_age_seconds", help: "Time since the newest verified backup was started; +Inf if there is none.") { [self] in
            newest.map { Double(max(0, now - $0.seconds)) } ?? .infinity
        }
        registry.sampled("etcd_backup_size_bytes", help: "Size of the newest verified backup.") { [self] in Double(newest?.bytes ?? 0) }
        registry.sampled("etcd_backup_revision", help: "Revision of the newest verified backup.") { [self] in Double(newest?.revision ?? 0) }
        registry.sampled("etcd_backup_failing", help: "1 while the last attempt or the last check of the login has failed, 0 otherwise.") { [self] in
            report?.failing == true ? 1 : 0
        }
        registry.collected(ClusterMemberMetric.name, help: ClusterMemberMetric.help, .gauge) { [self] lines in
            for member in fields.withLock({ $0.members }) { lines.add(MetricsRegistry.text(ClusterMemberMetric.labels(member)), 1) }
        }
        ProcessMetrics.register(in: registry)
    }

    private var now: Int64 { Clock.wallNanoseconds / 1_000_000_000 }
    private var newest: Backup? { fields.withLock { $0.newest } }

    private func failures(_ reason: BackupFailure.Reason) -> Counter {
        registry.counter("etcd_backup_failures_total", help: "Backup attempts that failed.", labels: [("reason", reason.rawValue)])
    }

    /// Of the last backup that this process has made, which then need not be read again.
    var outline: (backup: Backup, outline: SnapshotOutline)? {
        get { fields.withLock { $0.outline } }
        set { fields.withLock { $0.outline = newValue } }
    }

    func note(_ kept: Catalogue) {
        count.set(Double(kept.backups.count))
        historyStart.set(Double(kept.breaks(by: now).last(where: \.isCertain)?.seconds ?? 0))
        let newest = kept.backups.newest(at: now)
        fields.withLock { $0.newest = newest }
    }

    func noteSuccess(_ backup: Backup, took: Interval) {
        made.add()
        duration.set(took.seconds)
        fields.withLock {
            $0.failure = nil
            $0.fault = nil
            $0.newest = backup
            $0.isFailing = false
        }
        changeWaker.wake()
    }

    func note(_ failure: BackupFailure) {
        failures(failure.reason).add()
        fields.withLock {
            $0.failure = failure.description
            $0.fault = failure.fault
            $0.isFailing = true
            $0.lastFailure = (now, failure.description)
        }
        changeWaker.wake()
    }

    /// The storage and the cluster have answered, and no backup is due yet.
    func noteUpToDate() {
        fields.withLock {
            $0.fault = nil
            $0.isFailing = false
        }
        changeWaker.wake()
    }

    func note(members: [MemberID]) { fields.withLock { $0.members = Set(members).ordered() } }

    /// Nil before the first attempt.
    var report: Etcdserverpb.BackupReport? {
        let current: Fields = fields.withLock { $0 }
        guard let isFailing = current.isFailing else { return nil }
        var report = Etcdserverpb.BackupReport()
        report.place = place
        report.newestAt = current.newest?.seconds ?? 0
        report.newestRevision = current.newest?.revision ?? 0
        report.failedAt = current.lastFailure?.seconds ?? 0
        report.failure = current.lastFailure?.text ?? ""
        report.failing = isFailing || current.loginFault != nil
        return report
    }

    /// Returns why the last attempt or the last check of the login has failed, if an operator has to fix that.
    func requestFault() -> String? {
        fields.withLock {
            $0.isFaultRequested = true
            return $0.fault ?? $0.loginFault
        }
    }

    /// A health check has called `requestFault`.
    var isFaultRequested: Bool { fields.withLock { $0.isFaultRequested } }

    /// Why the cluster has rejected the login at the last check.
    var loginFault: String? {
        get { fields.withLock { $0.loginFault } }
        set { fields.withLock { $0.loginFault = newValue } }
    }

    /// Why the last attempt gave no backup.
    var failure: String? { fields.withLock { $0.failure } }

    /// Nil while backups come in time: one of the last two intervals is there, or the service has not had that long.
    var complaint: String? {
        let (newest, failure) = fields.withLock { ($0.newest, $0.failure) }
        let since = max(newest?.seconds ?? 0, started)
        guard Double(now - since) > interval.seconds * 2 else { return nil }
        return "the newest verified backup is \(newest.map { "of \($0.time)" } ?? "yet to be made")" + (failure.map { ": \($0)" } ?? "")
    }
}
