import EtcdBase
import EtcdSystem
import Storage

/// Reads the log from disk at start, window by window, as `WALRecovery` demands.
///
/// It finds the newest .snap file that the log confirms. A damaged file is renamed to `.broken`, and one without a valid record
/// in the log is removed. Usually the newest file fits, and the log is read once. An interrupted write at the end of the log is
/// repaired: the segment is copied to `.broken`, then truncated (formats.md §2.6).
package struct WALReader {
    package enum Use: Sendable {
        /// Segments are locked, and repaired where needed.
        case append
        /// The same, but `.snap` files that the log does not confirm stay until the caller knows that it is the right log.
        case trial
        /// Nothing is changed: for tools that read a copy or a stopped member's log.
        case inspection
    }

    /// The log, with the locks on its segments. The caller takes what Raft needs, and then passes it to `WALWriter`.
    package struct Recovered: ~Copyable, Sendable {
        package let log: RecoveredLog
        /// The .snap file from which the log was read; nil when the log begins at index 0.
        package let snapshot: RaftSnapshot?
        /// Those that `Use.trial` has left.
        package let unconfirmed: [SnapName]
        let directory: String
        let segments: [WALSegmentFile]
    }

    private let directory: String
    private let limits: WALLimits
    private let use: Use
    private let notice: (String) -> Void
    private let names: [WALSegmentName]
    /// Read before the segments, which may still grow.
    private var syncedEnd: SyncedEnd?
    /// Segments stay open and locked between attempts.
    private var opened: [WALSegmentName: WALSegmentFile] = [:]

    /// Returns true if `directory` holds a log.
    package static func exists(_ directory: String) throws(WALFileError) -> Bool {
        try asLogWork { () throws(FileError) in
            guard try Files.kind(directory) != nil else { return false }
            return try Files.list(directory).contains { WALSegmentName(fileName: $0) != nil }
        }
    }

    /// Reads the log in `directory` from the newest usable .snap file on. `notice` receives a line for each file that is renamed,
    /// skipped or repaired. `acceptsLoss`: the log may end before its `SyncedEnd`.
    package static func recover(
        _ directory: String, snapshots: SnapFiles, use: Use = .append, acceptsLoss: Bool = false, limits: WALLimits = WALLimits(),
        notice: @escaping (String) -> Void
    ) throws(WALFileError) -> Recovered {
        let syncedEnd = acceptsLoss ? nil : SyncedEnd.read(in: directory)
        var reader = try WALReader(directory, use: use, limits: limits, notice: notice)
        reader.syncedEnd = syncedEnd
        return try reader.recover(snapshots)
    }

    /// Where the log ends if it is read from this `.snap` file on, or for nil from its beginning. Nil if it cannot be.
    package static func lastIndex(_ directory: String, after name: SnapName?) -> LogIndex? {
        var reader: WALReader? = try? WALReader(directory, use: .inspection, limits: WALLimits()) { _ in }
        guard let log = try? reader?.read(from: WALSnapshot(index: name?.index ?? .zero, term: name?.term ?? .zero)) else { return nil }
        return name != nil || log.hasAllChanges ? log.lastIndex : nil
    }

    /// Whether the log has every change of the data since the cluster began, so that a database can be made from the log alone.
    package static func holdsAllChanges(_ directory: String, limits: WALLimits = WALLimits()) throws(WALFileError) -> Bool {
        do throws(WALFileError) {
            var reader = try WALReader(directory, use: .inspection, limits: limits) { _ in }
            return try reader.read(from: WALSnapshot()).hasAllChanges
        } catch {
            guard case .log = error else { throw error }
            return false
        }
    }

    private init(_ directory: String, use: Use, limits: WALLimits, notice: @escaping (String) -> Void) throws(WALFileError) {
        self.directory = directory
        self.limits = limits
        self.use = use
        self.notice = notice
        names = try asLogWork { () throws(FileError) in try Files.list(directory).compactMap { WALSegmentName(fileName: $0) }.ordered() }
    }

    private mutating func recover(_ snapshots: SnapFiles) throws(WALFileError) -> Recovered {
        let recorded = try adoptRecorded(into: snapshots)
        let candidates = try asLogWork { () throws(FileError) in Set(try snapshots.names() + (recorded.map { [$0.name] } ?? [])).ordered() }
        var unconfirmed: [SnapName] = []
        for name in candidates.reversed() {
            guard let snapshot = try recorded?.name == name ? recorded : load(name, from: snapshots) else { continue }
            do throws(WALFileError) {
                let log = try read(from: WALSnapshot(index: snapshot.index, term: snapshot.term))
                if let recorded = log.snapshot.configuration, !Self.haveSameMembers(recorded, snapshot.configuration) {
                    throw WALFileError.log(WALError(.snapshotOfOthers(name)))
                }
                try remove(unconfirmed, from: snapshots)
                return recovered(log, snapshot, unconfirmed)
            } catch {
                guard case .log(let problem) = error, problem.isAboutSnapshot else { throw error }
                notice("snapshot file \(name) is not confirmed by the log and is skipped: \(problem)")
                unconfirmed.append(name)
            }
        }
        let log = try read(from: WALSnapshot())
        try remove(unconfirmed, from: snapshots)
        return recovered(log, nil, unconfirmed)
    }

    /// The snapshot of a Go member without `.snap` files. It gets its file here, before the Go member's database is put aside.
    private func adoptRecorded(into snapshots: SnapFiles) throws(WALFileError) -> RaftSnapshot? {
        try asLogWork { () throws(FileError) -> RaftSnapshot? in
            let segments = names.map { "\(directory)/\($0)" }
            guard let snapshot = try RecordedSnapshot.lackingFile(in: snapshots, segments: segments, limits: limits) else { return nil }
            if use != .inspection { try snapshots.save(snapshot) }
            return snapshot
        }
    }

    private static func haveSameMembers(_ one: ConfState, _ other: ConfState) -> Bool {
        Set(one.voters + one.learners) == Set(other.voters + other.learners)
    }

    /// A file that the log does not confirm was written just before a crash. If it stayed, the purge would take it for the newest and
    /// remove the one that counts.
    private func remove(_ unconfirmed: [SnapName], from snapshots: SnapFiles) throws(WALFileError) {
        guard use == .append else { return }
        try asLogWork { () throws(FileError) in try snapshots.remove(unconfirmed) }
    }

    private func recovered(_ log: RecoveredLog, _ snapshot: RaftSnapshot?, _ unconfirmed: [SnapName]) -> Recovered {
        Recovered(
            log: log, snapshot: snapshot, unconfirmed: use == .trial ? unconfirmed : [], directory: directory,
            segments: log.segments.compactMap { opened[$0] })
    }

    private func load(_ name: SnapName, from snapshots: SnapFiles) throws(WALFileError) -> RaftSnapshot? {
        let loaded = try asLogWork { () throws(FileError) in try snapshots.load(name) }
        switch loaded {
        case .success(let snapshot): return snapshot
        case .failure(let failure):
            guard use != .inspection else {
                notice("snapshot file \(name) is damaged and is skipped: \(failure)")
                return nil
            }
            let aside = try asLogWork { () throws(FileError) in try snapshots.putAside(name) }
            notice("snapshot file \(name) is damaged and was renamed to \(aside): \(failure)")
            return nil
        }
    }

    /// Reads the log once.
    private mutating func read(from snapshot: WALSnapshot) throws(WALFileError) -> RecoveredLog {
        var recovery = try asLog { () throws(WALError) in try WALRecovery(segments: names, from: snapshot, limits: limits) }
        for name in recovery.segments {
            let segment = try open(name)
            let size = try asLogWork { () throws(FileError) in try segment.file.size() }
            var demand = recovery.begin(fileSize: size)
            while case .window(let from, let count) = demand {
                let window = try asLogWork { () throws(FileError) in
                    let wanted = Swift.min(count, size - from)
                    var buffer = ByteBuffer(capacity: wanted)
                    let got = try segment.file.read(wanted, at: from, into: &buffer)
                    guard got == wanted else { throw FileError("read", segment.file.path, code: 0) }
                    return buffer.freeze()
                }
                do { demand = try recovery.read(Bytes(window)) } catch { throw .log(error) }
            }
            guard name == recovery.segments.last else { continue }
            try checkReachesSyncedEnd(name, offset: recovery.offset)
            if case .torn(let tear, let offset) = demand { try repair(segment, tear, at: offset) }
        }
        do { return try recovery.finish() } catch { throw .log(error) }
    }

    /// Tools still read what is there, and are told.
    private func checkReachesSyncedEnd(_ name: WALSegmentName, offset: Int) throws(WALFileError) {
        guard let syncedEnd, SyncedEnd(sequence: name.sequence, offset: offset) < syncedEnd else { return }
        let error = WALError(.syncedRecordsMissing(sequence: syncedEnd.sequence, offset: syncedEnd.offset), segment: name, offset: offset)
        guard use == .inspection else { throw .log(error) }
        notice(error.description)
    }

    private mutating func open(_ name: WALSegmentName) throws(WALFileError) -> WALSegmentFile {
        if let open = opened[name] { return open }
        let path = "\(directory)/\(name)"
        let file = try asLogWork { () throws(FileError) in try FileDescriptor(path, use == .inspection ? [] : .write) }
        if use != .inspection {
            guard try asLogWork({ () throws(FileError) in try file.lockExclusively() }) else { throw .locked(path: path) }
        }
        let segment = WALSegmentFile(name: name, file: file)
        opened[name] = segment
        return segment
    }

    private func repair(_ segment: WALSegmentFile, _ tear: WALError.Tear, at offset: Int) throws(WALFileError) {
        guard use != .inspection else {
            notice("\(tear) in \(segment.name) at offset \(offset); the log is read up to there")
            return
        }
        try asLogWork { () throws(FileError) in
            let aside = try Files.unusedName(segment.file.path + ".broken")
            try Self.copy(segment.file, to: aside)
            try segment.file.truncate(to: offset)
            try segment.file.sync()
            try Files.syncDirectory(directory)
            notice("\(tear) in \(segment.name) at offset \(offset): repaired; the original segment is kept as \(aside)")
        }
    }

    private static func copy(_ file: borrowing FileDescriptor, to path: String) throws(FileError) {
        let copy = try FileDescriptor(path, [.write, .create, .exclusive])
        let size = try file.size()
        var offset = 0
        var buffer = ByteBuffer(capacity: 1 << 20)
        while offset < size {
            buffer.removeAll()
            let count = try file.read(Swift.min(1 << 20, size - offset), at: offset, into: &buffer)
            if count == 0 { break }
            // Preallocated space without data stays a hole in the copy.
            if !buffer.span.isZero(from: 0, count: buffer.count) { try copy.write(buffer.span, at: offset) }
            offset += count
        }
        try copy.truncate(to: size)
        try copy.sync()
    }
}

private func asLog<R: ~Copyable>(_ body: () throws(WALError) -> R) throws(WALFileError) -> R {
    do { return try body() } catch { throw .log(error) }
}
