import EtcdBase
import EtcdWire

/// A row of bucket `key` that is too long for a node. It has pages of its own, which LMDB knows nothing of (`RowPages`). The tree has only its head:
///
/// ```
/// zero 1, first page 7, bytes of the row 4, bytes of its value 4, checksum of the row 4, outline, checksum of the head 4
/// ```
/// The *outline* is the row's KeyValue without the value. So a start, a compaction and a range of keys read no page of the row.
package struct LongRow: Sendable {
    let firstPage: Int
    let byteCount: Int
    package let valueBytes: Int
    /// Over the key of its revision and the row, as in etcd's hashes.
    let sum: UInt32

    static let fieldBytes = 20
    /// A row with a longer key stays with LMDB.
    private static let outlineBytesMax = 1024
    /// The head's checksum begins with this in place of a bucket's number, so that no row can pass for a head.
    private static let headSeed: UInt32 = 255

    static func pageCount(ofBytes count: Int) -> Int { (count + LMDBFormat.pageBytes - 1) / LMDBFormat.pageBytes }

    var pages: Range<Int> { firstPage..<firstPage + Self.pageCount(ofBytes: byteCount) }

    /// What it takes beyond its own bytes: the rest of its last page, and about as much as its head.
    var overheadBytes: Int { Self.overheadBytes(ofRow: byteCount, value: valueBytes) }

    static func overheadBytes(ofRow count: Int, value: Int) -> Int { pageCount(ofBytes: count) * LMDBFormat.pageBytes - value + fieldBytes }

    /// In the file.
    var offset: Int { firstPage * LMDBFormat.pageBytes }

    static func sum(_ key: RawSpan, _ row: RawSpan) -> UInt32 { CRC32C.checksum(continuing: CRC32C.checksum(key), row) }

    // MARK: Reading

    /// Nil unless `stored`, which bucket `key` has under `key`, is an intact head.
    @inline(__always)
    static func head(_ key: RawSpan, stored: RawSpan) -> LongRow? {
        let count = stored.byteCount - LMDBSum.byteCount
        // No KeyValue begins with a zero.
        guard count >= fieldBytes, count <= fieldBytes + outlineBytesMax, stored.byte(at: 0) == 0 else { return nil }
        return decode(key, stored, count)
    }

    private static func decode(_ key: RawSpan, _ stored: RawSpan, _ count: Int) -> LongRow? {
        guard headSum(key, stored._extracting(unchecked: 0, count: count)) == stored.loadBigEndian32(at: count) else { return nil }
        // The bound keeps offsets from overflowing.
        let page = Int(min(stored.loadLittleEndian64(at: 0) >> 8, 1 << 48))
        return LongRow(
            firstPage: page, byteCount: Int(stored.loadLittleEndian32(at: 8)), valueBytes: Int(stored.loadLittleEndian32(at: 12)),
            sum: stored.loadLittleEndian32(at: 16))
    }

    @_lifetime(copy stored)
    static func outline(ofHead stored: RawSpan) -> RawSpan {
        stored._extracting(unchecked: fieldBytes, count: stored.byteCount - fieldBytes - LMDBSum.byteCount)
    }

    private static func headSum(_ key: RawSpan, _ head: RawSpan) -> UInt32 {
        CRC32C.checksum(continuing: CRC32C.checksum(continuing: headSeed, key), head)
    }

    // MARK: Writing

    /// Where the value is in a row that is to become a long one. Nil for all others.
    @inline(__always)
    static func value(of row: RawSpan) -> ByteRange? {
        guard LMDBFormat.nodeHeaderBytes + RevisionKey.byteCount + row.byteCount + LMDBSum.byteCount > LMDBFormat.nodeBytesMax else { return nil }
        return findValue(of: row)
    }

    private static func findValue(of row: RawSpan) -> ByteRange? {
        guard let value = (try? Mvccpb.KeyValue.View(decoding: row))?.value, row.byteCount - value.count <= outlineBytesMax else { return nil }
        return row.byte(at: fieldStart(value)) == 0x2A ? value : nil
    }

    /// A tag and a length come before the value.
    private static func fieldStart(_ value: ByteRange) -> Int { Int(value.offset) - 1 - varintSize(UInt64(value.count)) }

    /// Whether a page of the row would begin like a leaf with its own number. A salvage would take a client's bytes for rows then, also after the row
    /// was deleted. Such a row stays with LMDB.
    static func imitatesLeaf(_ row: RawSpan, at firstPage: Int) -> Bool {
        var (place, page) = (0, UInt64(firstPage))
        while place + 8 <= row.byteCount {
            if row.loadLittleEndian64(at: place) == page { return true }
            (place, page) = (place + LMDBFormat.pageBytes, page + 1)
        }
        return false
    }

    /// Replaces what `head` has by the head of this row, with its checksum.
    static func makeHead(_ key: RawSpan, _ row: RawSpan, value: ByteRange, firstPage: Int, in head: inout ByteBuffer) {
        let valueEnd = Int(value.offset) + value.count
        head.removeAll()
        head.append(littleEndian: UInt64(firstPage) << 8)
        head.append(littleEndian: UInt32(row.byteCount))
        head.append(littleEndian: UInt32(value.count))
        head.append(littleEndian: sum(key, row))
        head.append(row._extracting(unchecked: 0, count: fieldStart(value)))
        head.append(row._extracting(unchecked: valueEnd, count: row.byteCount - valueEnd))
        let sum = headSum(key, head.span)
        head.append(bigEndian: sum)
    }
}
