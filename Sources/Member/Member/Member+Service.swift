import CommandLine
import EtcdBase
import EtcdSystem
import Joining
import MemberFlags

/// What those who operate a running member want of it: other settings (SIGHUP), and signs of life (systemd).
extension Member {
    // MARK: Settings

    /// Puts in force what can change while the member runs, and names the rest. Only connections whose certificate is no longer accepted end by it.
    /// Settings that are not valid change nothing.
    @_optimize(none)
    func readSettingsAgain() {
        service.tell(.reloading)
        defer { if isReady { service.tell(.ready) } }
        // For programs that move log files away and then send SIGHUP, such as logrotate.
        logger.reopenFiles()
        audit?.reopenFile()
        let new: EtcdConfiguration
        do throws(UsageError) {
            new = try settingsSource()
            // A file that somebody is writing may be empty for a moment.
            if new.settings?.isFileEmpty == true, latestSettings?.isFileEmpty == false { throw UsageError("the file sets nothing any more") }
        } catch {
            return logger.error(
                "the settings cannot be used any more, so the reload failed; keeping the previously loaded settings",
                ["error": .string(error.message)])
        }
        guard let started = flags.settings, let latest = latestSettings, let settings = new.settings else { return }
        let different = settings.differences(from: latest)
        latestSettings = settings
        let kept = security.use(new)
        if different.contains("quota-backend-bytes") { setQuota(new) }
        let changeable = EtcdFlags.changeable.subtracting(kept)
        let rejected = security.rejectedFlags
        list(changeable.subtracting(rejected), from: settings)
        let before = Dictionary(uniqueKeysWithValues: changeable.map { ($0, earlierValues[$0] ?? latest.setting($0).value) })
        let wanted = before.filter { $0.value != settings.setting($0.key).value }
        earlierValues = wanted.filter { rejected.contains($0.key) }
        let changed = wanted.keys.filter { !rejected.contains($0) }.ordered()
        let later = settings.differences(from: started).filter { !changeable.contains($0) }
        // What is said here is written if either level allows it.
        logger.level = min(logger.level, new.log.level)
        logger.info("read the settings again", ["changed": .strings(changed)])
        if !earlierValues.isEmpty {
            logger.warn("these settings do not take effect until their TLS files can be used", ["flags": .strings(earlierValues.keys.ordered())])
        }
        if !later.isEmpty { logger.warn("these settings have changed too, and need a restart", ["flags": .strings(later)]) }
        if new.rootPassword != flags.rootPassword { logger.warn("ETCD_ROOT_PASSWORD has changed too, and is only read at startup") }
        logger.level = new.log.level
    }

    /// The TLS flags for members are not shown without a listener that has TLS: scanners would take the peer port for protected.
    private func list(_ inForce: Set<String>, from settings: FlagSettings) {
        let names = security.peers == nil ? inForce.subtracting(EtcdFlags.peerTLS) : inForce
        if let warning = OwnListing.update(names, from: settings) { logger.warn(warning) }
    }

    private func setQuota(_ new: EtcdConfiguration) {
        let bytes = new.backendQuota ?? -1
        replicaInbox.post(.quota(bytes))
        backgroundInbox.post(.quota(new.backendQuota))
        metrics.show(quotaBytes: bytes)
    }

    // MARK: Signs of life

    /// The replica's thread is asked each time: a member whose replica stands still is ended, though its connections still answer.
    func beginSignsOfLife() {
        guard signs == nil, let interval = service.signOfLifeInterval else { return }
        signs = SignsOfLife(every: interval, on: loop) { [replicaInbox, control] in
            replicaInbox.post(.echo { control.post(.alive) })
        }
    }

    final class SignsOfLife: TimerHandler {
        private let interval: Interval
        private let loop: EventLoop
        private let ask: () -> Void

        init(every interval: Interval, on loop: EventLoop, _ ask: @escaping () -> Void) {
            self.interval = interval
            self.loop = loop
            self.ask = ask
            timerFired(0, now: loop.now)
        }

        func timerFired(_ tag: UInt64, now: Instant) {
            ask()
            _ = loop.schedule(now + interval, self)
        }
    }
}
