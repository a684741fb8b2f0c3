import EtcdBase
import Testing

@testable import BackupService

/// One recording with a snapshot each 100 seconds and a file each 50. A revision is made each second.
@Suite struct RecordedPeriodTests {
    private let backups = [100, 200, 300].map { (time: Int64) in Backup(seconds: time, cluster: ClusterID(1), revision: time, bytes: 1) }
    private let files = [100, 150, 200, 250, 300].map { (time: Int64) in
        ChangeFile(
            cluster: ClusterID(1), recording: 7, after: time, last: time + 50, from: time * 1000, until: (time + 50) * 1000,
            snapshotSeconds: time / 100 * 100, snapshotRevision: time / 100 * 100)
    }

    private func point(_ moment: String, _ files: [ChangeFile]) throws(BackupFailure) -> RestorePoint {
        try RestorePoint.all(BackupChoice(moment: moment, place: "here", now: 1000), recording: "", in: Catalogue(backups: backups, files: files))[0]
    }

    @Test func `a file of changes has one name, which holds all its fields`() {
        var file = files[1]
        (file.bytes, file.checksum, file.suffix, file.recording) = (9, .max, ".zst.age", .max)
        #expect(ChangeFile(name: file.name, bytes: 9) == file)
        (file.snapshotUsers, file.digest) = (6, .max)
        #expect(ChangeFile(name: file.name, bytes: 9) == file)
        #expect(ChangeFile(name: file.name, bytes: 8)?.isWhole == false)
        for name in ["", ".changes", file.name + ".new", backups[0].name] { #expect(ChangeFile(name: name, bytes: 9) == nil, "\(name)") }
    }

    @Test func `a point starts from the newest snapshot before it`() throws {
        #expect(try point("revision:299", files).snapshot == backups[1])
        #expect(try point("@260", files).snapshot == backups[1])
        #expect(try point("", files).snapshot == backups[2])
        #expect(try point("@260", []).period == nil)
    }

    @Test func `a snapshot whose revision was seen by the date counts, although no name tells that`() throws {
        var late = files
        (late[1].until, late[2].from) = (201_500, 201_500)
        let chosen = try point("@200", late)
        #expect(chosen.snapshot == backups[0] && chosen.fromLaterSnapshot(upTo: 199) == nil)
        #expect(chosen.fromLaterSnapshot(upTo: 200)?.snapshot == backups[1])
    }

    @Test func `a missing file ends a period, and the next snapshot begins another`() {
        let holed = files.filter { $0.after != 150 }
        #expect(RestorablePeriod.all(backups, holed).map { [$0.first.revision, $0.lastRevision] } == [[100, 150], [200, 350]])
        for moment in ["@170", "revision:151"] { #expect(throws: BackupFailure.self) { try point(moment, holed) } }
    }

    @Test func `retention keeps the snapshot before the oldest moment, and all changes since`() throws {
        func superfluous(at now: Int64) -> Catalogue {
            let made = Backup(seconds: now, cluster: ClusterID(1), revision: 350, bytes: 1)
            let later = [Backup(seconds: 351, cluster: ClusterID(1), revision: 350, bytes: 1), made].filter { $0.seconds <= now }
            let policy = Retention(hours: 1, days: 0, weeks: 0, changesSeconds: 90)
            return RetentionPlan(policy, Catalogue(backups: backups + later, files: files), besides: made).superfluous
        }
        #expect(superfluous(at: 350) == Catalogue(backups: [backups[0]], files: Array(files[..<2])))
        // The first snapshot is an ordinary backup now.
        #expect(try point("@170", Array(files[2...])).period == nil)
        #expect(superfluous(at: 500).files == files)
    }

    @Test func `a damaged snapshot is passed over only if changes lead as far`() throws {
        func choose(_ moment: String, _ files: [ChangeFile]) throws(BackupFailure) -> Backup {
            let catalogue = Catalogue(backups: backups, files: files, damaged: [backups[2].name])
            return try RestorePoint.all(BackupChoice(moment: moment, place: "here", now: 1000), recording: "", in: catalogue)[0].snapshot
        }
        #expect(try choose("", files) == backups[1] && choose("revision:320", files) == backups[1])
        for (moment, files) in [("", []), ("", Array(files[..<3])), (backups[2].name, files)] {
            #expect(throws: BackupFailure.self) { try choose(moment, files) }
        }
    }

    @Test func `a date that is not recorded gets a warning, and a recorded one gets none`() throws {
        #expect(try point("@260", files).warnings.isEmpty && point("", files).warnings.isEmpty)
        #expect(try point("@2000", files).warnings.joined().contains("in the future"))
        #expect(try point("@350", files).warnings.joined().contains("recorded up to"))
        #expect(try point("@260", []).warnings.joined().contains("no changes are recorded"))
    }

    @Test func `a missing file or snapshot is a hole`() {
        func holes(_ backups: [Backup], _ files: [ChangeFile]) -> Int {
            StorageCheck.holes(in: Catalogue(backups: backups, files: files), now: 1000).count
        }
        #expect(holes(backups, files) == 0 && holes([backups[0]], files) == 0)
        #expect(holes(backups, files.filter { $0.after != 150 }) == 1)
        #expect(holes([backups[0]], files.filter { $0.after != 250 }) == 1)
        #expect(holes([], files) == 1)
    }
}
