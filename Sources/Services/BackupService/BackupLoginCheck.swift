import EtcdBase
import EtcdSystem

/// Tries the login between backups, so that `/faults` reports a changed password before the next backup is due. It contacts the cluster only
/// if that page is in use. It runs on a thread of its own.
struct BackupLoginCheck {
    let settings: BackupSettings
    let state: BackupState
    let logger: Logger

    private static let interval: Interval = .seconds(15)

    func run() -> Never {
        while true {
            Waker().park(until: Clock.now + Self.interval)
            if state.isFaultRequested { check() }
        }
    }

    private func check() {
        do throws(BackupFailure) {
            _ = try SnapshotSource(configuration: settings.client, logger: logger).cluster()
            state.loginFault = nil
        } catch {
            guard error.reason == .login else { return }
            if state.loginFault == nil { logger.error("the next backup will fail", ["error": .string(error.description)]) }
            state.loginFault = error.description
        }
    }
}
