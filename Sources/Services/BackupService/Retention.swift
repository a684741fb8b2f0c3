import EtcdBase

/// What is to be kept, and the part of it that the calendar decides: the newest backup of each of the last hours, days and weeks that have any. Hours,
/// days and weeks are those of UTC, and weeks begin on Monday. `RetentionPlan` decides what is removed. Pure functions.
struct Retention: Equatable, Sendable {
    var hours: Int
    var days: Int
    var weeks: Int
    /// For how long every recorded moment stays restorable.
    var changesSeconds: Int64 = 0
    /// For how long the end of a history stays after the next one has begun; 0 for ever.
    var endedDays: Int64 = 0

    var keepsEverything: Bool { hours + days + weeks == 0 }

    /// Those that the calendar does not keep. `made` has just been verified and stays. So do those that a clock which was wrong has dated after it: they count
    /// when their time has come. With three zeros there is no rule, and all stay.
    ///
    /// Backups of other clusters stay too. They may be the last good ones of a cluster that was restored or founded anew, or another service may keep
    /// its own in the same place.
    func superfluous(_ backups: [Backup], besides made: Backup) -> [Backup] {
        guard !keepsEverything else { return [] }
        let newestFirst = backups.filter { $0.cluster == made.cluster && $0.seconds <= made.seconds }
            .ordered { ($0.seconds, $0.revision) > ($1.seconds, $1.revision) }
        var kept: Set<String> = [made.name]
        keep(hours, of: newestFirst, in: &kept) { $0 / 3600 }
        keep(days, of: newestFirst, in: &kept) { $0 / 86_400 }
        // 1970 began on a Thursday.
        keep(weeks, of: newestFirst, in: &kept) { ($0 / 86_400 + 3) / 7 }
        return newestFirst.filter { !kept.contains($0.name) }
    }

    private func keep(_ count: Int, of newestFirst: [Backup], in kept: inout Set<String>, by period: (Int64) -> Int64) {
        var periods = 0
        var last: Int64?
        for backup in newestFirst where period(backup.seconds) != last {
            guard periods < count else { return }
            periods += 1
            last = period(backup.seconds)
            kept.insert(backup.name)
        }
    }
}
