import CommandLine
import EtcdBase

/// Which snapshot and which changes give the state that `--at` names. Refuses a point inside a gap, and names the nearest ones. Pure functions.
struct RestorePoint {
    var snapshot: Backup
    /// Nil: the snapshot is taken as it is.
    var period: RestorablePeriod?
    /// The last revision to take, and the last millisecond in which it may have been seen.
    var revision = Int64.max
    var milliseconds = Int64.max
    /// The point is later than all that was recorded.
    var isBeyondRecording = false

    /// `revision:5123`, also with `rev`, and with `=` or a space. Nil if the text means no revision. A bare number could be a date.
    static func revision(in text: String) throws(BackupFailure) -> Int64? {
        let lower = text.trimmed.lowercased()
        guard let word = ["revision", "rev"].first(where: { lower.hasPrefix($0) }) else { return nil }
        guard let revision = Int64(lower.dropFirst(word.count).drop { ":= ".contains($0) }), revision > 0 else {
            throw BackupFailure(.storage, "--at is \(GoText.quote(String(text.prefix(Moment.textBytesMax)))): write a revision as revision:5123")
        }
        return revision
    }

    /// `recording`: the id of the one that is meant, or empty.
    init(_ choice: BackupChoice, recording: String, _ backups: [Backup], _ files: [ChangeFile]) throws(BackupFailure) {
        let backups = backups.filter { choice.cluster.isEmpty || $0.cluster.hex == choice.cluster }
        let files = files.filter { choice.cluster.isEmpty || $0.cluster.hex == choice.cluster }
        let periods = RestorablePeriod.all(backups, files)
        if let revision = try Self.revision(in: choice.moment) {
            try self.init(revision: revision, choice, backups, periods.filter { recording.isEmpty || $0.id == recording })
        } else if let named = backups.first(where: { $0.name == choice.moment.trimmed }) {
            self.init(snapshot: named)
        } else {
            try self.init(choice, backups, files, periods)
        }
    }

    private init(snapshot: Backup, period: RestorablePeriod? = nil) { (self.snapshot, self.period) = (snapshot, period) }

    private init(revision: Int64, _ choice: BackupChoice, _ backups: [Backup], _ periods: [RestorablePeriod]) throws(BackupFailure) {
        let holding = periods.filter { ($0.first.revision...$0.lastRevision).contains(revision) }
        let plain = holding.isEmpty ? backups.filter { $0.revision == revision } : []
        guard holding.count <= 1, Set(plain.map(\.cluster)).count <= 1 else {
            let ways = holding.map { "--recording \($0.id) (\($0.first.time) to \($0.endTime))" } + plain.map { "--at \($0.name)" }
            throw BackupFailure(
                .storage, "revision \(revision) was recorded more than once, as after a restore; choose with \(ways.joined(separator: " or "))")
        }
        if let period = holding.first {
            self.init(snapshot: period.snapshots.last { $0.revision <= revision } ?? period.first, period: period)
            self.revision = revision
        } else if let backup = plain.last {
            self.init(snapshot: backup)
        } else {
            let ends = periods.flatMap { [$0.first.revision, $0.lastRevision] } + backups.map(\.revision)
            let nearest = [ends.filter { $0 < revision }.max(), ends.filter { $0 > revision }.min()].compactMap { $0.map { "revision:\($0)" } }
            throw Self.refusal("revision \(revision) is not recorded in \(choice.place), or is in a gap", nearest)
        }
    }

    private init(_ choice: BackupChoice, _ backups: [Backup], _ files: [ChangeFile], _ periods: [RestorablePeriod]) throws(BackupFailure) {
        let newest = try choice.choose(from: backups)
        let moment = try choice.parsedMoment()
        let second = moment?.seconds ?? choice.now
        let begun = periods.filter { $0.first.cluster == newest.cluster && $0.first.seconds <= second }
        // After the end of the recordings, backups may have been made without one.
        guard let period = begun.last(where: { $0.until / 1000 >= second }) ?? begun.max(by: { $0.until < $1.until }),
            period.until / 1000 >= newest.seconds && period.lastRevision >= newest.revision || period.snapshots.contains(newest)
        else {
            self.init(snapshot: newest)
            return
        }
        let limit = second * 1000 + 999
        // A revision before this one was seen by then, as far as names tell.
        let passed = period.files.first { $0.until > limit }?.after ?? period.lastRevision
        self.init(snapshot: period.snapshots.last { $0.revision <= passed && $0.seconds <= second } ?? period.first, period: period)
        milliseconds = moment == nil ? .max : limit
        isBeyondRecording = second > period.until / 1000
        let next = backups.first { $0.seconds > second && $0.seconds <= choice.now }
        let hasLostChanges = files.contains { file in
            guard file.cluster == newest.cluster else { return false }
            guard file.recording == period.recording else { return isBeyondRecording && file.until > period.until }
            return file.last > period.lastRevision && limit > period.until
        }
        guard hasLostChanges || isBeyondRecording && next != nil else { return }
        let nearest = ["revision:\(period.lastRevision) (\(period.endTime))"] + (next.map { ["\($0.time) (revision \($0.revision))"] } ?? [])
        throw Self.refusal("\(moment.map { "\($0)" } ?? "the newest state") is in a gap of the changes in \(choice.place)", nearest)
    }

    private static func refusal(_ reason: String, _ nearest: [String]) -> BackupFailure {
        let advice = nearest.isEmpty ? "there are no such backups" : "the nearest that can be restored: --at " + nearest.joined(separator: ", --at ")
        return BackupFailure(.storage, "\(reason); \(advice)")
    }
}
