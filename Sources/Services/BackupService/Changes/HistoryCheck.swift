import EtcdBase
import EtcdWire
import Offline

/// Decides whether a cluster still has the history that was recorded. A restore may keep the cluster's id, and then revisions are used twice.
/// Pure functions.
enum HistoryCheck {
    /// Why the cluster has another history than `recorded`; nil if nothing says so. `header` is of a linearizable read that was sent when all of
    /// `recorded` was known, and `status` was asked for after it.
    ///
    /// An entry of the log makes one revision at most. So the log's index minus the revision never falls, while a restore begins the log anew and keeps
    /// the revision. `ChangeFile.idleEntries` is a lower bound of that difference.
    static func objection(to recorded: ChangeFile, _ header: Etcdserverpb.ResponseHeader, _ status: Etcdserverpb.StatusResponse) -> String? {
        guard header.clusterID == recorded.cluster.rawValue else { return "the cluster has another id now, \(ClusterID(header.clusterID).hex)" }
        guard header.revision >= recorded.last else { return "the cluster is back at revision \(header.revision): it was restored" }
        // Behind a proxy, the status may be of a member that lags.
        guard status.header?.revision ?? 0 >= header.revision else { return nil }
        let idleEntriesMax = saturatingDifference(Int64(clamping: max(status.raftIndex, status.raftAppliedIndex)), header.revision)
        return idleEntriesMax < recorded.idleEntries ? "the cluster was restored, or another site has taken over" : nil
    }

    /// Why a `new` snapshot is no later state of what the last one has; nil if nothing says so. `earlier` is nil if that one cannot be read.
    static func objection(to last: Backup, _ earlier: SnapshotOutline?, _ new: SnapshotOutline) -> String? {
        if let reason = discontinuity(after: last, earlier, new) { return reason }
        let left = new.keys[new.revision]?.lastingKeys ?? 0
        guard let before = (earlier ?? new).keys[last.revision]?.lastingKeys else {
            return left == 0 ? "no keys without a lease are left, and the last backup cannot be read to see whether it has any" : nil
        }
        if before > 1, new.oldestLastingRevision > last.revision { return "all \(before) keys without a lease were deleted, and others written" }
        return left * 2 < before ? "of \(before) keys without a lease, \(left) are left" : nil
    }

    /// The objections that no deletion can explain.
    static func discontinuity(after last: Backup, _ earlier: SnapshotOutline?, _ new: SnapshotOutline) -> String? {
        guard new.revision >= last.revision else { return "the revision went back from \(last.revision) to \(new.revision)" }
        guard let earlier else { return nil }
        if let found = new.keys[last.revision], earlier.keys[last.revision]?.agrees(with: found) != true { return otherKeys(at: last.revision) }
        if new.hasOldKey(unknownTo: earlier) { return otherKeys(at: last.revision) }
        if new.users / 2 < earlier.users / 2 { return "users and roles are back in an earlier state" }
        return hasNewLog(new, since: last.revision, idleEntries: saturatingDifference(earlier.appliedIndex, last.revision)) ? newLog : nil
    }

    /// Upstream members note no restore. But in a cluster that began empty, each revision after the first has an entry in the log.
    static func wasRestored(_ snapshot: SnapshotOutline) -> Bool { snapshot.hasDescent || snapshot.appliedIndex < snapshot.revision - 1 }

    /// The same as `objection` to a backup, for the last file of a recording.
    static func objection(to end: ChangeFile, _ new: SnapshotOutline) -> String? {
        guard new.revision >= end.last else { return "the revision went back from \(end.last) to \(new.revision)" }
        if end.digest != 0, new.keys[end.last]?.has(number: end.digest) == false { return otherKeys(at: end.last) }
        return hasNewLog(new, since: end.last, idleEntries: end.idleEntries) ? newLog : nil
    }

    private static let newLog = "the cluster's log no longer fits its revision, as after a restore or a takeover"

    private static func otherKeys(at revision: Int64) -> String { "the keys at revision \(revision) are others now" }

    /// The index in a snapshot may be that of its last write, and in one of etcd 3.5.0 to 3.5.2 it may be one ahead.
    private static func hasNewLog(_ new: SnapshotOutline, since revision: Int64, idleEntries: Int64) -> Bool {
        new.appliedIndex > 0 && new.revision > revision && saturatingDifference(new.appliedIndex, new.revision - 1) < idleEntries
    }

    /// Whether a watch has to report the revision with that fingerprint again.
    static func hasPuts(_ fingerprint: UInt32) -> Bool { fingerprint != 0 && fingerprint % 2 == 0 }
}
