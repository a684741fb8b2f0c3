import Archives
import EtcdBase
import EtcdPlatform
import EtcdWire
import Offline

/// One unbroken sequence of revisions. Turns events into records, and decides when they become a file. Leaves the connections to `RecorderSession`.
/// The recorder's thread.
final class Recording {
    /// Describes the records that are not handed over yet.
    private(set) var file: ChangeFile
    /// Leases whose TTL is not known yet, with the revision that has attached a key. They outlast a session.
    var openLeases: [Int64: Int64] = [:]
    /// All that was acknowledged by then has been seen, in milliseconds since 1970.
    private(set) var confirmed: Int64
    private var records = ByteBuffer()
    /// Of the oldest record.
    private var firstSeen: Instant?
    private var lastHandover = Clock.now
    private var snapshotsBegun: Int
    private let queue: ChangeQueue
    private let hidesValues: Bool
    /// How long changes are gathered, and how often a file says that there were none. A request to S3 has a price.
    private let pauses: (changes: Interval, idle: Interval)

    /// How much longer a file waits for the TTLs of its leases.
    private static let leasePatience = Interval.milliseconds(300)

    /// Goes on after `last`.
    init(after last: ChangeFile, _ settings: BackupSettings, _ queue: ChangeQueue) {
        (file, confirmed, self.queue) = (last, last.until, queue)
        (file.after, file.from) = (last.last, last.until)
        snapshotsBegun = queue.with { $0.snapshotsBegun }
        hidesValues = !settings.packing.recipients.isEmpty
        pauses = settings.storage.isFolder ? (.milliseconds(400), .seconds(10)) : (.seconds(3), .seconds(30))
    }

    /// Never less than before.
    var now: Int64 { max(file.until, Clock.wallNanoseconds / 1_000_000) }

    /// Takes whole revisions. Returns why they do not continue this recording; the ones before that are taken.
    func add(_ events: [Mvccpb.Event]) -> String? {
        noticeSnapshot()
        let seen = now
        var rest = events[...]
        while let revision = rest.first?.kv?.modRevision {
            let changes = rest.prefix { $0.kv?.modRevision == revision }
            rest = rest.dropFirst(changes.count)
            if revision == file.last {
                let found = [true, false].map { HistoryCheck.fingerprint(of: changes, withValues: $0) }
                guard file.fingerprint == 0 || found.contains(file.fingerprint) else { return "revision \(revision) is another now: it was restored" }
            } else {
                guard revision - 1 == file.last else { return "the cluster has gone from revision \(file.last) to \(revision)" }
                append(.revision, [revision, confirmed, seen])
                for change in changes { if let row = change.kv { ChangeRecords.append(row, isDeletion: change.type == .delete, to: &records) } }
                (file.last, file.until) = (revision, seen)
            }
            if rest.isEmpty || records.count >= ChangeWriter.fileBytesGoal {
                file.fingerprint = HistoryCheck.fingerprint(of: changes, withValues: !hidesValues)
                handOverIfDue()
            } else {
                file.fingerprint = 0
            }
        }
        return nil
    }

    /// `seconds` is 0 for a lease that has ended.
    func note(lease id: Int64, seconds: Int64) {
        if let revision = openLeases.removeValue(forKey: id), seconds > 0 { append(.lease, [id, seconds, revision]) }
    }

    func note(compaction revision: Int64) {
        guard revision > file.compactRevision else { return }
        file.compactRevision = revision
        append(.compaction, [revision])
    }

    func note(idleEntries: Int64) { file.idleEntries = max(file.idleEntries, idleEntries) }

    /// All that was acknowledged by `time` has been seen.
    func confirm(_ time: Int64) {
        (confirmed, file.until) = (time, max(file.until, time))
        guard file.last == file.after else { return }
        queue.with { if $0.bytes == 0, $0.storageFailure == nil { $0.safeUntil = time } }
    }

    /// Ends the files of the last snapshot before any revision comes that the next one lacks.
    private func noticeSnapshot() {
        let begun = queue.with { $0.snapshotsBegun }
        guard begun != snapshotsBegun else { return }
        finish()
        (snapshotsBegun, file.snapshotSeconds, file.snapshotRevision) = (begun, 0, 0)
    }

    /// Requires a snapshot of this history.
    func adopt(_ snapshot: Backup) {
        noticeSnapshot()
        finish()
        (file.snapshotSeconds, file.snapshotRevision) = (snapshot.seconds, snapshot.revision)
        handOver()
    }

    private func append(_ kind: ChangeRecords.Kind, _ numbers: [Int64]) {
        if firstSeen == nil { firstSeen = Clock.now }
        ChangeRecords.append(kind, numbers, to: &records)
    }

    func handOverIfDue() {
        guard let firstSeen else {
            if Clock.now - lastHandover >= pauses.idle { finish() }
            return
        }
        let pause = pauses.changes + (openLeases.isEmpty ? Interval.zero : Self.leasePatience)
        if Clock.now - firstSeen >= pause || records.count >= ChangeWriter.fileBytesGoal { handOver() }
    }

    /// Hands over whatever is new.
    func finish() { if !records.isEmpty || file.until > file.from { handOver() } }

    private func handOver() {
        // Without a revision or a span of its own, a file would count as covered by the one before it, and a late TTL would be lost.
        if !records.isEmpty, file.last == file.after { file.until = max(file.until, file.from + 1) }
        let piece = ChangeQueue.Piece(file: file, records: records.span.array, confirmed: confirmed)
        queue.with {
            $0.pieces.append(piece)
            $0.bytes += piece.records.count
        }
        queue.writer.wake()
        records.removeAll(keepingCapacity: records.capacity <= 2 * ChangeWriter.fileBytesGoal)
        (file.after, file.from, firstSeen, lastHandover) = (file.last, file.until, nil, Clock.now)
    }
}
