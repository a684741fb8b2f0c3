import DataFiles
import EtcdBase
import EtcdSystem
import Replica
import Storage

/// Writes a snapshot for clients or for another member. A large one goes to its reader while it is written.
final class SnapshotBuild {
    private var export: BoltExport
    private let pipe: SnapshotPipe
    private let path: String
    private let version: String
    private let space: SpaceGuard
    let isForClients: Bool
    /// What compactions have deleted since it began.
    let compacted: CompactedRows
    /// Several clients get it, and so only when it is complete.
    var isShared = false
    /// This member waits for the leader's database, which replaces the one that is written here.
    var isOutdated = false
    /// Another job cannot go on before this one has ended.
    var isAwaited = false
    private var hasBegun = false
    /// Its reader has it, and nobody else can.
    private(set) var isRead = false
    private var isComplete = false
    /// The disk had no room at the last step, and files that are going will leave some.
    private var awaitsRoom = false
    /// Since when the reader is too far behind, and for how long it was before.
    private var awaitsReaderSince: Instant?
    private var secondsWaited = 0.0
    /// More than one step writes.
    private static let stepBytes = 8 << 20
    /// While it `isAwaited`, it does not wait for a reader that has taken less in a second, and writes the rest to the disk.
    private static let readerBytesPerSecond = Double(32 << 20)
    private static let patienceSeconds = 5.0

    init(in directory: String, version: String, hasV2Keys: Bool = true, isForClients: Bool = false) {
        space = SpaceGuard(directory)
        self.isForClients = isForClients
        path = "\(directory)/tmp-snapshot-\(Entropy.number()).db"
        self.version = version
        pipe = SnapshotPipe(path)
        compacted = CompactedRows(in: SnapshotSpill(in: directory))
        export = BoltExport(to: pipe, hasV2Keys: hasV2Keys)
        export.compacted = compacted
        export.spill = SnapshotSpill(in: directory)
        export.namesRowPages = !isForClients
        guard isForClients else { return }
        export.origin = DataDirectory.incarnation(inMember: Files.directory(of: directory))
        export.descent = DataDirectory.descent(inMember: Files.directory(of: directory))
    }

    deinit { if !isComplete { pipe.fail("the member could not write all of it") } }

    /// How long nothing can be done. A fast reader takes longer than 2 ms for what it has before it.
    var pause: Interval {
        if awaitsRoom { return .milliseconds(10) }
        return awaitsReaderSince == nil ? .zero : .milliseconds(isReaderSlow ? 10 : 2)
    }

    private var isReaderSlow: Bool { secondsWaited >= Self.patienceSeconds + Double(pipe.readBytes) / Self.readerBytesPerSecond }

    /// False: a compaction has to wait, because its rows could take the room that this snapshot needs if its reader is slow.
    var hasRoomForCompaction: Bool { !compacted.isFull && space.hasRoom(for: Int(export.byteCount) + 4 * Self.stepBytes) }

    func step(_ writer: BackendWriter) throws(BackendError) -> JobStep {
        if isOutdated { return fail("this member is getting the leader's database: ask again, or ask another member") }
        if isRead {
            if pipe.isAbandoned { return .last(nil) }
            if mustWaitForReader() { return .more }
        }
        if let shortage {
            let mayWait = makeRoom()
            // A copy for a member shows the database as it is now, and nothing that is committed while it waits. The leader asks for another.
            if mayWait, isForClients || hasBegun { return .more }
            return fail(shortage)
        }
        (awaitsRoom, hasBegun) = (false, true)
        isComplete = try export.step(writer) == .done
        if isComplete { return .last(isRead ? nil : result) }
        guard !isRead, !isShared, export.byteCount > SnapshotPipe.aheadBytesMax, shortage == nil else { return .more }
        isRead = true
        pipe.beginReadingOnce()
        return .early(result)
    }

    /// Those that read already get the reason from `pipe`.
    private func fail(_ reason: String) -> JobStep {
        pipe.fail(reason)
        return .last(.failed(reason))
    }

    private var result: JobResult {
        let content = SnapshotTransfer.Content(pipe, isForClients: isForClients)
        var file = SnapshotFile(content: content, bytes: export.byteCount, version: version)
        file.isReadOnce = isRead
        return .snapshot(file)
    }

    private func mustWaitForReader() -> Bool {
        let now = Clock.now
        if let since = awaitsReaderSince { secondsWaited += (now - since).seconds }
        awaitsReaderSince = pipe.isFull && !(isAwaited && isReaderSlow) ? now : nil
        return awaitsReaderSince != nil
    }

    /// Why the disk has no room for the next step.
    private var shortage: String? {
        // Writes need the disk more than a snapshot, which can be repeated.
        guard space.hasRoom(for: Self.stepBytes) else {
            return "the disk has no room for a snapshot, which may need as much as the database: free space for \(path)"
        }
        // Clients that read slowly keep their files for long, and writes bring a new one for each that asks later. A single slow client must
        // not keep others from their backups.
        let others = SnapshotTransfer.Content.readByClients
        let byteCount = Int(export.byteCount)
        // What is free when this one is complete must suffice for all of them once more.
        guard isForClients, !isRead, others.snapshots >= 2, !space.hasRoom(for: others.bytes + 2 * byteCount - pipe.heldBytes) else { return nil }
        return
            "the disk has no room for a snapshot beside those that are being read, \(others.bytes) bytes: ask again later, or free space for \(path)"
    }

    /// False when no room is to be expected soon.
    private func makeRoom() -> Bool {
        let isOnItsWay = SnapshotTransfer.Content.giveUpSlowest() || SpaceReturn.isRunning
        // A file that has just lost its last reader is in neither for a moment: so there is one more look.
        defer { awaitsRoom = isOnItsWay }
        return isOnItsWay || awaitsRoom
    }
}
