import Archives
import EtcdBase
import EtcdSystem
import Offline

/// Compares a new backup with what was stored before it began, and marks the break if it is no later state of that. Leaves the rules to
/// `HistoryCheck`. For one backup, on the schedule's thread.
final class BackupComparison {
    /// The one that is under way in this process, which compares for itself.
    var recording: UInt64?
    /// Without one, nothing is compared, and so nothing may be removed.
    var hasCatalogue: Bool { catalogue != nil }

    private let storage: any BackupStorage
    private let state: BackupState
    private let logger: Logger
    private var catalogue: Catalogue?
    private(set) var last: (backup: Backup, outline: SnapshotOutline?)?

    /// Returns in a second that has no backup yet, so that names tell the order, and no backup replaces another.
    init(in storage: any BackupStorage, _ state: BackupState, logger: Logger) {
        (self.storage, self.state, self.logger) = (storage, state, logger)
        do throws(BackupFailure) { catalogue = try storage.catalogue() } catch {
            logger.warn("the old backups cannot be listed, so none is compared or removed", ["error": .string(error.description)])
        }
        let (second, waker) = (Self.now, Waker())
        guard catalogue?.backups.newest(at: second)?.seconds == second else { return }
        while Self.now == second { waker.park(until: Clock.now + .milliseconds(20)) }
    }

    private static var now: Int64 { Clock.wallNanoseconds / 1_000_000_000 }

    /// Reads the cluster's last backup, unless this process has made it. Of an encrypted one, only the label can be read.
    func readLast(of cluster: ClusterID, scratch: String) {
        guard last?.backup.cluster != cluster else { return }
        last = catalogue?.backups.of(cluster).newest(at: Self.now).map { ($0, $0 == state.outline?.backup ? state.outline?.outline : nil) }
        guard let (backup, outline) = last, outline == nil else { return }
        do {
            let copy: BackupCopy = try BackupCopy.unnamed(in: scratch)
            defer { withExtendedLifetime(copy) {} }
            if reader.canOpen(backup.name) {
                try reader.load(backup, into: copy, scratch: scratch)
                last?.outline = try SnapshotOutline(copy.path)
            } else {
                try storage.fetch(backup, into: copy)
                last?.outline = SnapshotOutline(label: try Packing.label(ofEncrypted: copy.path))
            }
        } catch {
            logger.warn("the last backup cannot be read for a comparison", ["name": .string(backup.name), "error": .string("\(error)")])
            if (error as? BackupFailure)?.reason == .verification { _ = try? keepWhole(before: backup, scratch: scratch) }
        }
    }

    /// Reads the backups that would take the place of superfluous ones. False if the plan is outdated, because one of them is damaged.
    func checkSuccessors(of plan: RetentionPlan, in all: Catalogue, besides made: Backup, scratch: String) throws(BackupFailure) -> Bool {
        let kept: [Backup] = all.backups.filter { !plan.superfluous.backups.contains($0) }
        let successors: [Backup] = kept.filter { backup in
            backup != made && plan.superfluous.backups.contains { old in kept.first { $0.seconds > old.seconds } == backup }
        }
        for backup in successors where isDamaged(backup, scratch: scratch) { if try keepWhole(before: backup, scratch: scratch) { return false } }
        return true
    }

    private var reader: BackupReader { BackupReader(storage) }

    /// False also if that cannot be found out.
    private func isDamaged(_ backup: Backup, scratch: String) -> Bool {
        guard reader.canOpen(backup.name), let copy = try? BackupCopy.unnamed(in: scratch) else { return false }
        do throws(BackupFailure) { try reader.load(backup, into: copy, scratch: scratch) } catch { return error.reason == .verification }
        return false
    }

    /// Stores a mark behind the last whole backup, which keeps it. Returns whether that mark is new.
    private func keepWhole(before damaged: Backup, scratch: String) throws(BackupFailure) -> Bool {
        let own: Catalogue = try storage.catalogue().of(damaged.cluster)
        var next: Backup = damaged
        for backup in own.backups.reversed() where backup.seconds < damaged.seconds {
            guard !own.marks.contains(where: { $0.seconds == next.seconds }) else { break }
            guard isDamaged(backup, scratch: scratch) else {
                try storage.store(HistoryBreak(at: next, isCertain: false), reason: "this backup is damaged")
                logger.error("a backup is damaged, so the one before it is kept", ["damaged": .string(next.name), "kept": .string(backup.name)])
                return true
            }
            next = backup
        }
        return false
    }

    /// With all that `admit` needs.
    func outline(of backup: Backup, snapshot: String) throws(BackupFailure) -> SnapshotOutline {
        let revisions: [Int64] = unjudgedEnds(before: backup).map(\.last) + [last?.backup.revision ?? 0]
        do throws(ToolError) { return try SnapshotOutline(snapshot, alsoAt: revisions) } catch {
            throw BackupFailure(.verification, "the snapshot cannot be read, so it is not kept: \(error)")
        }
    }

    /// To be called before the backup is stored: it must not appear without its mark.
    func admit(_ backup: Backup, _ outline: SnapshotOutline) throws(BackupFailure) {
        let ends = unjudgedEnds(before: backup)
        state.outline = (backup, outline)
        let objections =
            [last.flatMap { HistoryCheck.objection(to: $0.backup, $0.outline, outline) }] + ends.map { HistoryCheck.objection(to: $0, outline) }
        if let reason = objections.compactMap({ $0 }).first {
            try mark(backup, reason)
            logger.error(
                "the cluster has lost data or was restored; a new history begins, and the end of the earlier history is kept",
                ["reason": .string(reason), "last-backup-before": .string(last?.backup.name ?? "none")])
        } else if let end = ends.first(where: { $0.recording != recording && ($0.digest == 0 || outline.keys[$0.last] == nil) }) {
            try storage.store(HistoryBreak(at: backup, isCertain: false), reason: "the keys at revision \(end.last) could not be compared")
        }
    }

    /// A lower revision than the last backup's shows the break by itself. Another service may have found it meanwhile.
    private func mark(_ backup: Backup, _ reason: String) throws(BackupFailure) {
        guard backup.revision >= last?.backup.revision ?? 0 else { return }
        let known = (try? storage.catalogue())?.of(backup.cluster).breaks(by: backup.seconds) ?? []
        let isKnown = known.contains { $0.isCertain && $0.seconds > last?.backup.seconds ?? 0 }
        try storage.store(HistoryBreak(at: backup, isCertain: !isKnown), reason: reason)
    }

    /// Of the recordings that have gone on since the last backup.
    private func unjudgedEnds(before backup: Backup) -> [ChangeFile] {
        guard let own = catalogue?.of(backup.cluster) else { return [] }
        let since = last?.backup.seconds ?? 0
        let wasJudged = own.breaks(by: since).last?.seconds == since
        return own.files.ends.filter { end in
            let isLater = end.until / 1000 > since || end.until / 1000 == since && (!wasJudged || end.snapshotSeconds == since)
            return isLater && end.until / 1000 <= backup.seconds
        }
    }
}
