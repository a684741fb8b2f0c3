import CEtcdSystem
import CLMDB
import EtcdBase
import Synchronization

/// How much of each row a scan reads, and so verifies.
enum RowExtent {
    case whole
    /// The same, and a `LongRow` is passed along: a hash goes on from its checksum.
    case verified
    /// Of a `LongRow` the outline, and all of any other.
    case outline
    /// The span has the row's length, and its bytes must not be used.
    case length
}

/// The rows of bucket `key`.
extension LMDBReader {
    @_lifetime(borrow self)
    func row(at revision: Revision) -> RawSpan? {
        var (found, long) = unsafe (MDB_val(), LongRow?.none)
        guard unsafe find(revision, &found, &long, isRead: true) else { return nil }
        guard let long else { return unsafe value(found) }
        load(long)
        var key = RevisionKey(revision)
        return key.withSpan { isIntact(long, $0) } ? bytes(of: long) : nil
    }

    /// See `Backend.appendRow`.
    func appendRow(at revision: Revision, field: UInt8, to out: inout ByteBuffer) -> Bool {
        var (found, long) = unsafe (MDB_val(), LongRow?.none)
        guard unsafe find(revision, &found, &long, isRead: true) else { return false }
        guard let long else { return out.append(row: unsafe value(found), field: field) }
        load(long)
        let start: Int = out.count
        out.append(field)
        out.append(varint: UInt64(long.byteCount))
        var key = RevisionKey(revision)
        let sum: UInt32 = CRC32C.checksum(continuing: key.withSpan { CRC32C.checksum($0) }, bytes(of: long), copyingTo: &out)
        if sum == long.sum { return true }
        out.truncate(to: start)
        key.withSpan { noteWrongSum($0) }
        return false
    }

    /// `long` is set if the result lacks the value.
    @_lifetime(borrow self)
    func outline(at revision: Revision, _ long: inout LongRow?) -> RawSpan? {
        var found = unsafe MDB_val()
        guard unsafe find(revision, &found, &long, isRead: true) else { return nil }
        return unsafe long == nil ? value(found) : LongRow.outline(ofHead: span(found))
    }

    /// The length of the row, of whose value no byte is read.
    func rowLength(at revision: Revision) -> Int? {
        var (found, long) = unsafe (MDB_val(), LongRow?.none)
        guard unsafe find(revision, &found, &long, isRead: false) else { return nil }
        if let long { return long.byteCount }
        return unsafe value(found).byteCount
    }

    @unsafe
    private func find(_ revision: Revision, _ found: inout MDB_val, _ long: inout LongRow?, isRead: Bool) -> Bool {
        var key = RevisionKey(revision)
        var foundKey = unsafe MDB_val()
        return key.withSpan { key in
            let code = unsafe Self.move(rows, to: key, MDB_SET, &foundKey, &found)
            guard code == 0 else {
                if code != MDB_NOTFOUND { note(code, "reading row \(revision.main).\(revision.sub)") }
                return false
            }
            return unsafe accepts(key, found, &long, isRead: isRead)
        }
    }

    /// False after damage. `long` becomes nil unless it is a head.
    @unsafe
    @inline(__always)
    private func accepts(_ key: RawSpan, _ found: MDB_val, _ long: inout LongRow?, isRead: Bool) -> Bool {
        guard unsafe hasRoom(.key, key, found) else { return false }
        long = LongRow.head(key, stored: unsafe span(found))
        guard let long else { return unsafe !isRead || isIntact(.key, key, found) }
        if start != 0, start + UInt(long.offset + long.byteCount) <= end { return true }
        note("the pages of \(Self.text(key, .key)) in bucket key are not in the file")
        return false
    }

    /// `body` may look other rows up. It gets a `LongRow` only with an outline, or a verified row.
    func scanRows(
        from start: Revision, before end: Revision, _ extent: RowExtent = .whole, _ body: (Revision, _ tombstone: Bool, RawSpan, LongRow?) -> Bool
    ) -> Bool {
        guard let cursor = unsafe openCursor(.key) else { return false }
        defer { unsafe mdb_cursor_close(cursor) }
        var key = RevisionKey(start)
        var (foundKey, found, long) = unsafe (MDB_val(), MDB_val(), LongRow?.none)
        var code = key.withSpan { unsafe Self.move(cursor, to: $0, MDB_SET_RANGE, &foundKey, &found) }
        var (count, expectedBytes) = (0, 0)
        var memory = ScanMemory()
        defer { environment.noteScanned(memory.takeAddedBytes()) }
        var place = unsafe UInt(bitPattern: found.mv_data)
        let isRead = extent != .length
        while code == 0 {
            if isRead { unsafe Self.prefetch(after: found, &place) }
            unsafe Self.prefetch(pageAfter: foundKey, valueBytes: isRead ? found.mv_size : 0)
            let key = unsafe span(foundKey)
            guard unsafe accepts(key, found, &long, isRead: isRead) else { return false }
            guard let (revision, isTombstone) = RevisionKey.decode(key) else {
                note("a key of bucket key is not a revision")
                return false
            }
            if revision >= end { return true }
            if let long {
                if extent == .outline {
                    guard body(revision, isTombstone, LongRow.outline(ofHead: unsafe span(found)), long) else { return false }
                } else {
                    if isRead {
                        if expectedBytes <= 0 { expectedBytes = csystem_has_read_from_disk() != 0 ? expectLongRows(from: key) / 2 : Self.cachedBytes }
                        expectedBytes -= long.byteCount
                        memory.note(reading: long.byteCount)
                        prefetch(after: long)
                        guard isIntact(long, key) else { return false }
                    }
                    guard body(revision, isTombstone, bytes(of: long), extent == .verified ? long : nil) else { return false }
                }
            } else if !body(revision, isTombstone, unsafe value(found), nil) {
                return false
            }
            count += 1
            memory.note(reading: unsafe found.mv_size)
            if memory.isReportDue { environment.noteScanned(memory.takeAddedBytes()) }
            code = unsafe mdb_cursor_get(cursor, &foundKey, &found, MDB_NEXT)
        }
        return isEnd(code, of: .key, count: start == .least ? count : nil)
    }

    /// Rows that were written one after the other lie at equal distances, so that the processor can load the next but one in time.
    /// `previous`: where the row before this one is.
    @unsafe
    private static func prefetch(after found: MDB_val, _ previous: inout UInt) {
        let place = unsafe UInt(bitPattern: found.mv_data)
        unsafe csystem_prefetch_all(place &+ 2 &* (place &- previous) &- 32, min(found.mv_size + 32, 1024))
        previous = place
    }

    /// Leaves that were written one after the other mostly follow each other in the file. Each row has the same part of the next page loaded, and that page's
    /// list of nodes: the processor does not look beyond a page by itself.
    @unsafe
    private static func prefetch(pageAfter key: MDB_val, valueBytes: Int) {
        let node = unsafe UInt(bitPattern: key.mv_data) &- UInt(LMDBFormat.nodeHeaderBytes) &+ UInt(LMDBFormat.pageBytes)
        csystem_prefetch_all(node & ~UInt(LMDBFormat.pageBytes - 1), 1)
        csystem_prefetch_all(node, LMDBFormat.nodeHeaderBytes + RevisionKey.byteCount + (valueBytes <= LMDBFormat.nodeBytesMax ? valueBytes : 8))
    }

    var lastRow: Revision? {
        var (key, found, long) = unsafe (MDB_val(), MDB_val(), LongRow?.none)
        let code = unsafe mdb_cursor_get(rows, &key, &found, MDB_LAST)
        if code != 0, code != MDB_NOTFOUND { note(code, "reading the last row") }
        guard code == 0, unsafe accepts(span(key), found, &long, isRead: true) else { return nil }
        let revision = RevisionKey.decode(unsafe span(key))?.revision
        if revision == nil { note("the last key of bucket key is not a revision") }
        return revision
    }
}

// MARK: - The pages of long rows

extension LMDBReader {
    /// A page that takes longer may have come from the disk. Or the thread was interrupted.
    private static let diskNanosecondsMin: Int64 = 40_000
    /// For so long after such a page, rows are asked for before they are read. For a row in the system's cache that is a system call for nothing.
    private static let diskPeriodNanoseconds: Int64 = 250_000_000
    /// How far a scan has the system load ahead.
    private static let (aheadBytes, aheadRowsMax) = (8 << 20, 4096)
    /// While its rows are in the cache, a scan looks again after so many bytes.
    private static let cachedBytes: Int = 256 << 10

    private var start: UInt { environment.mapStart.load(ordering: .relaxed) }

    /// Rows that are about to be read should be announced with `expectRow`, so that the disk reads them side by side.
    var isReadingFromDisk: Bool {
        let last = environment.diskReadAt.load(ordering: .relaxed)
        guard last != 0 else { return false }
        if csystem_nanoseconds() - last < Self.diskPeriodNanoseconds { return true }
        environment.diskReadAt.store(0, ordering: .relaxed)
        return false
    }

    /// Has the system load the row, and does not wait. Returns the bytes that it has asked for.
    func expectRow(at revision: Revision) -> Int {
        var long: LongRow?
        _ = outline(at: revision, &long)
        guard let long else { return 0 }
        LMDBMap.expect(long.pages, inMapAt: start)
        return long.byteCount
    }

    /// The next row usually follows in the file. Its checksum prefetches everything except the first bytes.
    private func prefetch(after long: LongRow) { csystem_prefetch_all(start + UInt(long.pages.upperBound * LMDBFormat.pageBytes), 2048) }

    /// The map loads one page at a time, and waits for each.
    private func load(_ long: LongRow) {
        let isExpected = isReadingFromDisk
        if isExpected { LMDBMap.expect(long.pages, inMapAt: start) }
        let before = csystem_nanoseconds()
        unsafe csystem_touch(UnsafeRawPointer(bitPattern: start + UInt(long.offset)))
        if case let now = csystem_nanoseconds(), now - before > Self.diskNanosecondsMin, csystem_has_read_from_disk() != 0 {
            if !isExpected { LMDBMap.expect(long.pages, inMapAt: start) }
            environment.diskReadAt.store(now, ordering: .relaxed)
        }
    }

    /// For a scan: has the system load the long rows from this key on, which may lie anywhere in the file. Returns their bytes.
    private func expectLongRows(from key: RawSpan) -> Int {
        guard let cursor = unsafe openCursor(.key) else { return .max }
        defer { unsafe mdb_cursor_close(cursor) }
        var (foundKey, found) = unsafe (MDB_val(), MDB_val())
        var code = unsafe Self.move(cursor, to: key, MDB_SET_RANGE, &foundKey, &found)
        var (count, bytes, run) = (0, 0, 0..<0)
        while code == 0, count < Self.aheadRowsMax, bytes < Self.aheadBytes, unsafe hasRoom(.key, span(foundKey), found) {
            if let long = unsafe LongRow.head(span(foundKey), stored: span(found)) {
                if long.firstPage != run.upperBound {
                    LMDBMap.expect(run, inMapAt: start)
                    run = long.pages
                }
                run = run.lowerBound..<long.pages.upperBound
                bytes += long.byteCount
            }
            count += 1
            code = unsafe mdb_cursor_get(cursor, &foundKey, &found, MDB_NEXT)
        }
        LMDBMap.expect(run, inMapAt: start)
        return bytes
    }

    /// Requires a row that `accepts` has found.
    @_lifetime(borrow self)
    private func bytes(of long: LongRow) -> RawSpan {
        unsafe span(MDB_val(mv_size: long.byteCount, mv_data: UnsafeMutableRawPointer(bitPattern: start + UInt(long.offset))))
    }

    private func isIntact(_ long: LongRow, _ key: RawSpan) -> Bool {
        if LongRow.sum(key, bytes(of: long)) == long.sum { return true }
        noteWrongSum(key)
        return false
    }

    private func noteWrongSum(_ key: RawSpan) {
        environment.markDamaged()
        note("the checksum of \(Self.text(key, .key)) in bucket key is wrong")
    }
}
