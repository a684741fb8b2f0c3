import CommandLine
import EtcdBase
import Offline
import TextFormats

/// Which snapshot and which changes give the state that `--at` names, and what they lack of it as far as names tell. Refuses a point inside a gap,
/// and names the nearest ones. Pure functions.
struct RestorePoint {
    var snapshot: Backup
    /// Nil: the snapshot is taken as it is.
    var period: RestorablePeriod?
    /// The last revision to take, and the last millisecond in which it may have been seen.
    var revision = Int64.max
    var milliseconds = Int64.max
    var goal = RecordedStates.Goal.revision
    /// A later backup from within the period that its files do not name. It may have the users that `snapshot` lacks.
    var rival: Backup?
    /// The date that was asked for.
    var moment: Moment?
    var warnings: [String] = []

    /// For so long after a break, whoever takes the newest state is told of the earlier history.
    static let recentBreakSeconds: Int64 = 7 * 86_400

    /// `revision:5123`, also with `rev`, and with `=` or a space. Nil if the text means no revision. A bare number could be a date.
    static func revision(in text: String) throws(BackupFailure) -> Int64? {
        let lower = text.withoutOuterWhitespace.lowercased()
        guard let word = ["revision", "rev"].first(where: { lower.hasPrefix($0) }) else { return nil }
        guard let revision = Int64(lower.dropFirst(word.count).drop { ":= ".contains($0) }), revision > 0 else {
            throw BackupFailure(.storage, "--at is \(GoText.quote(String(text.prefix(Moment.textBytesMax)))): write a revision as revision:5123")
        }
        return revision
    }

    /// One, or for a revision all that may differ, the newest first. `recording`: the id of the one that is meant, or empty.
    static func all(_ given: BackupChoice, recording: String, in whole: Catalogue) throws(BackupFailure) -> [RestorePoint] {
        var (choice, catalogue) = (given, whole)
        let clusters: [ClusterID] = try namedClusters(given, among: whole.backups)
        if !clusters.isEmpty { catalogue = whole.of(anyOf: clusters) }
        choice.cluster = clusters.count == 1 ? clusters[0].hex : ""
        let breaks = catalogue.breaks(by: choice.now)
        if let id = try id(recording, of: "recording", among: catalogue.files.map(\.recording), choice.place) {
            catalogue.files.removeAll { $0.recording != id }
            catalogue.backups = RestorablePeriod.snapshots(of: catalogue.files, among: catalogue.backups)
        }
        if let revision = try revision(in: choice.moment) { return try all(at: revision, choice, catalogue, breaks) }
        if let named = Backup(name: choice.moment, bytes: 0) { return [try RestorePoint(named, choice, catalogue)] }
        var point = try RestorePoint(choice, catalogue, breaks)
        try choice.refuseRivals(of: point.snapshot.cluster, recording: catalogue, by: point.moment?.seconds ?? choice.now)
        try point.checkReplacement(choice, catalogue, breaks)
        point.warn(choice, catalogue, breaks)
        return [point]
    }

    /// Empty if the backup may come from any cluster.
    private static func namedClusters(_ choice: BackupChoice, among backups: [Backup]) throws(BackupFailure) -> [ClusterID] {
        guard choice.cluster.withoutOuterWhitespace.lowercased() != "only" else {
            try choice.requireOneCluster(in: backups)
            return []
        }
        let known: [UInt64] = backups.map(\.cluster.rawValue)
        let ids: [UInt64?] = try choice.cluster.split(separator: ",").map { text throws(BackupFailure) in
            try id(String(text), of: "cluster", among: known, choice.place)
        }
        return ids.compactMap(\.self).map { ClusterID($0) }
    }

    /// Nil if none is named. Tables show an id in hexadecimal, and the JSON of etcdctl in decimal.
    private static func id(_ text: String, of kind: String, among known: [UInt64], _ place: String) throws(BackupFailure) -> UInt64? {
        let lower = text.withoutOuterWhitespace.lowercased()
        guard !lower.isEmpty else { return nil }
        if let id = [UInt64(lower.trimmingPrefix("0x"), radix: 16), UInt64(lower)].compactMap({ $0 }).first(where: known.contains) { return id }
        let ids = Set(known).ordered().map { String($0, radix: 16) }
        let others = ids.isEmpty ? "" : "; --\(kind) may be \(ids.joined(separator: " or "))"
        throw BackupFailure(.storage, "there are no backups of \(kind) \(text) in \(place)\(others)")
    }

    private init(snapshot: Backup, period: RestorablePeriod? = nil) { (self.snapshot, self.period) = (snapshot, period) }

    // MARK: A name

    /// The name may lack the endings of its packing.
    private init(_ named: Backup, _ choice: BackupChoice, _ catalogue: Catalogue) throws(BackupFailure) {
        let backups = catalogue.wholeBackups
        guard let backup = backups.first(where: { $0.name == named.name }) ?? backups.first(where: { $0.name.hasPrefix(named.name) }) else {
            let nearest = [backups.last { $0.seconds <= named.seconds }, backups.first { $0.seconds > named.seconds }].compactMap { $0?.name }
            throw Self.refusal("there is no \(catalogue.damaged.isEmpty ? "" : "whole ")backup \(named.name) in \(choice.place)", nearest)
        }
        self.init(snapshot: backup)
    }

    // MARK: A revision

    private static func all(
        at revision: Int64, _ choice: BackupChoice, _ catalogue: Catalogue, _ breaks: [HistoryBreak]
    ) throws(BackupFailure) -> [RestorePoint] {
        let (periods, backups) = (catalogue.periods, catalogue.wholeBackups)
        var points = periods.filter { ($0.first.revision...$0.lastRevision).contains(revision) }.reversed().map { period in
            var point = RestorePoint(snapshot: period.snapshots.last { $0.revision <= revision } ?? period.first, period: period)
            point.revision = revision
            return point
        }
        func history(_ backup: Backup) -> (ClusterID, Int) {
            (backup.cluster, breaks.count { $0.cluster == backup.cluster && $0.seconds <= backup.seconds })
        }
        for backup in backups.reversed() where backup.revision == revision && !points.contains(where: { history($0.snapshot) == history(backup) }) {
            points.append(RestorePoint(snapshot: backup))
        }
        for point in points { try choice.refuseRivals(of: point.snapshot.cluster, in: backups, by: point.snapshot.seconds) }
        guard points.isEmpty else { return points }
        let ends = periods.flatMap { [$0.first.revision, $0.lastRevision] } + backups.map(\.revision)
        let nearest = [ends.filter { $0 < revision }.max(), ends.filter { $0 > revision }.min()].compactMap { $0.map { "revision:\($0)" } }
        throw refusal("revision \(revision) is not recorded in \(choice.place), or is in a gap", nearest)
    }

    static func ambiguity(of points: [RestorePoint], at revision: Int64) -> BackupFailure {
        let ways = points.map { point in
            point.period.map { "--recording \($0.id) (\($0.first.time) to \($0.endTime))" } ?? "--at \(point.snapshot.name)"
        }
        return BackupFailure(
            .storage,
            "revision \(revision) was recorded more than once with different keys, as after a restore; choose with \(ways.joined(separator: " or "))")
    }

    // MARK: A date, or the newest state

    private init(_ choice: BackupChoice, _ catalogue: Catalogue, _ breaks: [HistoryBreak]) throws(BackupFailure) {
        let backups = catalogue.wholeBackups
        let newest = try choice.choose(from: backups)
        let moment = try choice.parsedMoment()
        let second = moment?.seconds ?? choice.now
        let limit = second * 1000 + 999
        let begun = catalogue.periods.filter { $0.first.cluster == newest.cluster && $0.first.seconds <= second }
        // After the end of the recordings, backups may have been made without one.
        guard let period = begun.last(where: { $0.until > limit }) ?? begun.max(by: { $0.until < $1.until }), period.leads(to: newest, breaks) else {
            self.init(snapshot: newest)
            self.moment = moment
            return
        }
        // A revision before this one was seen by then, as far as names tell.
        let own = catalogue.files.filter { $0.recording == period.recording && $0.from <= limit }
        let passed = own.map { $0.until <= limit ? $0.last : $0.after }.max() ?? period.first.revision
        self.init(snapshot: period.snapshots.last { $0.revision <= passed && $0.seconds <= second } ?? period.first, period: period)
        (self.moment, milliseconds) = (moment, moment == nil ? .max : limit)
        if newest.seconds > snapshot.seconds, (snapshot.revision...max(passed, snapshot.revision)).contains(newest.revision) { rival = newest }
        goal = milliseconds < period.until ? .milliseconds(limit) : .newest
        let isBeyondRecording = second > period.until / 1000
        let next = backups.first { $0.seconds > second && $0.seconds <= choice.now }
        let hasLostChanges = catalogue.files.contains { file in
            guard file.cluster == newest.cluster else { return false }
            guard file.recording == period.recording else { return isBeyondRecording && file.until > period.until }
            return file.last > period.lastRevision && limit > period.until
        }
        guard hasLostChanges || isBeyondRecording && next != nil else { return }
        let nearest = [Self.end(of: period)] + (next.map { ["\($0.time) (revision \($0.revision))"] } ?? [])
        throw Self.refusal("\(moment.map { "\($0)" } ?? "the newest state") is in a gap of the changes in \(choice.place)", nearest)
    }

    /// Only the files tell that `reached` was seen by the date. The last snapshot by then counts: an earlier one may have other users with the same
    /// number of changes.
    func fromLaterSnapshot(upTo reached: Int64) -> RestorePoint? {
        var point: RestorePoint = self
        point.snapshot = period?.snapshots.last { $0.revision <= reached && $0.seconds <= milliseconds / 1000 } ?? snapshot
        return point.snapshot.seconds > snapshot.seconds ? point : nil
    }

    /// An earlier backup takes the place of a damaged one only if recorded changes lead as far.
    private func checkReplacement(_ choice: BackupChoice, _ catalogue: Catalogue, _ breaks: [HistoryBreak]) throws(BackupFailure) {
        for backup in catalogue.backups where catalogue.damaged.contains(backup.name) && backup.seconds > snapshot.seconds {
            guard period?.leads(to: backup, breaks) != true else { continue }
            throw Self.refusal("no recorded changes lead to that point from an earlier backup", [period.map { Self.end(of: $0) } ?? snapshot.name])
        }
    }

    private mutating func warn(_ choice: BackupChoice, _ catalogue: Catalogue, _ breaks: [HistoryBreak]) {
        if let moment, moment.seconds > choice.now {
            warnings.append(
                "\(moment) is in the future, so this is the newest state; a date without a zone is in UTC, where it is \(Self.time(choice.now))")
        } else if let moment, let period {
            if goal == .newest { warnings.append("changes are recorded up to \(period.endTime), so the copy lacks any later ones by \(moment)") }
        } else if let moment {
            warnings.append("no changes are recorded for \(moment); this is the newest backup by then, of \(snapshot.time)")
        }
        let isNewest: Bool = moment?.seconds ?? .max >= choice.now
        if let other = catalogue.backups.last(where: { $0.cluster != snapshot.cluster && $0.seconds <= snapshot.seconds }),
            choice.now - other.seconds < Self.recentBreakSeconds
        {
            warnings.append(
                "the cluster has had a new id since \(other.time), as after a restore, or a copy of the cluster writes its "
                    + "backups here too; for the state before, take --cluster \(other.cluster.hex)")
        }
        guard isNewest else { return }
        if period == nil, let file = catalogue.files.ends.last(where: { $0.cluster == snapshot.cluster && $0.until / 1000 > snapshot.seconds }),
            file.last > snapshot.revision
        {
            warnings.append("changes up to revision \(file.last) are recorded, but no backup leads to them; this is the backup of \(snapshot.time)")
        }
        guard let mark = breaks.last(where: { $0.isCertain && $0.cluster == snapshot.cluster }), choice.now - mark.seconds < Self.recentBreakSeconds,
            let way = Self.lastState(before: mark, in: catalogue)
        else { return }
        warnings.append(
            "the cluster had lost data or was restored by \(mark.time), and this is a state after that; for the earlier state, take --at \(way)")
    }

    /// The value of `--at` that selects the end of the history before a break, with a remark.
    static func lastState(before mark: HistoryBreak, in catalogue: Catalogue) -> String? {
        guard let end = catalogue.end(before: mark, among: catalogue.periods) else { return nil }
        if let period = end.periods.filter({ $0.until / 1000 <= mark.seconds }).max(by: { $0.until < $1.until }) { return Self.end(of: period) }
        // Keys were deleted while the recording went on, and names do not tell when.
        return end.backup.name + (end.periods.isEmpty ? "" : " (or better a date or revision just before the loss: all are recorded)")
    }

    private static func time(_ seconds: Int64) -> String { WallTime.shortest(seconds * 1_000_000_000) }

    private static func end(of period: RestorablePeriod) -> String { "revision:\(period.lastRevision) (\(period.endTime))" }

    private static func refusal(_ reason: String, _ nearest: [String]) -> BackupFailure {
        let advice = nearest.isEmpty ? "there are no such backups" : "the nearest that can be restored: --at " + nearest.joined(separator: ", --at ")
        return BackupFailure(.storage, "\(reason); \(advice)")
    }
}
