/// Which changes are kept, and which snapshots for their sake: all that are needed to restore any moment of the last `seconds`. Pure functions.
///
/// For each recording that reaches into that time, these are the newest snapshot from before it, or else the first one, and all changes since.
struct ChangeRetention {
    private(set) var neededSnapshots: [Backup] = []
    private(set) var superfluous: [ChangeFile] = []

    /// `backups` and `files` are of one cluster.
    init(keeping seconds: Int64, of backups: [Backup], _ files: [ChangeFile], now: Int64) {
        let oldest = now - seconds
        let periods = RestorablePeriod.all(backups, files).filter { $0.until / 1000 >= oldest }
        var starts: [UInt64: Backup] = [:]
        for period in periods {
            let start = period.snapshots.last { $0.seconds <= oldest } ?? period.first
            neededSnapshots.append(start)
            if start.revision < starts[period.recording]?.revision ?? .max { starts[period.recording] = start }
        }
        superfluous = files.filter { file in
            guard file.until / 1000 < oldest else { return false }
            guard let start = starts[file.recording] else { return true }
            return file.last <= start.revision && file.snapshotSeconds < start.seconds
        }
    }
}
