import EtcdBase
import Glibc
import Testing

@testable import BackupService

/// Random lives of a cluster and its service. The catalogue has what the service would store, and the planner runs after each backup.
@Suite struct RetentionPlanTests {
    @Test func `what the policy promises stays restorable and unchanged`() throws {
        let first = unsafe getenv("SEED").flatMap { unsafe UInt64(String(cString: $0)) } ?? 1
        var (removed, ends) = (0, 0)
        for seed in first..<first + 25 {
            var life = Life(seed: seed)
            for _ in 0..<60 { try life.step() }
            (removed, ends) = (removed + life.removed, ends + life.ends.count)
        }
        #expect(removed > 100 && ends > 10)
    }

    @Test func `the end of a history goes when its limit is over, and never without one`() {
        let points: [(Int64, Int64)] = [(0, 9), (100, 1), (200, 20), (172_900, 30), (172_901, 30)]
        let backups = points.map { Backup(seconds: $0, cluster: ClusterID(1), revision: $1, bytes: 1) }
        func keepsEnd(days: Int64, of count: Int) -> Bool {
            let policy = Retention(hours: 1, days: 0, weeks: 0, endedDays: days)
            return !RetentionPlan(policy, Catalogue(backups: Array(backups[..<count])), besides: backups[count - 1]).superfluous.backups.contains(
                backups[0])
        }
        #expect(keepsEnd(days: 2, of: 4) && !keepsEnd(days: 2, of: 5) && keepsEnd(days: 0, of: 5))
    }
}

private struct Life {
    /// What a date gives: the history, the revision and the users.
    struct State: Equatable {
        var history = 0
        var revision: Int64 = 1
        var users: Int64 = 2
    }

    let seed: UInt64
    var random: RandomSource
    let policy: Retention
    var catalogue = Catalogue()
    var (now, cluster) = (Int64(1_800_000_000), State())
    /// The last file of the running recording.
    var tail: ChangeFile?
    var hasLostData = false
    /// By the names of backups and files.
    var contents: [String: State] = [:]
    /// Seconds that were recorded, and the last ones of lost histories with the time of the next backup.
    var moments: [(second: Int64, state: State)] = []
    var ends: [(second: Int64, state: State, since: Int64)] = []
    var removed = 0

    init(seed: UInt64) {
        var random = RandomSource(seed: seed)
        policy = Retention(
            hours: .random(in: 1...3, using: &random), days: .random(in: 0...2, using: &random), weeks: .random(in: 0...1, using: &random),
            changesSeconds: [30, 3600, 86_400].randomElement(using: &random)!, endedDays: [0, 5].randomElement(using: &random)!)
        (self.seed, self.random) = (seed, random)
    }

    mutating func step() throws {
        now += [2, 20, 900].randomElement(using: &random)!
        switch Int.random(in: 0..<20, using: &random) {
        case 0..<7:
            cluster.revision += .random(in: 0...3, using: &random)
            record()
        case 7..<11: try backUp()
        case 11, 12:
            cluster.users += 2
            if tail != nil { try backUp() }
        case 13: tail = nil
        case 14, 15: if tail == nil { try backUp(recording: true) }
        case 16: (tail, now) = (nil, now + [7200, 100_000, 700_000].randomElement(using: &random)!)
        case 17, 18:
            (tail, hasLostData) = (nil, true)
            (cluster.history, cluster.revision) = (cluster.history + 1, .random(in: 1...cluster.revision + 5, using: &random))
        default: removeByHand()
        }
    }

    private mutating func record(naming snapshot: Backup? = nil) {
        guard var file = tail else { return }
        (file.after, file.from, file.last, file.until) = (file.last, file.until, cluster.revision, now * 1000 + 999)
        if let snapshot { (file.snapshotSeconds, file.snapshotRevision, file.snapshotUsers) = (snapshot.seconds, snapshot.revision, cluster.users) }
        catalogue.files.append(file)
        (contents[file.name], tail) = (cluster, file)
        if file.snapshotUsers == cluster.users { moments.append((now, cluster)) }
    }

    private mutating func backUp(recording: Bool = false) throws {
        record()
        now += 1
        let made = Backup(seconds: now, cluster: ClusterID(1), revision: cluster.revision, bytes: 1)
        if hasLostData, let last = catalogue.backups.last {
            let second = max(last.seconds, catalogue.files.map { $0.until / 1000 }.max() ?? 0)
            if let state = restore(second) { ends.append((second, state, now)) }
            if made.revision >= last.revision { catalogue.marks.append(HistoryBreak(at: made)) }
        }
        hasLostData = false
        if recording {
            tail = ChangeFile(cluster: made.cluster, recording: random.next(), after: made.revision, last: made.revision, from: 0, until: now * 1000)
        }
        catalogue.backups.append(made)
        contents[made.name] = cluster
        record(naming: made)
        try applyPlan(besides: made)
    }

    /// A person deletes a backup that no promise needs.
    private mutating func removeByHand() {
        guard let last = catalogue.backups.last else { return }
        var loose = policy
        (loose.hours, loose.days, loose.weeks) = (1, 0, 0)
        let backup = RetentionPlan(loose, catalogue, besides: last).superfluous.backups.randomElement(using: &random)
        catalogue.backups.removeAll { $0 == backup }
    }

    private mutating func applyPlan(besides made: Backup) throws {
        let gone = RetentionPlan(policy, catalogue, besides: made).superfluous
        let earlier = removedByEarlierReleases(besides: made)
        try #require(gone.backups.allSatisfy(earlier.backups.contains) && gone.files.allSatisfy(earlier.files.contains), "SEED=\(seed)")
        catalogue.backups.removeAll(where: gone.backups.contains)
        catalogue.files.removeAll(where: gone.files.contains)
        catalogue.marks.removeAll(where: gone.marks.contains)
        removed += gone.backups.count + gone.files.count
        moments.removeAll { $0.second < now - policy.changesSeconds }
        for (second, state) in moments.shuffled(using: &random).prefix(4) { try #require(restore(second) == state, "SEED=\(seed), a moment") }
        for (second, state, since) in ends where policy.endedDays == 0 || now - since <= policy.endedDays * 86_400 {
            try #require(restore(second) == state, "SEED=\(seed), the end of a history")
        }
        try #require(StorageCheck.holes(in: catalogue, now: now).isEmpty, "SEED=\(seed)")
    }

    private func restore(_ second: Int64) -> State? {
        guard let point = try? RestorePoint.all(BackupChoice(moment: "@\(second)", place: "", now: now), recording: "", in: catalogue)[0],
            var state = contents[point.snapshot.name]
        else { return nil }
        for file in point.period?.files ?? [] where file.until <= point.milliseconds && file.last > state.revision {
            guard file.after <= state.revision, contents[file.name]?.history == state.history else { return nil }
            state.revision = file.last
        }
        return state
    }

    /// Their rule knew the calendar, and the snapshot before the oldest moment of each recording that reached into `--keep-changes`.
    private func removedByEarlierReleases(besides made: Backup) -> Catalogue {
        let oldest = made.seconds - policy.changesSeconds
        let starts = catalogue.periods.filter { $0.until / 1000 >= oldest }.map { period in
            (recording: period.recording, backup: period.snapshots.last { $0.seconds <= oldest } ?? period.first)
        }
        let files = catalogue.files.filter { file in
            let start = starts.filter { $0.recording == file.recording }.map(\.backup).min { $0.revision < $1.revision }
            return file.until / 1000 < oldest && start.map { file.last <= $0.revision && file.snapshotSeconds < $0.seconds } != false
        }
        return Catalogue(backups: policy.superfluous(catalogue.backups, besides: made).filter { !starts.map(\.backup).contains($0) }, files: files)
    }
}
