import EtcdBase
import Offline

/// Refuses a request for the newest state if its history began empty after one that had keys: most likely, the members have lost their volumes.
///
/// Names show where a history begins, but not why. The check therefore reads the backups on both sides of each recent beginning.
struct EmptyStartCheck {
    let catalogue: Catalogue
    let choice: BackupChoice
    let reader: BackupReader
    let scratch: String

    /// The first backup of a history, and the last one before it.
    private struct Beginning {
        let first: Backup
        let before: Backup
        /// The flags that select the state before.
        let earlierChoice: String
    }

    func run(for point: RestorePoint) throws(BackupFailure) {
        let newestChoice: String = point.period.map { "--recording \($0.id)" } ?? "--at \(point.snapshot.name)"
        var open: [Beginning] = beginnings(of: point.snapshot.cluster)
        let newest: Int64 = catalogue.wholeBackups.of(point.snapshot.cluster).newest(at: choice.now)?.seconds ?? 0
        // A history that has been backed up for a week is taken as intended.
        while let beginning = open.popLast(), newest - beginning.first.seconds < RestorePoint.recentBreakSeconds {
            let first: Backup = beginning.first
            guard let new = reader.outline(of: first, alsoAt: (open + [beginning]).map(\.before.revision), scratch: scratch) else { continue }
            if HistoryCheck.wasRestored(new) { return }
            guard lacksEarlierData(new, at: beginning) else { continue }
            // After a restore was undone, the history before that restore continues.
            if let index = open.lastIndex(where: { $0.before.cluster == first.cluster && continues(new, after: $0.before) }) {
                open.removeSubrange(index...)
                continue
            }
            throw BackupFailure(
                .storage,
                "the newest history in \(choice.place) began without the earlier data by \(first.time), as after a loss of all volumes. "
                    + "For the last state before that, take \(beginning.earlierChoice); for the newest state, take \(newestChoice)")
        }
    }

    /// False if a deletion, a revert to a disk image or an undone restore explains the beginning.
    private func lacksEarlierData(_ new: SnapshotOutline, at beginning: Beginning) -> Bool {
        let before: Backup = beginning.before
        let isOtherCluster: Bool = beginning.first.cluster != before.cluster
        guard let earlier = reader.outline(of: before, scratch: scratch) else {
            return before.revision > 1 && (isOtherCluster || new.revision < before.revision)
        }
        guard earlier.keys[before.revision]?.lastingKeys != 0, new.origin == nil || new.origin != earlier.origin else { return false }
        let isBroken: Bool = isOtherCluster || HistoryCheck.discontinuity(after: before, earlier, new) != nil
        // Undoing a restore changes the origin, and may change the cluster's id. Each entry since the restore has made one revision at most.
        if HistoryCheck.wasRestored(earlier) {
            return isBroken && !new.keepsMostKeys(of: earlier, restoredAt: earlier.revision - earlier.appliedIndex)
        }
        if isOtherCluster { return true }
        // Several members have different origins anyway.
        let isOtherDirectory: Bool = new.origin != nil && earlier.origin != nil && new.memberCount == 1 && earlier.memberCount == 1
        guard isBroken else { return isOtherDirectory && !Self.descends(new, from: earlier) }
        return isOtherDirectory || !new.keepsMostKeys(of: earlier)
    }

    private func continues(_ new: SnapshotOutline, after last: Backup) -> Bool {
        guard last.revision <= new.revision, let earlier = reader.outline(of: last, scratch: scratch), !earlier.oldestKeys.isEmpty else {
            return false
        }
        return Self.descends(new, from: earlier) && HistoryCheck.discontinuity(after: last, earlier, new) == nil
    }

    /// Whether `new` still has the revision or a key of `earlier`. Otherwise, a comparison of the two cannot find a discontinuity in their keys.
    private static func descends(_ new: SnapshotOutline, from earlier: SnapshotOutline) -> Bool {
        new.keys[earlier.revision] != nil || earlier.oldestKeys.keys.contains { new.oldestKeys[$0] != nil }
    }

    /// Ascending.
    private func beginnings(of cluster: ClusterID) -> [Beginning] {
        let own: [Backup] = catalogue.wholeBackups.of(cluster).filter { $0.seconds <= choice.now }
        guard let oldest = own.first else { return [] }
        var found: [Beginning] = []
        if choice.cluster.isEmpty, let other = catalogue.wholeBackups.last(where: { $0.cluster != cluster && $0.seconds <= oldest.seconds }) {
            found.append(Beginning(first: oldest, before: other, earlierChoice: "--cluster \(other.cluster.hex)"))
        }
        for mark in catalogue.of(cluster).breaks(by: choice.now) where mark.isCertain {
            guard let first = own.first(where: { $0.seconds >= mark.seconds }), let before = own.last(where: { $0.seconds < mark.seconds }),
                let way = RestorePoint.lastState(before: mark, in: catalogue)
            else { continue }
            found.append(Beginning(first: first, before: before, earlierChoice: "--at \(way)"))
        }
        return found
    }
}

extension BackupReader {
    /// Nil if the backup cannot be read.
    func outline(of backup: Backup, alsoAt revisions: [Int64] = [], scratch: String) -> SnapshotOutline? {
        guard canOpen(backup.name), let copy = try? BackupCopy.unnamed(in: scratch) else { return nil }
        defer { withExtendedLifetime(copy) {} }
        guard (try? load(backup, into: copy, scratch: scratch)) != nil else { return nil }
        return try? SnapshotOutline(copy.path, alsoAt: revisions)
    }
}
