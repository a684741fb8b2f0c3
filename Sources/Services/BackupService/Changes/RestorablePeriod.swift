import EtcdBase

/// A time of which every revision can be restored: a snapshot, and the files of one recording that follow it without a hole. Decides where periods
/// begin and end, by names alone. Pure functions.
struct RestorablePeriod {
    let recording: UInt64
    /// Ascending, and never empty.
    private(set) var snapshots: [Backup]
    /// Ascending. They may overlap.
    private(set) var files: [ChangeFile] = []
    private(set) var lastRevision: Int64
    /// In milliseconds since 1970.
    private(set) var until: Int64

    var first: Backup { snapshots[0] }
    var id: String { String(recording, radix: 16) }
    var endTime: String { WallTime.shortest(until / 1000 * 1_000_000_000) }

    /// Whether it has the state of that backup, or a later one of the same history.
    func leads(to backup: Backup, _ breaks: [HistoryBreak]) -> Bool {
        if snapshots.contains(backup) || files.contains(where: { $0.names(backup) }) { return true }
        guard until / 1000 >= backup.seconds, lastRevision >= backup.revision else { return false }
        return until / 1000 > backup.seconds || !breaks.contains { $0.cluster == backup.cluster && $0.seconds == backup.seconds }
    }

    /// The oldest first.
    static func all(_ backups: [Backup], _ files: [ChangeFile]) -> [RestorablePeriod] {
        var periods: [RestorablePeriod] = []
        for (recording, files) in Dictionary(grouping: files, by: \.recording) {
            let whole = files.filter(\.isWhole).inOrder
            var current: RestorablePeriod?
            for snapshot in snapshots(of: files, among: backups) {
                if let known = current, snapshot.revision <= known.lastRevision {
                    current?.snapshots.append(snapshot)
                } else {
                    if let current { periods.append(current) }
                    current = RestorablePeriod(recording, snapshot, whole)
                }
            }
            if let current { periods.append(current) }
        }
        return periods.ordered { ($0.first.seconds, $0.until, $0.recording) < ($1.first.seconds, $1.until, $1.recording) }
    }

    /// Those that the files of one recording name, ascending.
    static func snapshots(of files: [ChangeFile], among backups: [Backup]) -> [Backup] {
        let named = Dictionary(grouping: files, by: \.snapshotSeconds)
        return backups.filter { backup in named[backup.seconds]?.contains { $0.names(backup) } == true }
            .ordered { ($0.revision, $0.seconds) < ($1.revision, $1.seconds) }
    }

    private init(_ recording: UInt64, _ snapshot: Backup, _ candidates: [ChangeFile]) {
        (self.recording, snapshots, lastRevision, until) = (recording, [snapshot], snapshot.revision, snapshot.seconds * 1000)
        for file in candidates where file.after <= lastRevision && (file.last, file.until) > (lastRevision, until) {
            files.append(file)
            (lastRevision, until) = (file.last, max(until, file.until))
        }
    }
}
