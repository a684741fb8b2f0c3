import EtcdBase
import EtcdSystem
import Glibc
import Storage

extension WALWriter {
    /// Creates a new log in `directory`, with `entries` and `state` as its first save. Everything is durable on return: after a
    /// crash there is either no log or this one. `directory` must not hold a log.
    package static func create(
        _ directory: String, metadata: WALMetadata, entries: [Entry] = [], state: HardState = HardState(),
        limits: WALLimits = WALLimits(), unsafeNoSync: Bool = false
    ) throws(WALFileError) -> WALWriter {
        guard try !WALReader.exists(directory) else { throw .exists(path: directory) }
        do {
            return try make(directory, metadata: metadata, entries: entries, state: state, limits: limits, unsafeNoSync: unsafeNoSync)
        } catch {
            // Frees the disk space; the next attempt removes what remains.
            try? Files.removeTree(directory + ".tmp")
            try? Files.remove(directory + "/0.tmp")
            throw .file(error)
        }
    }

    private static func make(
        _ directory: String, metadata: WALMetadata, entries: [Entry], state: HardState, limits: WALLimits, unsafeNoSync: Bool
    ) throws(FileError) -> WALWriter {
        // A directory that is there may be a mount point or a link, which no rename can replace. Then the segment is what gets its name last.
        let isInPlace = try Files.kind(directory) == .directory
        let temporary = directory + ".tmp"
        if isInPlace {
            try? Files.removeTree(temporary)
            try SyncedEnd.remove(in: directory)
        } else {
            try Files.makeDirectories(Files.directory(of: directory))
            try Files.removeTree(temporary)
            try Files.makeDirectory(temporary)
        }
        let name = WALSegmentName(sequence: 0, index: .zero)
        var file = try FileDescriptor(isInPlace ? "\(directory)/0.tmp" : "\(temporary)/\(name)", [.write, .create])
        guard try file.lockExclusively() else { throw FileError("lock", file.path, code: EAGAIN) }
        if isInPlace { try file.truncate(to: 0) }
        try file.allocate(limits.segmentBytes)

        let metadataBytes = WALEncoder.message(metadata)
        var encoder = WALEncoder()
        var records = ByteBuffer()
        encoder.appendStart(metadata: metadataBytes, entries: entries, state: state, to: &records)
        try file.write(records.span, at: 0)
        if !unsafeNoSync {
            try file.sync()
            if !isInPlace { try Files.syncDirectory(temporary) }
        }
        do throws(FileError) {
            if isInPlace { try Files.rename(file.path, to: "\(directory)/\(name)") } else { try Files.rename(temporary, to: directory) }
        } catch {
            guard !isInPlace, error.mayComeFromOpenFile else { throw error }
            _ = consume file
            try Files.rename(temporary, to: directory)
            file = try FileDescriptor("\(directory)/\(name)", .write)
            guard try file.lockExclusively() else { throw FileError("lock", file.path, code: EAGAIN) }
        }
        if !unsafeNoSync {
            if isInPlace { try Files.syncDirectory(directory) }
            // The directory above a mount point may be one that cannot be synced.
            do throws(FileError) { try Files.syncDirectory(Files.directory(of: directory)) } catch { if !isInPlace { throw error } }
        }
        file.path = "\(directory)/\(name)"
        let segment = WALSegmentFile(name: name, file: file)
        return WALWriter(
            directory: directory, limits: limits, isSyncing: !unsafeNoSync, metadataBytes: metadataBytes, encoder: encoder,
            segments: [segment], offset: records.count, state: state, lastIndex: entries.last?.index ?? .zero)
    }

    /// True when the log thread should create the next segment soon, while it is idle.
    package var needsPreparation: Bool { !isPrepared && offset >= limits.segmentBytes / 2 && !hasFailed }

    private var isPrepared: Bool {
        switch prepared {
        case .some: return true
        case .none: return false
        }
    }

    /// Creates the next segment in advance, with a first block that is on the disk, so that a cut neither allocates space nor waits for
    /// the file system's journal to note it. A failure (disk full) is harmless: the log then continues in the present segment.
    ///
    /// Only a caller that knows of enough room lets it reserve the space. A reservation that fails has taken all free space meanwhile.
    package mutating func prepareNextSegment(reserves: Bool = true) throws(FileError) {
        guard !isPrepared, !hasFailed else { return }
        let path = "\(directory)/\(preparations % 2).tmp"
        let file = try FileDescriptor(path, [.write, .create, .truncate])
        guard try file.lockExclusively() else { throw FileError("lock", path, code: EAGAIN) }
        do {
            if reserves { try file.allocate(limits.segmentBytes) } else { try file.truncate(to: limits.segmentBytes) }
            let firstBlock = [UInt8](repeating: 0, count: Swift.min(4096, limits.segmentBytes))
            try file.write(firstBlock.rawSpan, at: 0)
            if isSyncing { try file.sync() }
        } catch {
            try? Files.remove(path)
            throw error
        }
        preparations += 1
        prepared = consume file
    }

    /// Ends the present segment at its last record and continues in the next one, which gets its name only when its header is
    /// durable. While the disk has no space for another segment, or the process no descriptor, the present one grows.
    ///
    /// Every write waits meanwhile. The space behind the last record is returned at the end, so that no sync waits for that.
    mutating func cut() throws(FileError) {
        let names: FileDescriptor
        do throws(FileError) {
            try prepareNextSegment(reserves: false)
            // Nothing that follows opens a file.
            names = try FileDescriptor(directory, .directory)
        } catch {
            guard error.isDiskFull || error.isOutOfDescriptors else { throw error }
            return
        }
        if isSyncing { try segments[segments.count - 1].file.syncData() }
        guard var next = prepared.take() else { preconditionFailure("no segment after preparation") }
        let name = WALSegmentName(sequence: segments[segments.count - 1].name.sequence + 1, index: lastIndex.next)
        encoder.appendChecksum(to: &pending)
        let metadata = metadataBytes
        encoder.append(.metadata, data: metadata.span, to: &pending)
        encoder.append(state, to: &pending)
        try next.write(pending.span, at: 0)
        if isSyncing { try next.syncData() }
        let path = "\(directory)/\(name)"
        try Files.rename(next.path, to: path)
        if isSyncing { try names.sync() }
        let old = segments[segments.count - 1]
        if try old.file.size() > offset { try old.file.truncate(to: offset) }
        (offset, zerosEnd) = (pending.count, 0)
        pending.removeAll()
        next.path = path
        segments.append(WALSegmentFile(name: name, file: next))
    }

    /// Removes the oldest segments except the newest `kept` (0 keeps all), if this log has released them and no other process has
    /// locked them. Returns the removed names.
    package func purge(kept: Int) throws(FileError) -> [String] {
        guard kept > 0 else { return [] }
        let names = try Files.list(directory).compactMap { WALSegmentName(fileName: $0) }.ordered()
        var removed: [String] = []
        for name in names.dropLast(kept) where name < segments[0].name {
            let path = "\(directory)/\(name)"
            var file = try FileDescriptor(path, .write)
            // Segments after a locked one are needed too.
            guard try file.lockExclusively() else { break }
            file.returnsSpaceSlowly = true
            try Files.remove(path)
            removed.append(name.description)
        }
        return removed
    }
}
