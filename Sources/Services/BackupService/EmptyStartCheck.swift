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
        for beginning in beginnings(of: point.snapshot.cluster).reversed() {
            let (first, before): (Backup, Backup) = (beginning.first, beginning.before)
            guard let new = outline(of: first, alsoAt: [before.revision]) else { continue }
            if HistoryCheck.wasRestored(new) { return }
            let earlier: SnapshotOutline? = outline(of: before, alsoAt: [])
            // The same data directory has not begun empty, even if it was reverted to a disk image.
            if new.origin != nil, new.origin == earlier?.origin { continue }
            let hadKeys: Bool = earlier?.keys[before.revision].map { $0.lastingKeys > 0 } ?? (before.revision > 1)
            guard hadKeys, first.cluster != before.cluster || HistoryCheck.discontinuity(after: before, earlier, new) != nil else { continue }
            throw BackupFailure(
                .storage,
                "the newest history in \(choice.place) began without the earlier data by \(first.time), as after a loss of all volumes. "
                    + "For the last state before that, take \(beginning.earlierChoice); for the newest state, take \(newestChoice)")
        }
    }

    /// Ascending. A history that has been backed up for a week is taken as intended.
    private func beginnings(of cluster: ClusterID) -> [Beginning] {
        let own: [Backup] = catalogue.wholeBackups.of(cluster).filter { $0.seconds <= choice.now }
        guard let oldest = own.first, let newest = own.last else { return [] }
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
        return found.filter { newest.seconds - $0.first.seconds < RestorePoint.recentBreakSeconds }
    }

    /// Nil if the backup cannot be read.
    private func outline(of backup: Backup, alsoAt revisions: [Int64]) -> SnapshotOutline? {
        guard reader.canOpen(backup.name), let copy = try? BackupCopy.unnamed(in: scratch) else { return nil }
        defer { withExtendedLifetime(copy) {} }
        guard (try? reader.load(backup, into: copy, scratch: scratch)) != nil else { return nil }
        return try? SnapshotOutline(copy.path, alsoAt: revisions)
    }
}
