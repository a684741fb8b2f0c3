import EtcdBase
import EtcdWire

/// The latest report of each backup service that calls this member. The reports are only in memory, because the services repeat them.
struct BackupReports {
    private var received: [(report: Etcdserverpb.BackupReport, at: Instant)] = []

    private static let countMax: Int = 8
    private static let textBytesMax: Int = 1024
    /// A service that has been silent for this long counts as removed.
    private static let lifetime: Interval = .seconds(7 * 86_400)

    mutating func note(_ report: Etcdserverpb.BackupReport, now: Instant) {
        var bounded: Etcdserverpb.BackupReport = report
        bounded.place = Self.shortened(report.place)
        bounded.failure = Self.shortened(report.failure)
        received.removeAll { $0.report.place == bounded.place }
        received = received.suffix(Self.countMax - 1) + [(bounded, now)]
    }

    func all(now: Instant) -> [Etcdserverpb.BackupReport] {
        received.filter { now - $0.at < Self.lifetime }.map { entry in
            var report: Etcdserverpb.BackupReport = entry.report
            report.ageSeconds = (now - entry.at).milliseconds / 1000
            return report
        }
    }

    private static func shortened(_ text: String) -> String { String(decoding: text.utf8.prefix(textBytesMax), as: UTF8.self) }
}
