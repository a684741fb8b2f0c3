import EtcdBase
import Membership
import StateMachine
import Storage

/// Decides whether upstream etcd could take over this member's data directory, and which checkpoints and snapshots keep that possible.
/// `Replica+Rollback.swift` carries that out. Replica's thread.
package struct RollbackTracking {
    /// How far the member's log reaches.
    package struct LogExtent {
        /// The index of the newest Raft snapshot on disk. Upstream etcd replays the entries after it.
        let snapshot: LogIndex
        let applied: LogIndex
        let last: LogIndex

        package init(snapshot: LogIndex, applied: LogIndex, last: LogIndex) {
            self.snapshot = snapshot
            self.applied = applied
            self.last = last
        }
    }

    /// The last log entry that upstream etcd may read differently (`CommittedRequest.isAmbiguous`).
    ///
    /// Only earlier releases write such entries, and they keep the meaning that those releases gave them. So the member takes a Raft snapshot and
    /// drops the entry from its log. Then upstream etcd does not replay the entry after a rollback, and a new upstream member gets the database
    /// instead of the entry.
    private struct AmbiguousEntry {
        let index: LogIndex
        let snapshotAt: Instant
    }

    /// During a rolling upgrade, a member of an earlier release may propose many ambiguous entries. One snapshot after the last of them is enough.
    private static var quietPeriod: Interval { .seconds(5) }

    package private(set) var bbolt: BboltState { didSet { isKept = bbolt.isKept } }
    /// The same as `bbolt.isKept`, which each turn asks for.
    package private(set) var isKept: Bool
    /// An entry was applied that upstream etcd must not replay.
    package private(set) var isCheckpointDue: Bool = false
    package private(set) var hasAmbiguousEntry: Bool = false
    private var ambiguousEntry: AmbiguousEntry? { didSet { hasAmbiguousEntry = ambiguousEntry != nil } }
    private var sizes: CheckpointSizes?

    package init(_ bbolt: BboltState) {
        self.bbolt = bbolt
        isKept = bbolt.isKept
    }

    // MARK: Events

    /// Searches the log with which the member starts. That includes uncommitted entries, because another member may have acknowledged them.
    package mutating func noteStart(with entries: [Entry], now: Instant) {
        let last: Entry? = entries.last { entry in
            entry.kind == .normal && CommittedRequest(decoding: entry.data.span)?.isAmbiguous(in: entry.data.span) == true
        }
        ambiguousEntry = last.map { AmbiguousEntry(index: $0.index, snapshotAt: now) }
    }

    /// The entry at `index` was applied.
    package mutating func note(_ notices: AppliedRequest.Notices, at index: LogIndex, now: Instant) {
        if notices.contains(.unsafeToReplay), isKept { isCheckpointDue = true }
        guard notices.contains(.ambiguous), index > ambiguousEntry?.index ?? .zero else { return }
        ambiguousEntry = AmbiguousEntry(index: index, snapshotAt: now + Self.quietPeriod)
    }

    package mutating func note(_ sizes: CheckpointSizes) { self.sizes = sizes }

    package mutating func checkpointBegan() { isCheckpointDue = false }

    /// The driver has given the checkpoint up.
    package mutating func checkpointEnded(reason: String) { bbolt = bbolt.isRollbackWanted ? .ended(reason: reason) : .off }

    package mutating func ambiguousEntryDropped() { ambiguousEntry = nil }

    // MARK: The log

    /// A member of 3.5, or another's checkpoint for that release, shows only in the cluster's version.
    package func upstreamMayReadLog(of membership: Membership) -> Bool {
        if isKept { return true }
        let isHeldBack: Bool = membership.version.map { $0 >= Version(3, 4) && $0 < Version(3, 6) } ?? false
        return isHeldBack || membership.members.values.contains(where: \.endsOnV2)
    }

    /// Whether upstream etcd would replay an ambiguous entry if it started on this data directory.
    private func wouldReplayAmbiguousEntry(_ log: LogExtent) -> Bool { min(ambiguousEntry?.index ?? .zero, log.last) > log.snapshot }

    /// Whether the member has to take a Raft snapshot that covers the ambiguous entry.
    package func isSnapshotDue(_ log: LogExtent, now: Instant) -> Bool {
        guard let entry = ambiguousEntry else { return false }
        return wouldReplayAmbiguousEntry(log) && log.applied >= min(entry.index, log.last) && entry.snapshotAt <= now
    }

    /// The index through which the log in memory has to be dropped. Nil unless a snapshot covers an ambiguous entry.
    package func indexToDrop(_ log: LogExtent) -> LogIndex? {
        guard let entry = ambiguousEntry, !wouldReplayAmbiguousEntry(log) else { return nil }
        return min(entry.index, log.snapshot, log.applied)
    }

    // MARK: The outlook

    /// Nil without `--keep-bbolt`. `refusingStatus`: the member's service status, if it refuses clients.
    package func outlook(
        _ membership: Membership, _ alarms: Alarms, _ backend: borrowing Backend, _ log: LogExtent, quotaBytes: Int64, refusingStatus: String?
    ) -> RollbackOutlook? {
        if case .ended(let reason) = bbolt { return .notPossible(", because \(reason)") }
        guard isKept else { return nil }
        if let refusingStatus { return .notPossible(", because the member is \(refusingStatus)") }
        if membership.learners.contains(where: { !$0.site.isEmpty }) { return .notPossible(", because the cluster has standbys") }
        if membership.downgradeTarget ?? Version(3, 5) < Version(3, 5) { return .notPossible(" until etcdctl downgrade cancel") }
        if let alarm = alarms.all().compactMap(\.name).first { return .notPossible(", because etcd takes no writes under the alarm \(alarm)") }
        if wouldReplayAmbiguousEntry(log) { return .notPossible(" yet, because etcd could misread a request that an earlier release has logged") }
        let percent: Int64 = percentAfterRollback(of: quotaBytes, backend)
        let use: String = "etcd's database would take \(percent) % of --quota-backend-bytes"
        if percent >= 99 { return .notPossible(", because \(use)") }
        let version: Version = max(membership.version ?? Version(3, 5), Version(3, 5))
        // Upstream etcd counts a voter from the moment at which it is added.
        let isQuorum: Bool = membership.voters.count(where: \.isStarted) * 2 > membership.voters.count
        if !isQuorum { return .atRisk(version, "once the added voters have started") }
        if percent >= 90 { return .atRisk(version, "but \(use)") }
        guard isEndedByDefragmentation(of: backend.sizeInUseBytes) else { return .possible(version) }
        return .atRisk(version, "but the disk is short of room: a defragmentation or more data would end that")
    }

    private func percentAfterRollback(of quotaBytes: Int64, _ backend: borrowing Backend) -> Int64 {
        guard let sizes, quotaBytes > 0 else { return 0 }
        // etcd may fill its pages only by half, and its start writes some of its own.
        let uncommitted: Int = 2 * backend.uncommittedBytes + CheckpointSizes.operationBytes * backend.openOperations
        let bytes: Int64 = sizes.bytesAfterStart + Int64(uncommitted) + (64 << 10)
        return 100 * bytes / quotaBytes
    }

    /// Whether the checkpoint would have to make room for the copy of a database with so many bytes in use.
    package func isEndedByDefragmentation(of bytesInUse: Int64) -> Bool { bbolt.hasFile && sizes?.spareDiskBytes ?? .max < bytesInUse }
}
