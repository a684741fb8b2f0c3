import EtcdBase
import EtcdSystem
import Storage

/// What the last `save` cost.
package struct WALSaveTimes: Sendable {
    package var bytes: Int
    package var write: Interval
    /// Nil: there was none.
    package var sync: Interval?
}

/// Appends to the log on disk: encodes, writes and syncs records, cuts segments, and holds and releases their locks (formats.md
/// §2.3–§2.5).
///
/// Owned by the log thread. One `save` is one write of records and at most one sync, whatever the number of entries. After a failed
/// write or sync it accepts nothing more: it is then unknown what reached the disk, and only a restart, which reads the log again, can
/// find out.
///
/// `@unchecked Sendable` because of the buffer alone. The writer is the buffer's only owner and moves to its thread as a whole.
package struct WALWriter: ~Copyable, @unchecked Sendable {
    let directory: String
    let limits: WALLimits
    /// Without syncs the log survives the process but not the machine.
    let isSyncing: Bool
    var metadataBytes: Bytes
    var encoder: WALEncoder
    /// Encoded records that are not yet written.
    var pending = ByteBuffer()
    /// The segments that are held, ascending; the last one is written to. Invariant: not empty.
    var segments: [WALSegmentFile]
    /// Offset of the next write in the last segment.
    package internal(set) var offset: Int
    /// Zeros were written to the last segment up to here.
    var zerosEnd = 0
    /// Bytes of small writes since the last large one.
    private var smallBytes = Int.max
    /// The last saved state; every later segment repeats it.
    package internal(set) var state: HardState
    /// The last saved entry.
    package internal(set) var lastIndex: LogIndex
    /// The next segment, created in advance under a temporary name: reserved on disk, locked, empty.
    var prepared: FileDescriptor?
    /// Number of prepared segments so far; the temporary name alternates.
    var preparations = 0
    /// A write failed, so nothing more is accepted.
    package internal(set) var hasFailed = false
    private var times: WALSaveTimes?
    /// Nil until `keepSyncedEnd`.
    private var syncedEnd: SyncedEndFile?
    /// The end of the log at the last call of `files`.
    private var sample: (path: String, offset: Int, bytes: [UInt8])?

    /// Continues a log that `WALReader` has read for appending. First the space after its last record is overwritten with zeros,
    /// so that the rest of an interrupted write is never mistaken for records.
    package init(_ recovered: consuming WALReader.Recovered, limits: WALLimits = WALLimits(), unsafeNoSync: Bool = false) throws(WALFileError) {
        guard let tail = recovered.segments.last, tail.name == recovered.log.tail.segment else {
            preconditionFailure("the log was read for inspection, not for appending")
        }
        let end = recovered.log.tail.offset
        try asLogWork { () throws(FileError) in
            try tail.file.zeroData(from: end)
            // The segment may lack its reserved space. On a nearly full disk it continues without, since the database needs what is left.
            if (try? Files.freeBytes(recovered.directory)) ?? .max >= 2 * limits.segmentBytes {
                do throws(FileError) { try tail.file.allocate(Swift.max(limits.segmentBytes, end)) } catch { if !error.isDiskFull { throw error } }
            }
            if !unsafeNoSync {
                try tail.file.sync()
                // The previous process may have ended between renaming a file and syncing the directory. New records must not
                // depend on a name that a power loss undoes.
                try Files.syncDirectory(recovered.directory)
                try Files.syncDirectory(Files.directory(of: recovered.directory))
            }
        }
        self.init(
            directory: recovered.directory, limits: limits, isSyncing: !unsafeNoSync, metadataBytes: recovered.log.metadataBytes,
            encoder: WALEncoder(continuing: recovered.log.tail.sum), segments: recovered.segments, offset: end,
            state: recovered.log.state, lastIndex: recovered.log.lastIndex)
    }

    init(
        directory: String, limits: WALLimits, isSyncing: Bool, metadataBytes: Bytes, encoder: WALEncoder, segments: [WALSegmentFile],
        offset: Int, state: HardState, lastIndex: LogIndex
    ) {
        precondition(!segments.isEmpty)
        self.directory = directory
        self.limits = limits
        self.isSyncing = isSyncing
        self.metadataBytes = metadataBytes
        self.encoder = encoder
        self.segments = segments
        self.offset = offset
        self.state = state
        self.lastIndex = lastIndex
    }

    /// From now on notes how far the log is synced (`SyncedEnd`). Requires all that was saved to be durable, as it is after a start.
    package mutating func keepSyncedEnd() throws(FileError) {
        do throws(FileError) {
            if isSyncing { return syncedEnd = try SyncedEndFile(in: directory, end) }
        } catch {
            try SyncedEnd.remove(in: directory)
            throw error
        }
        try SyncedEnd.remove(in: directory)
    }

    /// Starts to write the `SyncedEnd` to the disk, so that it also holds after a power loss.
    package func writeBackSyncedEnd() { syncedEnd?.writeBack() }

    package func closeSyncedEnd() { syncedEnd?.close() }

    /// Of the segment that is being written.
    package var sequence: UInt64 { end.sequence }

    private var end: SyncedEnd { SyncedEnd(sequence: segments[segments.count - 1].name.sequence, offset: offset) }

    /// Adds an entry to the next save.
    package mutating func add(term: Term, index: LogIndex, kind: EntryKind, data: RawSpan) {
        encoder.append(term: term, index: index, kind: kind, data: data, to: &pending)
        lastIndex = index
    }

    /// Writes what was added, and the state unless it is nil or empty, with one write. Then syncs if `sync`, and cuts the segment
    /// if it is full. After a call with `sync`, everything is durable.
    package mutating func save(_ newState: HardState? = nil, sync: Bool) throws(WALFileError) {
        guard !hasFailed else { throw .stopped }
        if var newState, !newState.isEmpty {
            // A member that has lost its database begins again at index 0. What its log knows to be committed stays so.
            newState.commit = max(newState.commit, state.commit)
            encoder.append(newState, to: &pending)
            state = newState
        }
        guard !pending.isEmpty else { return }
        do {
            try write(sync: sync)
            if offset >= limits.segmentBytes { try cut() }
        } catch {
            hasFailed = true
            throw .file(error)
        }
    }

    package mutating func save(_ entries: [Entry], _ newState: HardState? = nil, sync: Bool) throws(WALFileError) {
        for entry in entries { add(term: entry.term, index: entry.index, kind: entry.kind, data: entry.data.span) }
        try save(newState, sync: sync)
    }

    /// Records that the .snap file of this index, which is already durable, covers the log. `newState` must have a commit index
    /// that confirms the record. Durable on return.
    package mutating func save(_ snapshot: WALSnapshot, _ newState: HardState? = nil) throws(WALFileError) {
        encoder.append(snapshot, to: &pending)
        // After a snapshot from the leader, the log continues behind that snapshot.
        if lastIndex < snapshot.index { lastIndex = snapshot.index }
        try save(newState, sync: true)
    }

    /// Where the segments are that a start would read. One that was overwritten in its place counts as replaced.
    package mutating func files() -> [(path: String, place: FilePlace)] {
        var files = segments.map { (path: $0.file.path, place: FilePlace(of: $0.file.descriptor, path: $0.file.path)) }
        let last = files.count - 1
        if let sample, sample.path == files[last].path, files[last].place == .atItsPath {
            if let bytes = bytes(before: sample.offset), bytes != sample.bytes { files[last].place = .replaced }
        }
        sample = bytes(before: offset).map { (files[last].path, offset, $0) }
        return files
    }

    private func bytes(before end: Int) -> [UInt8]? {
        var buffer = ByteBuffer()
        let count = min(end, 64)
        guard (try? segments[segments.count - 1].file.read(count, at: end - count, into: &buffer)) != nil else { return nil }
        return buffer.span.array
    }

    /// Returns up to so much of the space that is reserved behind the log's end to the file system. A MiB stays.
    package mutating func giveBack(_ bytes: Int) throws(FileError) {
        let size: Int = try segments[segments.count - 1].file.size()
        let kept: Int = max(size - bytes, max(offset, zerosEnd) + 1 << 20)
        if kept < size { try segments[segments.count - 1].file.truncate(to: kept) }
    }

    /// Releases the segments that hold only entries up to `index`, so that the purge may remove them.
    package mutating func releaseLocks(before index: LogIndex) {
        let firstNeeded = segments.lastIndex { $0.name.index < index } ?? 0
        segments.removeFirst(firstNeeded)
    }

    private mutating func write(sync: Bool) throws(FileError) {
        let segment = segments[segments.count - 1]
        let start = Clock.now
        do throws(FileError) { try segment.file.write(pending.span, at: offset) } catch {
            // A start would take a record that stops inside a sector for damage.
            try? segment.file.truncate(to: offset)
            throw error
        }
        if sync, isSyncing { writeZerosAhead() }
        let written = Clock.now
        times = WALSaveTimes(bytes: pending.count, write: written - start)
        offset += pending.count
        pending.removeAll(keepingCapacity: pending.capacity <= 1 << 20)
        guard sync && isSyncing else { return }
        try segment.file.syncData()
        syncedEnd?.note(end)
        times?.sync = Clock.now - written
    }

    /// The first write to a reserved block changes the file's metadata, so that its sync also waits for the file system's journal. After a small write
    /// the next blocks are therefore filled with zeros, and the following syncs write only data. To a reader they are the same as reserved ones.
    ///
    /// Not while large writes come between the small ones: they would use up the zeros at once, and the whole log would be written twice.
    private mutating func writeZerosAhead() {
        let end = offset + pending.count
        smallBytes = pending.count > limits.zerosAheadBytes / 4 ? 0 : min(smallBytes, limits.zerosAheadBytes) + pending.count
        guard end > zerosEnd, smallBytes > 0, smallBytes >= limits.zerosAheadBytes, end < limits.segmentBytes else { return }
        // Whole pages, of which the next writes replace parts.
        zerosEnd = min((end + limits.zerosAheadBytes) & ~4095, limits.segmentBytes)
        var zeros = ByteBuffer()
        zeros.append(zeros: zerosEnd - end)
        // The log does not need them, so a full disk is no failure here. The sync reports an error of the device.
        try? segments[segments.count - 1].file.write(zeros.span, at: end)
    }

    /// What the last write cost; nil if there was none since the last question.
    package mutating func takeTimes() -> WALSaveTimes? {
        defer { times = nil }
        return times
    }
}
