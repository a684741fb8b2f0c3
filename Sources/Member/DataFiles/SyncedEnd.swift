import CEtcdSystem
import EtcdBase
import EtcdSystem
import Glibc
import Storage
import Synchronization

/// How far the log has been synced, at least. A log that ends earlier was not torn by a crash: it has lost records that were acknowledged.
package struct SyncedEnd: Comparable, Sendable {
    package var sequence: UInt64
    package var offset: Int

    package static func < (one: SyncedEnd, other: SyncedEnd) -> Bool { (one.sequence, one.offset) < (other.sequence, other.offset) }

    package func isBeyond(_ log: RecoveredLog) -> Bool { SyncedEnd(sequence: log.tail.segment.sequence, offset: log.tail.offset) < self }

    /// The name sorts before those of the segments. So a copy that is made in that order, while the member runs, has a log that reaches this far.
    static func path(in directory: String) -> String { directory + "/0.synced" }

    /// The file has three little-endian words: the sequence, the offset, and this. While the member runs, the file's own identity follows.
    fileprivate var check: UInt64 { ~((sequence &* 0x9E37_79B9_7F4A_7C15 ^ UInt64(offset)) &* 0xBF58_476D_1CE4_E5B9) }
    fileprivate static let byteCount = 24

    /// Nil if the file is missing or damaged, which says nothing against the log.
    package static func read(in directory: String) -> SyncedEnd? {
        guard let bytes = try? Files.read(path(in: directory), bytesMax: byteCount + 8), bytes.count >= byteCount,
            let offset = Int(exactly: bytes.span.loadLittleEndian64(at: 8))
        else { return nil }
        let end = SyncedEnd(sequence: bytes.span.loadLittleEndian64(at: 0), offset: offset)
        return end.check == bytes.span.loadLittleEndian64(at: 16) ? end : nil
    }

    /// Whether the directory was copied from a member that had not stopped. Its files may then be of different moments.
    package static func isCopy(in directory: String) -> Bool {
        guard let bytes = try? Files.read(path(in: directory), bytesMax: byteCount + 8), bytes.count == byteCount + 8 else { return false }
        let identities: [UInt64] = [bytes.span.loadLittleEndian64(at: byteCount), unsafe csystem_file_identity(path(in: directory))]
        return !identities.contains(0) && identities[0] != identities[1]
    }

    /// Durable with the next sync of the directory.
    package static func remove(in directory: String) throws(FileError) {
        if try Files.kind(path(in: directory)) != nil { try Files.remove(path(in: directory)) }
    }
}

/// The file of a `SyncedEnd`, mapped into memory, so that noting a sync takes no system call. What is noted survives the process at once, and the machine
/// after `writeBack`. Owned by the log's writer.
@safe
final class SyncedEndFile {
    private let file: FileDescriptor
    private let words: UnsafeMutablePointer<UInt64>
    private let mapped: MappedFile?

    init(in directory: String, _ end: SyncedEnd) throws(FileError) {
        let path = SyncedEnd.path(in: directory)
        let file = try FileDescriptor(path, [.write, .create])
        var bytes = ByteBuffer()
        for word in [end.sequence, UInt64(end.offset), end.check, unsafe csystem_file_identity(path)] { bytes.append(littleEndian: word) }
        try file.write(bytes.span, at: 0)
        try file.truncate(to: bytes.count)
        try file.sync()
        let map = unsafe mmap(nil, SyncedEnd.byteCount, PROT_READ | PROT_WRITE, MAP_SHARED, file.descriptor, 0)
        guard let map = unsafe map, unsafe map != MAP_FAILED else { throw FileError("map", path, code: errno) }
        let line = LastLine.format.withLock { $0("\(path) cannot be written: its disk has failed or has no space left, or the file was truncated") }
        unsafe words = map.assumingMemoryBound(to: UInt64.self)
        mapped = unsafe MappedFile(map, byteCount: SyncedEnd.byteCount, line: line)
        self.file = file
    }

    deinit {
        mapped?.end()
        unsafe munmap(words, SyncedEnd.byteCount)
    }

    /// Requires the log to be durable up to `end`.
    func note(_ end: SyncedEnd) {
        unsafe words[0] = end.sequence.littleEndian
        unsafe words[1] = UInt64(end.offset).littleEndian
        unsafe words[2] = end.check.littleEndian
    }

    /// The member stops, so that a copy of its files is complete.
    func close() { try? file.truncate(to: SyncedEnd.byteCount) }

    /// Starts to write the file to the disk, and does not wait.
    func writeBack() { csystem_start_writing(file.descriptor) }
}
