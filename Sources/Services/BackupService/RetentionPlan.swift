import EtcdBase

/// Decides from the whole catalogue what may be removed. Nothing else removes a backup. Pure functions.
///
/// These stay restorable:
/// - the backups that the calendar keeps (`Retention`);
/// - every recorded moment of the last `changesSeconds`, with its users, and the state that lasted into that time through an outage;
/// - for `endedDays` after a break, the last backup before it with all changes since;
/// - all of other clusters.
struct RetentionPlan {
    private(set) var superfluous = Catalogue()
    /// By their names.
    private var needed: Set<String> = []
    /// By recording: the changes after that snapshot are needed, up to that second.
    private var spans: [UInt64: [(start: Backup, until: Int64)]] = [:]

    /// Where users change all the time, their snapshots must not fill the storage.
    static let snapshotsForUsersMax = 100

    /// `made` has just been verified, and its date is the present.
    init(_ policy: Retention, _ all: Catalogue, besides made: Backup) {
        guard !policy.keepsEverything else { return }
        let catalogue = all.of(made.cluster)
        let (periods, oldest) = (catalogue.periods, made.seconds - policy.changesSeconds)
        keepMoments(since: oldest, periods, catalogue)
        func isReleased(_ mark: HistoryBreak) -> Bool { policy.endedDays > 0 && made.seconds - mark.seconds > policy.endedDays * 86_400 }
        for mark in catalogue.breaks(by: .max) where !isReleased(mark) { keepEnd(before: mark, periods, catalogue) }
        superfluous = Catalogue(
            backups: policy.superfluous(catalogue.backups, besides: made).filter { !needed.contains($0.name) },
            files: catalogue.files.filter { $0.until / 1000 < oldest && !isNeeded($0) }, marks: catalogue.marks.filter(isReleased))
    }

    private mutating func keepMoments(since oldest: Int64, _ periods: [RestorablePeriod], _ catalogue: Catalogue) {
        var forUsers: [Backup] = []
        for period in periods {
            // Its last state is the newest that is known until the next backup.
            let end = period.until / 1000
            guard end >= oldest || catalogue.backups.first(where: { $0.seconds > end })?.seconds ?? .max > oldest else { continue }
            let start = period.snapshots.last { $0.seconds <= oldest } ?? period.first
            keep(start, of: period, until: .max)
            let named = Dictionary(grouping: catalogue.files.filter { $0.recording == period.recording }, by: \.snapshotSeconds)
            func users(_ backup: Backup) -> Int64 { named[backup.seconds]?.first { $0.names(backup) }?.snapshotUsers ?? 0 }
            let later = period.snapshots.drop { $0 != start }
            forUsers += zip(later, later.dropFirst()).filter { users($0) != users($1) || users($1) == 0 }.map { $1 }
        }
        needed.formUnion(forUsers.ordered { $0.seconds < $1.seconds }.suffix(Self.snapshotsForUsersMax).map(\.name))
    }

    private mutating func keepEnd(before mark: HistoryBreak, _ periods: [RestorablePeriod], _ catalogue: Catalogue) {
        guard let end = catalogue.end(before: mark, among: periods) else { return }
        // The backup after the break may be all that shows it. Two services may have made a backup in the same second.
        needed.formUnion(catalogue.backups.filter { $0.seconds == mark.seconds || $0.seconds == end.backup.seconds }.map(\.name))
        for period in end.periods { keep(period.snapshots.last { $0.seconds < mark.seconds } ?? period.first, of: period, until: mark.seconds) }
    }

    private mutating func keep(_ start: Backup, of period: RestorablePeriod, until: Int64) {
        needed.insert(start.name)
        spans[period.recording, default: []].append((start, until))
    }

    private func isNeeded(_ file: ChangeFile) -> Bool {
        (spans[file.recording] ?? []).contains { start, until in
            file.names(start) || file.from / 1000 <= until && (file.last > start.revision || file.snapshotSeconds >= start.seconds)
        }
    }
}
