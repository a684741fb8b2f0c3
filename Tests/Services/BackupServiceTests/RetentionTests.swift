import EtcdBase
import EtcdSystem
import Glibc
import TestSupport
import Testing

@testable import BackupService

@Suite struct RetentionTests {
    private func kept(_ retention: Retention, _ backups: [Backup], besides made: Backup? = nil) -> [String] {
        let superfluous = retention.superfluous(backups, besides: made ?? backups.last!)
        return backups.filter { !superfluous.contains($0) }.map(\.time)
    }

    @Test func `the newest backup of each hour, day and week stays`() {
        let backups = [
            "2026-12-06T23:00:00Z", "2026-12-07T01:00:00Z", "2026-12-13T23:00:00Z", "2026-12-19T10:00:00Z", "2026-12-20T09:00:00Z",
            "2026-12-20T23:30:00Z", "2026-12-21T09:10:00Z", "2026-12-21T09:50:00Z", "2026-12-21T10:05:00Z",
        ].map { backup($0) }
        // The 13th and the 20th of December 2026 are Sundays, on which weeks end.
        #expect(
            kept(Retention(hours: 2, days: 3, weeks: 4), backups) == [
                "2026-12-06T23:00:00Z", "2026-12-13T23:00:00Z", "2026-12-19T10:00:00Z", "2026-12-20T23:30:00Z", "2026-12-21T09:50:00Z",
                "2026-12-21T10:05:00Z",
            ])
        #expect(kept(Retention(hours: 1, days: 0, weeks: 0), backups) == ["2026-12-21T10:05:00Z"])
    }

    @Test func `hours without a backup do not count`() {
        let backups = ["2026-01-01T00:00:00Z", "2026-03-01T00:00:00Z", "2026-12-21T00:00:00Z"].map { backup($0) }
        #expect(kept(Retention(hours: 3, days: 0, weeks: 0), backups).count == 3)
    }

    @Test func `without a rule everything stays`() {
        let backups = ["2026-01-01T00:00:00Z", "2026-01-01T00:00:01Z"].map { backup($0) }
        #expect(kept(Retention(hours: 0, days: 0, weeks: 0), backups).count == 2)
    }

    @Test func `backups that a wrong clock has dated ahead take no places of others`() {
        let before = ["2026-12-21T06:00:00Z", "2026-12-21T07:00:00Z", "2026-12-21T08:00:00Z", "2026-12-21T09:00:00Z"].map { backup($0) }
        let made = backup("2026-12-21T10:00:00Z")
        let ahead = (1...30).map { backup("2031-01-\($0 < 10 ? "0" : "")\($0)T00:00:00Z") }
        let backups = before + [made] + ahead
        #expect(
            kept(Retention(hours: 3, days: 1, weeks: 1), backups, besides: made) == before.dropFirst(2).map(\.time) + [made.time] + ahead.map(\.time))
        #expect(backups.newest(at: made.seconds + 60) == made)
    }

    @Test func `a cluster removes no backups of another, such as the last good ones from before it was founded anew`() {
        let earlier = ["2026-12-20T10:00:00Z", "2026-12-21T09:10:00Z"].map { backup($0, of: 1) }
        let own = ["2026-12-21T09:20:00Z", "2026-12-21T09:30:00Z"].map { backup($0, of: 2) }
        #expect(kept(Retention(hours: 1, days: 0, weeks: 0), earlier + own) == earlier.map(\.time) + ["2026-12-21T09:30:00Z"])
    }

    @Test func `a name holds date, cluster and revision, and other names are no backups`() {
        let made = Backup(seconds: 1_797_847_205, cluster: ClusterID(0xfeed), revision: 5123, bytes: 9)
        #expect(made.name == "etcd-2026-12-21T10-00-05Z-cluster-feed-revision-5123.db")
        #expect(Backup(name: made.name, bytes: 9) == made)
        for name in [
            "", "etcd-.db", "snapshot.db", made.name + ".part", "etcd-2026-12-21T10-00-05Z-revision-5123.db", "etcd-T-cluster-1-revision-1.db",
            "etcd-2026-12-21T10-00-05Z-cluster-feed-revision-05123.db", "etcd-2026-12-21T10-00-05Z-cluster-0feed-revision-5123.db",
            "etcd-2026-12-21T10:00:05Z-cluster-feed-revision-5123.db", "etcd-2026-13-21T10-00-05Z-cluster-feed-revision-5123.db",
        ] { #expect(Backup(name: name, bytes: 9) == nil, "\(name)") }
    }
}

@Suite struct ScheduleTests {
    @Test func `the next backup is due an interval after the last one, also if that is of another cluster than the first endpoint`() {
        let earlier = backup("2026-12-20T10:00:00Z")
        let made = backup("2026-12-21T10:00:00Z", of: 2)
        func due(_ made: Backup?, now: Int64) -> Int64 { BackupSchedule.due(after: [earlier], made, every: .seconds(3600), now: now) }
        #expect(due(nil, now: made.seconds + 60) == earlier.seconds + 3600)
        #expect(due(made, now: made.seconds + 60) == made.seconds + 3600)
    }
}

@Suite struct ChoiceTests {
    private let backups = ["2026-12-20T23:00:00Z", "2026-12-21T10:00:30Z", "2026-12-21T11:00:00Z"].map { backup($0) }

    private func chosen(from backups: [Backup], _ moment: String = "", of cluster: String = "", now: Backup? = nil) throws -> Backup {
        try BackupChoice(moment: moment, cluster: cluster, place: "here", now: (now ?? backups.last)?.seconds ?? 0).choose(from: backups)
    }

    private func refusal(from backups: [Backup], _ moment: String = "", of cluster: String = "") -> String {
        do {
            return "took \(try chosen(from: backups, moment, of: cluster).name)"
        } catch { return "\(error)" }
    }

    @Test func `a date takes the newest backup up to its end`() throws {
        let places = [
            "": 2, "2026-12-21Z": 2, "2026-12-20Z": 0, "2026-12-21T10Z": 1, "2026-12-21T10:00Z": 1, "2026-12-21 10:00:29Z": 0,
            "2026-12-21T10:00:30Z": 1, "2026-12-21T12:00:30+02:00": 1, "2030-01-01Z": 2,
        ]
        for (text, place) in places { #expect(try chosen(from: backups, text) == backups[place], "\(text)") }
    }

    @Test func `without a date, a backup that was dated ahead is not the newest`() throws {
        #expect(try chosen(from: backups, now: backups[1]) == backups[1])
    }

    @Test func `a date without a backup and a text that is no date are errors that name them`() {
        for text in ["2026-12-19Z", "3 days ago", "some day", "2026-13-01", "2026-12-21T"] { #expect(refusal(from: backups, text).contains(text)) }
        #expect(refusal(from: []).contains("there are no backups in here"))
    }

    @Test func `a date from before a restore leads to the earlier cluster`() throws {
        let both = backups + [backup("2026-12-21T12:00:00Z", of: 2)]
        #expect(try chosen(from: both) == both[3] && chosen(from: both, "2026-12-21T11Z") == both[2])
        #expect(try chosen(from: both, "2026-12-21Z", of: "1") == both[2])
    }

    @Test func `a copy's newer backup is left out by a list of clusters, and refused by the word only`() throws {
        let all = backups + [backup("2026-12-21T12:00:00Z", of: 2), backup("2026-12-21T13:00:00Z", of: 3)]
        func chosen(_ clusters: String, from saved: [Backup]) throws -> Backup? {
            let choice = BackupChoice(cluster: clusters, place: "here", now: all[4].seconds)
            return try RestorePoint.all(choice, recording: "", in: Catalogue(backups: saved, files: [], marks: [])).first?.snapshot
        }
        #expect(try chosen("1, 2", from: all) == all[3])
        #expect(try chosen("only", from: backups) == backups[2])
        #expect(throws: BackupFailure.self) { try chosen("only", from: all) }
    }

    @Test func `of clusters that run at the same time, somebody has to name one`() throws {
        let both = [backups[0], backup("2026-12-21T10:00:00Z", of: 0xbeef), backups[1], backups[2]]
        #expect(refusal(from: both).contains("--cluster or ETCD_BACKUP_CLUSTER, 1 or beef"))
        #expect(try chosen(from: both, of: "beef") == both[1])
        #expect(refusal(from: both, of: "7").contains("there are no backups of cluster 7 in here"))
        // Then there was only one.
        #expect(try chosen(from: both, "2026-12-20Z") == both[0])
    }
}

@Suite struct BackupFolderTests {
    @Test func `a file that cannot be opened keeps no backup from being made`() throws {
        let directory = try TemporaryDirectory()
        let good = backup("2026-12-21T10:00:00Z")
        try Files.replace("\(directory.path)/\(good.name)", with: Bytes("x"))
        let made = unsafe symlink("/nowhere", "\(directory.path)/\(backup("2026-12-21T11:00:00Z").name)")
        #expect(made == 0)
        #expect(try BackupFolder(directory.path).list() == [good])
    }
}

private func backup(_ time: String, of cluster: UInt64 = 1) -> Backup {
    Backup(seconds: WallTime.parse(time)! / 1_000_000_000, cluster: ClusterID(cluster), revision: 7, bytes: 1)
}
