import Offline

extension RestorePoint {
    /// After an interruption, the same auth revision may stand for other users, so the recorder takes a new snapshot. True if this point lies
    /// after such a snapshot but is made from an earlier one, for example because retention has removed the new one.
    func skipsSnapshotAfterInterruption(at reached: Int64, _ recorded: RecordedStates) -> Bool {
        let files: [ChangeFile] = (period?.files ?? []).filter { file in
            let isNewer: Bool = file.snapshotSeconds > snapshot.seconds
            return isNewer && file.snapshotSeconds <= milliseconds / 1000 && file.snapshotRevision <= reached
        }
        guard let end = files.map(\.until).max() else { return false }
        return recorded.losesTrackOfUsers(from: snapshot.seconds * 1000, until: end)
    }
}

extension RecordedStates {
    /// Whether known users became unknown between these times, which are in milliseconds.
    func losesTrackOfUsers(from start: Int64, until end: Int64) -> Bool {
        let between: [SteadyState] = states.filter { $0.until.milliseconds >= start && $0.until.milliseconds <= end }
        guard let firstKnown = between.filter({ $0.users != 0 }).map(\.until.milliseconds).min() else { return false }
        return between.contains { $0.users == 0 && $0.until.milliseconds > firstKnown }
    }
}
