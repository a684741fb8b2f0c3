import Archives
import EtcdBase
import EtcdSystem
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
    /// Of the keys at the last revision; nil until the cluster's have been read.
    private var digest: KeyDigest?
    /// The newest one, with its leases if they are known.
    private var steady: (state: SteadyState, leases: [Int64: Int64]?)?
    private var usersChange: UsersChange?
    /// Users are told apart by the number of their changes, which another history may have too. So that number is left out from a break in the
    /// observation until the next snapshot. Nil in between.
    private var usersKnownFrom: SteadyState.Point? = SteadyState.Point(milliseconds: .min, revision: .min)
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

    /// Every file has a list of so many leases. A longer one is written when it changes, and after a snapshot.
    private static let repeatedLeasesMax = 16

    /// Users or roles that the snapshot lacks.
    private struct UsersChange {
        var users: Int64
        /// Several changes often come together, and then share a snapshot.
        var due: Instant
        var latest: Instant
        var isRequested = false
    }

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
            let changes: ArraySlice<Mvccpb.Event>
            if revision == file.last {
                changes = ChangeRecords.takeRevision(from: &rest)
                let found = [true, false].map { ChangeRecords.fingerprint(of: changes, withValues: $0) }
                guard file.fingerprint == 0 || found.contains(file.fingerprint) else { return "revision \(revision) is another now: it was restored" }
            } else {
                guard revision - 1 == file.last else { return "the cluster has gone from revision \(file.last) to \(revision)" }
                if firstSeen == nil { firstSeen = Clock.now }
                (file.last, changes) = ChangeRecords.moveRevisions(
                    from: revision, of: &rest, times: (confirmed, seen), to: &records, bytesGoal: ChangeWriter.fileBytesGoal, digest: &digest)
                file.until = seen
            }
            if rest.isEmpty || records.count >= ChangeWriter.fileBytesGoal {
                file.fingerprint = ChangeRecords.fingerprint(of: changes, withValues: !hidesValues)
                handOverIfDue()
            } else {
                file.fingerprint = 0
            }
        }
        return nil
    }

    /// Takes the digest of the cluster's keys at the last recorded revision. Returns why they are not the recorded ones.
    func compare(_ found: KeyDigest) -> String? {
        guard digest.map({ $0.sum == found.sum }) ?? (file.digest == 0 || found.sum.has(number: file.digest)) else {
            return "the keys at revision \(file.last) are others now: it was restored"
        }
        if max(file.snapshotUsers, steady?.state.users ?? 0) > SteadyState.users(revision: 1, isEnabled: false) { usersKnownFrom = nil }
        // A name does not tell encrypted values.
        if usersKnownFrom == nil || digest == nil && file.snapshotSeconds != 0 && file.digest % 2 == 0 { queue.requestSnapshot() }
        digest = found
        appendDigest()
        return nil
    }

    /// `leases` is nil if they are unknown.
    func note(_ seen: SteadyState, leases: [Int64: Int64]?) {
        var state: SteadyState = seen
        if let known = usersKnownFrom {
            state.from = .init(milliseconds: max(seen.from.milliseconds, known.milliseconds), revision: max(seen.from.revision, known.revision))
        } else {
            state.users = 0
        }
        let earlier = steady?.state
        if let earlier, earlier.from != state.from { ChangeRecords.append(.steady, earlier.numbers, to: &records) }
        steady = (state, leases)
        if earlier?.leases != state.leases { appendLeases() }
        // That nothing has changed is no reason for a file of its own, unless it vouches for new revisions.
        let isNews = earlier.map {
            ($0.users, $0.leases, $0.until.revision, $0.isSettled) != (state.users, state.leases, state.until.revision, state.isSettled)
        }
        if isNews != false, firstSeen == nil { firstSeen = Clock.now }
        requestSnapshot(ifItLacks: state.users)
    }

    private func requestSnapshot(ifItLacks users: Int64) {
        guard users != 0, file.snapshotSeconds != 0 else { return }
        guard users != file.snapshotUsers else { return usersChange = nil }
        var change = usersChange ?? UsersChange(users: 0, due: Clock.now, latest: Clock.now, isRequested: true)
        if change.users != users {
            change = UsersChange(users: users, due: Clock.now + .seconds(1), latest: change.isRequested ? Clock.now + .seconds(10) : change.latest)
        }
        if !change.isRequested, Clock.now >= min(change.due, change.latest) {
            change.isRequested = true
            queue.requestSnapshot()
        }
        usersChange = change
    }

    private func appendLeases() {
        if let leases = steady?.leases { ChangeRecords.append(.leases, ChangeRecords.numbers(ofLeases: leases), to: &records) }
    }

    private func appendDigest() { if let digest { ChangeRecords.append(.digest, [Int64(digest.sum.withValues), file.last], to: &records) } }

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
        (snapshotsBegun, file.snapshotSeconds, file.snapshotRevision, file.snapshotUsers) = (begun, 0, 0, 0)
    }

    /// Requires a snapshot of this history.
    func adopt(_ snapshot: Backup, users: Int64) {
        noticeSnapshot()
        finish()
        (file.snapshotSeconds, file.snapshotRevision, file.snapshotUsers) = (snapshot.seconds, snapshot.revision, users)
        if usersKnownFrom == nil { usersKnownFrom = SteadyState.Point(milliseconds: snapshot.seconds * 1000, revision: snapshot.revision) }
        appendLeases()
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
    func finish() { if firstSeen != nil || !records.isEmpty || file.until > file.from { handOver() } }

    private func handOver() {
        // Without a revision or a span of its own, a file would count as covered by the one before it, and a late TTL would be lost.
        if firstSeen != nil || !records.isEmpty, file.last == file.after { file.until = max(file.until, file.from + 1) }
        if let steady { ChangeRecords.append(.steady, steady.state.numbers, to: &records) }
        if steady?.leases?.count ?? 0 <= Self.repeatedLeasesMax { appendLeases() }
        appendDigest()
        if file.last > file.after || digest != nil { file.digest = digest?.sum.number(showingValues: !hidesValues) ?? 0 }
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
