import EtcdBase
import EtcdSystem

/// Makes backups in time, tries again after failures, and removes those that the rule no longer keeps. A thread of its own.
struct BackupSchedule {
    let settings: BackupSettings
    let state: BackupState
    let logger: Logger
    /// Nil unless changes are recorded.
    var changes: ChangeQueue?
    private static let retryPauses = (first: Interval.seconds(5), last: Interval.seconds(300))

    /// The next backup is due one interval after the newest one, also after a restart.
    func run() -> Never {
        let waker = changes?.schedule ?? Waker()
        let upkeep = changes.map { ChangeUpkeep($0, logger: logger) }
        var pause = Self.retryPauses.first
        var made: Backup?
        while true {
            do throws(BackupFailure) {
                let storage = try settings.storage.open(logger: logger)
                try storage.prepare()
                let all = try storage.catalogue()
                // The newest one is the cluster's own, most probably. That counts until the cluster can be asked.
                state.note(all)
                let kept = all.of(try SnapshotSource(configuration: settings.client, logger: logger).cluster())
                state.note(kept)
                let due: Int64 = Self.due(after: kept.backups, made, every: settings.interval, now: now)
                if now < due { state.noteUpToDate() }
                wait(until: due, waker, upkeep)
                made = try makeOne()
                pause = Self.retryPauses.first
            } catch {
                state.note(error)
                logger.error(
                    "no backup was made",
                    ["reason": .string(error.reason.rawValue), "error": .string(error.description), "next-attempt-in": .interval(pause)])
                let end = Clock.now + pause
                while Clock.now < end { waker.park(until: end) }
                pause = pause.backedOff(upTo: min(Self.retryPauses.last, max(settings.interval, Self.retryPauses.first)))
            }
        }
    }

    /// In seconds since 1970. The last backup that was `made` counts also if it is of another cluster than those that are `kept`: after a restore by
    /// hand, the first endpoint may still be a member of the earlier cluster.
    static func due(after kept: [Backup], _ made: Backup?, every interval: Interval, now: Int64) -> Int64 {
        let known = made.map { kept + [$0] } ?? kept
        return known.newest(at: now).map { $0.seconds + interval.milliseconds / 1000 } ?? 0
    }

    /// Removes nothing unless the new backup is there.
    @discardableResult
    func makeOne() throws(BackupFailure) -> Backup {
        let began = Clock.now
        // Credentials may have been replaced since the last time.
        let storage = try settings.storage.open(logger: logger)
        try storage.prepare()
        let (made, comparison) = try makeForRecording(in: storage)
        state.noteSuccess(made, took: Clock.now - began)
        do throws(BackupFailure) { if comparison.hasCatalogue { try removeSuperfluous(storage, besides: made, comparison) } } catch {
            logger.warn("the backup was made, but the old ones cannot be listed", ["error": .string(error.description)])
        }
        return made
    }

    /// A snapshot belongs to a recording that was under way before it began and after it ended.
    private func makeForRecording(in storage: any BackupStorage) throws(BackupFailure) -> (Backup, BackupComparison) {
        changes?.wait(atMost: .seconds(10)) { $0.recording != nil }
        let comparison = BackupComparison(in: storage, state, logger: logger)
        var run = BackupRun(settings: settings, comparison: comparison, logger: logger)
        guard let changes else { return (try run.make(in: storage), comparison) }
        let (recording, sighting, wasWanted) = changes.with { fields in
            defer { fields.wantsSnapshot = false }
            fields.snapshotsBegun += 1
            return (fields.recording, fields.sighting, fields.wantsSnapshot)
        }
        comparison.recording = recording
        run.willStore = { changes.offer($0, users: $1, takenDuring: recording == nil ? nil : sighting) }
        do throws(BackupFailure) { return (try run.make(in: storage), comparison) } catch {
            if wasWanted { changes.requestSnapshot() }
            throw error
        }
    }

    private func removeSuperfluous(_ storage: any BackupStorage, besides made: Backup, _ comparison: BackupComparison) throws(BackupFailure) {
        var kept = try storage.catalogue().of(made.cluster)
        let plan = RetentionPlan(settings.retention, kept, besides: made)
        // A bucket guards its objects by itself, and each download has a price.
        let scratch: String = settings.workDirectory
        if settings.storage.isFolder, try !comparison.checkSuccessors(of: plan, in: kept, besides: made, scratch: scratch) { return }
        for backup in plan.superfluous.backups {
            do throws(BackupFailure) { try storage.remove(backup) } catch {
                logger.warn("an old backup cannot be removed", ["name": .string(backup.name), "error": .string(error.description)])
                continue
            }
            kept.backups.removeAll { $0 == backup }
            logger.info("removed a backup that the retention policy no longer keeps", ["name": .string(backup.name)])
        }
        state.note(kept)
        do throws(BackupFailure) {
            for file in plan.superfluous.files { try storage.remove(file) }
            for mark in plan.superfluous.marks { try storage.remove(mark) }
        } catch { logger.warn("old changes cannot be removed", ["error": .string(error.description)]) }
    }

    private var now: Int64 { Clock.wallNanoseconds / 1_000_000_000 }

    /// Looks at the clock each minute, which may be set meanwhile, and stands still for the monotonic one while the machine sleeps.
    private func wait(until seconds: Int64, _ waker: Waker, _ upkeep: ChangeUpkeep?) {
        let pause: Int64 = upkeep != nil && settings.storage.isFolder ? 10 : 60
        changes?.wait(atMost: .seconds(10)) { $0.recording != nil }
        var isDue: Bool { now >= seconds || changes?.with { $0.wantsSnapshot } == true }
        repeat {
            do throws(BackupFailure) { try upkeep?.run(in: try settings.storage.open(logger: logger)) } catch {
                logger.warn("the stored changes cannot be checked", ["error": .string(error.description)])
            }
            if !isDue { waker.park(until: Clock.now + .seconds(min(pause, seconds - now))) }
        } while !isDue
    }
}
