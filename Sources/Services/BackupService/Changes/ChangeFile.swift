import EtcdBase
import Offline

/// A stored file of changes. Its name holds all that is needed to list it, to check it and to go on after it: the recorder cannot decrypt it.
struct ChangeFile: Equatable, Sendable {
    var cluster: ClusterID
    /// A random number that all files of one unbroken watch on one history share.
    var recording: UInt64
    /// It has the revisions that are greater than `after`, up to `last`. It may have none, and then tells that nothing has happened.
    var after: Int64
    var last: Int64
    /// When the file before it ends and when it ends, in milliseconds since 1970.
    var from: Int64
    var until: Int64
    /// The newest backup that is known to be of this history. Zeros before the first, and while the next one is taken: those files are needed as long
    /// as that one is, and must not seem to be a remainder of the earlier one's changes.
    var snapshotSeconds: Int64 = 0
    var snapshotRevision: Int64 = 0
    /// That backup's `SteadyState.users`; 0 if it is unknown.
    var snapshotUsers: Int64 = 0
    /// The newest compaction that is known; 0 if none.
    var compactRevision: Int64 = 0
    /// See `HistoryCheck`.
    var idleEntries = Int64.min
    var fingerprint: UInt32 = 0
    /// `KeyDigest.Sum.number` at its last revision; 0 if it is unknown.
    var digest: UInt32 = 0
    /// The length and the CRC-32C of the file as it is stored.
    var bytes = 0
    var checksum: UInt32 = 0
    /// See `Packing.suffix`.
    var suffix = ""
    /// False if it is known to be damaged.
    var isWhole = true

    /// Inside the folder or the prefix of the backups.
    static let folder = "changes"
    private static let ending = ".changes"

    var header: ChangeRecords.Header { ChangeRecords.Header(recording: recording, after: after, last: last) }

    /// Begins like a backup's. The numbers at its end are for programs.
    var name: String {
        var numbers = [
            from, until, snapshotSeconds, snapshotRevision, compactRevision, idleEntries, Int64(fingerprint), Int64(bytes), Int64(checksum),
        ]
        // Earlier releases wrote neither.
        if snapshotUsers != 0 || digest != 0 { numbers += [snapshotUsers, Int64(digest)] }
        let origin = Backup(seconds: until / 1000, cluster: cluster, revision: last, bytes: 0).name.dropLast(3)
        let words = [recording, UInt64(after)] + numbers.map { UInt64(bitPattern: $0) }
        return "\(origin)_\(words.map { String($0, radix: 16) }.joined(separator: "_"))\(Self.ending)\(suffix)"
    }

    func names(_ backup: Backup) -> Bool {
        backup.cluster == cluster && backup.seconds == snapshotSeconds && backup.revision == snapshotRevision
    }

    /// Whether that file is superfluous beside this one.
    func covers(_ other: ChangeFile) -> Bool {
        isLike(other) && after <= other.after && last >= other.last && from <= other.from && until >= other.until
            && (after, last, from, until) != (other.after, other.last, other.from, other.until)
    }

    /// Whether the two may be joined, if they follow each other. A file names one snapshot.
    func isLike(_ other: ChangeFile) -> Bool {
        recording == other.recording && snapshotSeconds == other.snapshotSeconds && snapshotRevision == other.snapshotRevision
    }

    func matches(_ stored: Bytes) -> Bool { stored.count == bytes && CRC32C.checksum(stored.span) == checksum }
}

extension [ChangeFile] {
    /// Of files that begin together, the longest comes first.
    var inOrder: [ChangeFile] { sorted { ($0.after, $0.from, $1.last, $1.until) < ($1.after, $1.from, $0.last, $0.until) } }

    /// The last file of each recording.
    var ends: [ChangeFile] {
        Dictionary(grouping: self, by: \.recording).values.compactMap { files in
            files.max { ($0.last, $0.until, $0.snapshotSeconds) < ($1.last, $1.until, $1.snapshotSeconds) }
        }.ordered { ($0.until, $0.last, $0.recording) < ($1.until, $1.last, $1.recording) }
    }
}

extension ChangeFile {
    /// Nil for a name that no file of changes has. `bytes`: its length in the storage.
    init?(name: String, bytes: Int) {
        let (stem, suffix) = Backup.splittingSuffix(name)
        guard stem.hasSuffix(Self.ending) else { return nil }
        let parts = stem.dropLast(Self.ending.count).split(separator: "_")
        let numbers = parts.dropFirst().compactMap { UInt64($0, radix: 16) }.map { Int64(bitPattern: $0) }
        guard [11, 13].contains(numbers.count), let origin = Backup(name: "\(parts[0]).db", bytes: 0), numbers[1] >= 1, numbers[1] <= origin.revision,
            origin.revision < .max, numbers[2] >= 0, numbers[2] <= numbers[3], numbers[3] / 1000 == origin.seconds
        else { return nil }
        self.init(
            cluster: origin.cluster, recording: UInt64(bitPattern: numbers[0]), after: numbers[1], last: origin.revision, from: numbers[2],
            until: numbers[3], snapshotSeconds: numbers[4], snapshotRevision: numbers[5], compactRevision: numbers[6], idleEntries: numbers[7],
            fingerprint: UInt32(truncatingIfNeeded: numbers[8]), bytes: Int(numbers[9]), checksum: UInt32(truncatingIfNeeded: numbers[10]),
            suffix: suffix, isWhole: numbers[9] == bytes)
        if numbers.count == 13 { (snapshotUsers, digest) = (numbers[11], UInt32(truncatingIfNeeded: numbers[12])) }
        guard self.name == name else { return nil }
    }
}
