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
        try RestorePoint(BackupChoice(moment: moment, place: "here", now: 1000), recording: "", backups, files)
    }

    @Test func `a file of changes has one name, which holds all its fields`() {
        var file = files[1]
        (file.bytes, file.checksum, file.suffix, file.recording) = (9, .max, ".zst.age", .max)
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

    @Test func `a missing file ends a period, and the next snapshot begins another`() {
        let holed = files.filter { $0.after != 150 }
        #expect(RestorablePeriod.all(backups, holed).map { [$0.first.revision, $0.lastRevision] } == [[100, 150], [200, 350]])
        for moment in ["@170", "revision:151"] { #expect(throws: BackupFailure.self) { try point(moment, holed) } }
    }

    @Test func `retention keeps the snapshot before the oldest moment, and all changes since`() throws {
        let rule = ChangeRetention(keeping: 90, of: backups, files, now: 350)
        #expect(rule.neededSnapshots == [backups[1]] && rule.superfluous == Array(files[..<2]))
        // The first snapshot is an ordinary backup now.
        #expect(try point("@170", Array(files[2...])).period == nil)
        #expect(ChangeRetention(keeping: 90, of: backups, files, now: 500).superfluous == files)
    }
}
