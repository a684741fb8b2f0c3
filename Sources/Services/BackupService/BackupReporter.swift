import EtcdBase
import EtcdSystem

/// Tells the members about the newest backup and the last failure, so that `doctor` and the console can show them. It runs on a thread of its own.
struct BackupReporter {
    let settings: BackupSettings
    let state: BackupState
    let logger: Logger

    /// A member that restarts has forgotten the report.
    private static let interval: Interval = .seconds(60)

    func run() -> Never {
        while true {
            state.changeWaker.park(until: Clock.now + Self.interval)
            guard let report = state.report else { continue }
            let members: [MemberID] = SnapshotSource(configuration: settings.client, logger: logger).send(report)
            if !members.isEmpty { state.note(members: members) }
        }
    }
}
