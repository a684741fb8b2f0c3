import EtcdSystem

/// Looks after the stored changes of the running recording: checks each file once, removes those that a merged one covers, and asks for a snapshot if
/// the newest changes could not be restored. The schedule's thread.
final class ChangeUpkeep {
    private let queue: ChangeQueue
    private let logger: Logger
    /// Whether the file with that name has its checksum.
    private var checked: [String: Bool] = [:]

    init(_ queue: ChangeQueue, logger: Logger) { (self.queue, self.logger) = (queue, logger) }

    func run(in storage: any BackupStorage) throws(BackupFailure) {
        guard let stored = queue.with({ $0.offer == nil && $0.stored?.recording == $0.recording ? $0.stored : nil }) else { return }
        let catalogue = try storage.catalogue()
        let backups = catalogue.backups
        var files = catalogue.files.filter { $0.recording == stored.recording }.inOrder
        let newest = RestorablePeriod.snapshots(of: files, among: backups).last?.revision ?? .max
        var (known, covered): ([String: Bool], [ChangeFile]) = ([:], [])
        var previous: ChangeFile?
        for (index, file) in files.enumerated() {
            if previous?.covers(file) == true {
                covered.append(file)
                continue
            }
            guard file.isWhole else { continue }
            if file.last > newest || index + 1 < files.count && file.covers(files[index + 1]) {
                let name = file.name
                if checked[name] == nil { checked[name] = file.matches(try storage.read(file)) }
                known[name] = checked[name]
                files[index].isWhole = checked[name] == true
            }
            if files[index].isWhole { previous = file }
        }
        checked = known
        if !RestorablePeriod.all(backups, files).contains(where: { $0.lastRevision >= stored.last }) { reportGap(before: stored) }
        for file in covered { try storage.remove(file) }
    }

    private func reportGap(before stored: ChangeFile) {
        guard !queue.with({ $0.wantsSnapshot }) else { return }
        queue.requestSnapshot()
        guard stored.snapshotSeconds != 0 else { return }
        queue.gaps.add()
        logger.error(
            "the recorded changes have a gap; a new snapshot is taken",
            ["reason": .string("a file in the storage is missing or damaged"), "before-revision": .int(stored.last)])
    }
}
