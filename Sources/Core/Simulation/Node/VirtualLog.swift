import EtcdBase
import Raft
import Storage

/// A member's log on its `VirtualDisk`: the same bytes, and the same order of writes, syncs and renames, as the real writer makes
/// (formats.md §2.3–§2.5), with a fault site between any two.
///
/// Owned by the member's log thread. `passes` is called at each site and throws when the member ends there.
final class VirtualLog {
    typealias Passes = (FaultSite) throws(Stop) -> Void

    private let disk: VirtualDisk
    private let limits: WALLimits
    private let metadataBytes: Bytes
    private let passes: Passes
    private var encoder: WALEncoder
    /// Encoded records that are not yet written.
    private var pending = ByteBuffer()
    /// The segments on the disk, ascending; the last one is written to. Invariant: not empty.
    private var segments: [WALSegmentName]
    private var offset: Int
    private(set) var state: HardState
    private var lastIndex: LogIndex
    private var isPrepared = false
    private static let preparedName = "0.tmp"

    private init(
        _ disk: VirtualDisk, _ limits: WALLimits, metadataBytes: Bytes, encoder: WALEncoder, segments: [WALSegmentName], offset: Int,
        state: HardState, lastIndex: LogIndex, _ passes: @escaping Passes
    ) {
        self.disk = disk
        self.limits = limits
        self.metadataBytes = metadataBytes
        self.encoder = encoder
        self.segments = segments
        self.offset = offset
        self.state = state
        self.lastIndex = lastIndex
        self.passes = passes
    }

    /// Creates a new log, which is durable on return.
    static func create(
        on disk: VirtualDisk, limits: WALLimits, metadata: WALMetadata, entries: [Entry], state: HardState,
        _ passes: @escaping Passes
    ) throws(Stop) -> VirtualLog {
        let name = WALSegmentName(sequence: 0, index: .zero)
        let metadataBytes = WALEncoder.message(metadata)
        var encoder = WALEncoder()
        var records = ByteBuffer()
        encoder.appendStart(metadata: metadataBytes, entries: entries, state: state, to: &records)
        try disk.create("wal.tmp")
        try disk.resize("wal.tmp", to: limits.segmentBytes)
        try disk.write(records.span, to: "wal.tmp", at: 0)
        try disk.sync("wal.tmp")
        try disk.rename("wal.tmp", to: name.description)
        disk.syncNames()
        try passes(.startAfterCreation)
        return VirtualLog(
            disk, limits, metadataBytes: metadataBytes, encoder: encoder, segments: [name], offset: records.count, state: state,
            lastIndex: entries.last?.index ?? .zero, passes)
    }

    /// Continues a log that was read, after the space behind its last record is overwritten with zeros.
    static func resume(
        _ log: RecoveredLog, on disk: VirtualDisk, limits: WALLimits, _ passes: @escaping Passes
    ) throws(Stop) -> VirtualLog {
        let tail = log.tail.segment.description
        try disk.zero(tail, from: log.tail.offset)
        try passes(.startAfterZeroing)
        do throws(Stop) { try disk.resize(tail, to: max(limits.segmentBytes, log.tail.offset)) } catch {
            guard error == .diskFull else { throw error }
        }
        try disk.sync(tail)
        // The previous process may have ended between renaming a file and syncing the directory.
        disk.syncNames()
        return VirtualLog(
            disk, limits, metadataBytes: log.metadataBytes, encoder: WALEncoder(continuing: log.tail.sum), segments: log.segments,
            offset: log.tail.offset, state: log.state, lastIndex: log.lastIndex, passes)
    }

    func add(_ entry: Entry) {
        encoder.append(
            term: entry.term, index: entry.index, kind: entry.kind, data: entry.data.span,
            to: &pending)
        lastIndex = entry.index
    }

    func add(_ newState: HardState) {
        guard !newState.isEmpty else { return }
        encoder.append(newState, to: &pending)
        state = newState
    }

    /// The snapshot's record, with the state that makes it count. The entries up to it are in the log.
    func record(_ snapshot: WALSnapshot) {
        state = state.confirming(snapshot.index)
        encoder.append(state, to: &pending)
        add(snapshot)
    }

    func add(_ snapshot: WALSnapshot) {
        encoder.append(snapshot, to: &pending)
        // After a snapshot from the leader, the log continues behind that snapshot.
        lastIndex = max(lastIndex, snapshot.index)
    }

    /// Writes the added records.
    func write() throws(Stop) {
        guard !pending.isEmpty else { return }
        try passes(.walBeforeWrite)
        let name = segments[segments.count - 1].description
        let records = pending.freeze()
        try disk.write(records.span, to: name, at: offset)
        offset += records.count
    }

    /// Makes the written records durable.
    func sync() throws(Stop) {
        try passes(.walBeforeSync)
        try disk.sync(segments[segments.count - 1].description)
        try passes(.walAfterSync)
    }

    var isSegmentFull: Bool { offset >= limits.segmentBytes }

    /// Prepares the next segment, as the log thread does when it is idle. A full disk is harmless: the log then continues in the
    /// present segment.
    func prepare() throws(Stop) {
        guard !isPrepared, offset >= limits.segmentBytes / 2 else { return }
        do throws(Stop) { try prepareNextSegment() } catch { guard error == .diskFull else { throw error } }
    }

    private func prepareNextSegment() throws(Stop) {
        guard !isPrepared else { return }
        try disk.create(Self.preparedName)
        try disk.resize(Self.preparedName, to: limits.segmentBytes)
        try disk.sync(Self.preparedName)
        isPrepared = true
    }

    /// Ends the present segment and continues in the next one, which gets its name only when its header is durable.
    func cut() throws(Stop) {
        do throws(Stop) { try prepareNextSegment() } catch {
            guard error == .diskFull else { throw error }
            return
        }
        let old = segments[segments.count - 1]
        try disk.sync(old.description)
        let name = WALSegmentName(sequence: old.sequence + 1, index: lastIndex.next)
        encoder.appendChecksum(to: &pending)
        let metadata = metadataBytes
        encoder.append(.metadata, data: metadata.span, to: &pending)
        encoder.append(state, to: &pending)
        let header = pending.freeze()
        try disk.write(header.span, to: Self.preparedName, at: 0)
        try disk.sync(Self.preparedName)
        try passes(.cutBeforeRename)
        try disk.rename(Self.preparedName, to: name.description)
        try passes(.cutAfterRename)
        disk.syncNames()
        try passes(.cutBeforeTruncate)
        try disk.resize(old.description, to: offset)
        try passes(.cutAfterTruncate)
        offset = header.count
        isPrepared = false
        segments.append(name)
    }

    /// Removes segments that hold only entries up to `index`, except the newest `segmentsKept`.
    func purge(through index: LogIndex) {
        let firstNeeded = segments.lastIndex { $0.index < index } ?? 0
        segments.removeFirst(firstNeeded)
        guard limits.segmentsKept > 0 else { return }
        let names = disk.list().compactMap { WALSegmentName(fileName: $0) }
        for name in names.dropLast(limits.segmentsKept) where name < segments[0] { disk.remove(name.description) }
    }
}
