import EtcdBase
import EtcdSystem
import Glibc
import Storage

/// The buckets of a database file of either kind, bbolt or LMDB. The file is only read, and never mapped, so that its size costs no memory.
///
/// Members of both kinds lock their database. This object holds a shared lock: it is refused while one runs, and none starts meanwhile.
package final class StoredDatabase {
    package let byteCount: Int
    private let file: WindowedFile
    private let format: Format

    private enum Format {
        case bolt(BoltReader, [BoltBucket])
        case lmdb(LMDBFileReader)
    }

    /// Errors are those of the readers and the file.
    init(_ path: String, timeout: Interval) throws {
        let file = try WindowedFile(path)
        let limit = Clock.now + timeout
        while !file.descriptor.lockAgainstMembers() {
            guard Clock.now < limit else {
                throw ToolError("a member runs on \(path). Stop it, or inspect a copy that `etcdctl snapshot save` has made")
            }
            Waker().park(until: Clock.now + .milliseconds(100))
        }
        (self.file, byteCount) = (file, try file.descriptor.size())
        guard byteCount > 0 else { throw ToolError("\(path) is empty: it is no snapshot and no database") }
        let start = try file.read(0, min(byteCount, 4096))
        if Engine.isStore(beginningWith: start.span) {
            format = .lmdb(try LMDBFileReader(path: path, fileBytes: byteCount, read: file.read))
            return
        }
        let reader = try BoltReader(path)
        guard reader.usedByteCount <= reader.byteCount else {
            throw ToolError("\(path) is cut off: it has \(byteCount) of at least \(reader.usedByteCount) bytes; use another copy")
        }
        let buckets = try reader.buckets()
        guard buckets.contains(where: { $0.text == Bucket.key.name }) else { throw BoltError.missingBucket(path: path, name: Bucket.key.name) }
        format = .bolt(reader, buckets)
    }

    var isLMDB: Bool { if case .lmdb = format { true } else { false } }

    /// A database is a whole number of pages, so 32 more bytes are the digest of a snapshot.
    var hasDigest: Bool { !isLMDB && byteCount % 512 == SHA256.byteCount }

    /// Bytes follow the last page, and they are no digest.
    var hasOddEnd: Bool { !isLMDB && !hasDigest && byteCount % 512 != 0 }

    /// One of our members has written it as a snapshot, so that it had a digest.
    var isSaved: Bool { !isLMDB && (try? file.read(BoltOrigin.offset, BoltOrigin.byteCount)).flatMap { BoltOrigin.number(in: $0.span) } != nil }

    /// The last entry of the log that it reflects, and the oldest revision that can be read, or 0. As at a member's start (formats.md §4.3), a
    /// compaction counts that is only scheduled: it may have removed rows already.
    func position() throws -> (index: LogIndex, term: Term, compactRevision: Int64) {
        var position = (index: LogIndex.zero, term: Term.zero, compactRevision: Int64(0))
        try scan(.meta) { key, value, _ in
            guard value.byteCount >= 8 else { return }
            let number = value.loadBigEndian64(at: 0)
            switch MetaKey(rawValue: String(decoding: key.array, as: UTF8.self)) {
            case .consistentIndex: position.index = LogIndex(number)
            case .term: position.term = Term(number)
            case .scheduledCompactRevision, .finishedCompactRevision:
                position.compactRevision = max(position.compactRevision, Int64(bitPattern: number))
            case .confState, .storageVersion, .entryMark, .revisionTimes, .heldAlarms, nil: break
            }
        }
        return position
    }

    /// A bucket that the file lacks is empty.
    package func scan(_ bucket: Bucket, _ body: LMDBFileReader.Visitor) throws {
        switch format {
        case .lmdb(let reader): try reader.scan(bucket, body)
        case .bolt(let reader, let buckets):
            guard let found = buckets.first(where: { $0.text == bucket.name }) else { return }
            var cursor = reader.cursor(over: found)
            while try cursor.next() { try body(cursor.key, cursor.value, cursor.valuePlace) }
        }
    }

    func lastKey(of bucket: Bucket) throws -> [UInt8]? {
        switch format {
        case .lmdb(let reader): try reader.lastKey(of: bucket)
        case .bolt(let reader, let buckets): try buckets.first { $0.text == bucket.name }.flatMap(reader.lastKey)
        }
    }

    /// A value whose place `scan` has told.
    package func value(at place: Int, count: Int) throws -> Bytes { try file.read(place, count) }
}

extension FileDescriptor {
    /// Takes a shared lock on a database. False if a member has the file open; true also where the file system has no locks.
    func lockAgainstMembers() -> Bool { flock(descriptor, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK }
}

/// A file that is read in larger pieces for as long as the reads follow each other.
private final class WindowedFile {
    let descriptor: FileDescriptor
    private var window = (start: 0, bytes: ByteBlock.empty)
    private static let windowBytesMax = 64 << 10

    init(_ path: String) throws(FileError) { descriptor = try FileDescriptor(path) }

    func read(_ offset: Int, _ count: Int) throws -> Bytes {
        let end = window.start + window.bytes.count
        if offset < window.start || offset + count > end {
            let continues = offset >= window.start && offset <= end + 4096
            var buffer = ByteBuffer()
            try descriptor.read(max(count, continues ? min(2 * window.bytes.count, Self.windowBytesMax) : 0), at: offset, into: &buffer)
            guard buffer.count >= count else { throw ToolError("\(descriptor.path) has become shorter while it was read") }
            window = (offset, buffer.freeze())
        }
        return Bytes(window.bytes, offset: offset - window.start, count: count)
    }
}
