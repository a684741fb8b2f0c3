import EtcdBase
import EtcdWire

/// What backup services have reported to the members. Without a report there is nothing to say, because backups may be made in another way.
extension Diagnosis {
    /// A running service reports every minute.
    private static let reportAgeMax: Int64 = 600

    /// A service reports to each of its endpoints, so reports that differ only in their age are merged.
    private var backupReports: [Etcdserverpb.BackupReport] {
        var merged: [Etcdserverpb.BackupReport] = []
        for report in facts.members.flatMap({ $0.status?.backups ?? [] }).ordered(by: { $0.ageSeconds < $1.ageSeconds }) {
            let isOutdated: Bool = report.ageSeconds > Self.reportAgeMax
            let isCovered: Bool = merged.contains { $0.place == report.place && (isOutdated || $0.newestAt == report.newestAt) }
            if !isCovered { merged.append(report) }
        }
        return merged.ordered { ($0.place, $1.newestAt) < ($1.place, $0.newestAt) }
    }

    var backupLines: [String] { backupReports.map(describe) }

    mutating func checkBackups() {
        let failing: [Etcdserverpb.BackupReport] = backupReports.filter { $0.failing && $0.ageSeconds <= Self.reportAgeMax }
        guard !failing.isEmpty else { return }
        let cure: String = "Correct the cause that the failure names. The service retries automatically. See docs/guide/backups.md."
        findings.append(Finding(.backupFailing, .warning, [], failing.map(describe).joined(separator: "; "), cure: cure))
    }

    private func describe(_ report: Etcdserverpb.BackupReport) -> String {
        let newest: String = "the newest verified backup in \(report.place) has revision \(report.newestRevision), from \(date(report.newestAt))"
        var parts: [String] = [report.newestAt == 0 ? "there is no verified backup in \(report.place)" : newest]
        if report.failedAt != 0 { parts.append("the last failure was at \(date(report.failedAt)) (\(report.failure))") }
        if report.ageSeconds > Self.reportAgeMax { parts.append("the service has not reported for \(Self.time(Double(report.ageSeconds)))") }
        return parts.joined(separator: "; ")
    }

    private func date(_ seconds: Int64) -> String { WallTime.shortest(max(0, min(seconds, 9_000_000_000)) * 1_000_000_000) }
}
