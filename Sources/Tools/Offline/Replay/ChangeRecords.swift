import EtcdBase
import EtcdWire

/// The format of a file of recorded changes (docs/develop/byte-formats.md), and a cursor over its records. Trusts nothing in the file.
/// Pure functions.
///
/// A file is a header, records, and the CRC-32C of both. A record is a kind, a length and so many bytes, so that the records of two files that follow
/// each other can be joined. Numbers are big-endian.
package struct ChangeRecords {
    /// Which revisions a file has: all that are greater than `after`, up to `last`.
    package struct Header: Equatable, Sendable {
        package var recording: UInt64
        package var after: Int64
        package var last: Int64

        package init(recording: UInt64, after: Int64, last: Int64) { (self.recording, self.after, self.last) = (recording, after, last) }
    }

    package enum Record {
        /// Begins a revision, which was made between the two times, in milliseconds since 1970. Its rows follow in the order of their sub revisions.
        case revision(Int64, notBefore: Int64, seen: Int64)
        /// Where the value of etcd's row is (formats.md §4.2).
        case row(ByteRange, isTombstone: Bool)
        /// The granted TTL of a lease that a key was attached to in that revision.
        case lease(Int64, seconds: Int64, revision: Int64)
        case compaction(Int64)
        case steady(SteadyState)
        /// The granted TTLs of all leases, by their ids. A `SteadyState` says when the cluster had them.
        case leases([Int64: Int64])
        /// `KeyDigest.Sum.withValues` at that revision.
        case digest(Int64, revision: Int64)
    }

    package enum Kind: UInt8 { case revision = 1, put, delete, lease, compaction, steady, leases, digest }

    package static let fileBytesMax = 1 << 31
    private static let magic = Array("etcdchg1".utf8)
    private static let (headerBytes, sumBytes, prefixBytes) = (32, 4, 5)

    /// Where the next record begins.
    private(set) var position: Int
    private let end: Int

    /// Over records alone.
    init(byteCount: Int) { (position, end) = (0, byteCount) }

    /// Over a whole file, which is checked first.
    init(file: RawSpan, _ expected: Header) throws(ToolError) {
        guard try Self.header(of: file) == expected else { throw ToolError("its revisions do not match its name") }
        (position, end) = (Self.headerBytes, file.byteCount - Self.sumBytes)
        var (cursor, revision, hasRow) = (self, expected.after, true)
        while let record = try cursor.next(in: file) {
            switch record {
            case .revision(let number, _, _):
                guard hasRow, revision < expected.last, number == revision + 1 else { throw ToolError("revision \(number) is out of order") }
                (revision, hasRow) = (number, false)
            case .row(let range, let isTombstone):
                guard revision > expected.after, let row = try? Mvccpb.KeyValue.View(decoding: file.subscripted(range)), !row.key.isEmpty,
                    row.modRevision == (isTombstone ? 0 : revision)
                else { throw ToolError("a change of revision \(revision) is malformed") }
                hasRow = true
            case .lease, .compaction, .steady, .leases, .digest: break
            }
        }
        guard hasRow, revision == expected.last else { throw ToolError("it ends before revision \(expected.last) is complete") }
    }

    package static func check(_ file: RawSpan, _ expected: Header) throws(ToolError) { _ = try ChangeRecords(file: file, expected) }

    package static func header(of file: RawSpan) throws(ToolError) -> Header {
        let end = file.byteCount - sumBytes
        guard end >= headerBytes, end < fileBytesMax, magic.equals(file._extracting(unchecked: 0, count: magic.count)) else {
            throw ToolError("it is not a file of changes that this release can read")
        }
        guard CRC32C.checksum(file._extracting(unchecked: 0, count: end)) == file.loadBigEndian32(at: end) else {
            throw ToolError("its checksum is wrong")
        }
        let header = Header(recording: file.loadBigEndian64(at: 8), after: number(file, 16), last: number(file, 24))
        guard header.after >= 1, header.after <= header.last, header.last < .max else { throw ToolError("its revisions are out of range") }
        return header
    }

    /// Nil at the end.
    mutating func next(in bytes: RawSpan) throws(ToolError) -> Record? {
        guard position < end else { return nil }
        let start = position + Self.prefixBytes
        guard start <= end, case let count = Int(bytes.loadBigEndian32(at: position + 1)), count <= end - start else {
            throw ToolError("the record at byte \(position) is cut off")
        }
        let kind = Kind(rawValue: bytes.byte(at: position))
        position = start + count
        switch (kind, count) {
        case (.put?, _), (.delete?, _): return .row(ByteRange(offset: start, count: count), isTombstone: kind == .delete)
        case (.revision?, 24):
            return .revision(Self.number(bytes, start), notBefore: Self.number(bytes, start + 8), seen: Self.number(bytes, start + 16))
        case (.lease?, 24): return .lease(Self.number(bytes, start), seconds: Self.number(bytes, start + 8), revision: Self.number(bytes, start + 16))
        case (.compaction?, 8): return .compaction(Self.number(bytes, start))
        case (.steady?, 48):
            let numbers = Self.numbers(bytes, start, count)
            let (from, until) = (
                SteadyState.Point(milliseconds: numbers[0], revision: numbers[1]), SteadyState.Point(milliseconds: numbers[2], revision: numbers[3])
            )
            return .steady(SteadyState(from: from, until: until, users: numbers[4], leases: numbers[5]))
        case (.leases?, _) where count % 16 == 0:
            let numbers = Self.numbers(bytes, start, count)
            return .leases(Dictionary(stride(from: 0, to: numbers.count, by: 2).map { (numbers[$0], numbers[$0 + 1]) }) { $1 })
        case (.digest?, 16): return .digest(Self.number(bytes, start), revision: Self.number(bytes, start + 8))
        default: throw ToolError("the record at byte \(start - Self.prefixBytes) is of an unknown kind")
        }
    }

    private static func number(_ bytes: RawSpan, _ offset: Int) -> Int64 { Int64(bitPattern: bytes.loadBigEndian64(at: offset)) }

    private static func numbers(_ bytes: RawSpan, _ start: Int, _ count: Int) -> [Int64] {
        var numbers: [Int64] = []
        for offset in stride(from: start, to: start + count, by: 8) { numbers.append(number(bytes, offset)) }
        return numbers
    }

    // MARK: Writing

    package static func numbers(ofLeases leases: [Int64: Int64]) -> [Int64] { leases.ordered { $0.key < $1.key }.flatMap { [$0.key, $0.value] } }

    /// `numbers`: those of the kind's `Record`, in its order.
    package static func append(_ kind: Kind, _ numbers: [Int64], to records: inout ByteBuffer) {
        records.append(kind.rawValue)
        records.append(bigEndian: UInt32(8 * numbers.count))
        for number in numbers { records.append(bigEndian: UInt64(bitPattern: number)) }
    }

    /// The row of a deletion has the key alone.
    package static func append(_ change: Mvccpb.KeyValue, isDeletion: Bool, to records: inout ByteBuffer) {
        var row = isDeletion ? Mvccpb.KeyValue() : change
        row.key = change.key
        records.append((isDeletion ? Kind.delete : Kind.put).rawValue)
        records.append(bigEndian: UInt32(row.encodedSize))
        row.encode(into: &records)
    }

    package static func file(_ header: Header, records: RawSpan) -> [UInt8] {
        var file = ByteBuffer(capacity: headerBytes + records.byteCount + sumBytes)
        file.append(magic)
        for number in [header.recording, UInt64(bitPattern: header.after), UInt64(bitPattern: header.last)] { file.append(bigEndian: number) }
        file.append(records)
        file.append(bigEndian: CRC32C.checksum(file.span))
        return file.span.array
    }
}
