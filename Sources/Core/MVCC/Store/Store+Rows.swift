import EtcdBase
import EtcdWire
import Storage

/// Reading the rows that the index names, and writing them into answers.
extension Store {
    /// The stored KeyValue of a revision that the index names.
    @inline(__always)
    @_lifetime(borrow self)
    func rowBytes(_ revision: Revision) throws(StoreError) -> RawSpan {
        guard let row = backend.row(at: revision) else { throw damaged(revision) }
        return row
    }

    func damaged(_ revision: Revision) -> StoreError { backend.damaged(revision) }

    /// The same, but a long value is missing.
    @inline(__always)
    @_lifetime(borrow self)
    func rowOutline(_ revision: Revision) throws(StoreError) -> RawSpan {
        var long: LongRow?
        guard let row = backend.outline(at: revision, &long) else { throw damaged(revision) }
        return row
    }

    @inline(__always)
    func outlineView(_ revision: Revision) throws(StoreError) -> Mvccpb.KeyValue.View { try rowView(of: try rowOutline(revision), at: revision) }

    func valueBytes(at revision: Revision) throws(StoreError) -> Int {
        var long: LongRow?
        guard let row = backend.outline(at: revision, &long) else { throw damaged(revision) }
        if let long { return long.valueBytes }
        return try rowView(of: row, at: revision).value.count
    }

    /// `row`: what `rowBytes` returns for the revision. It compares the row's checksum each time.
    @inline(__always)
    func rowView(of row: RawSpan, at revision: Revision) throws(StoreError) -> Mvccpb.KeyValue.View {
        do { return try Mvccpb.KeyValue.View(decoding: row) } catch { throw damaged(revision) }
    }

    /// Appends a row as field `tag`, without its value if `keysOnly` is set. False if the budget leaves it for later. `ref`: its key, if that is at hand.
    @inline(__always)
    @discardableResult
    func appendRow(
        _ tag: UInt8, _ revision: Revision, of ref: KeyRef? = nil, keysOnly: Bool, _ budget: inout AnswerBudget, into out: inout ByteBuffer
    ) throws(StoreError) -> Bool {
        guard keysOnly else {
            let row = try rowBytes(revision)
            guard budget.takes(row: row.byteCount) else { return false }
            out.appendField(tag, row)
            return true
        }
        if let ref, let length = ref.outlineLength(at: revision) {
            guard budget.takes(row: length) else { return false }
            out.append(tag)
            out.append(varint: UInt64(length))
            ref.appendOutline(to: &out)
            return true
        }
        let row = try rowOutline(revision)
        let view = try rowView(of: row, at: revision)
        guard !view.value.isEmpty else {
            guard budget.takes(row: row.byteCount) else { return false }
            out.appendField(tag, row)
            return true
        }
        // The value's field: one byte of tag, its length, the value.
        let start = Int(view.value.offset) - 1 - varintSize(UInt64(view.value.count))
        let end = Int(view.value.offset) + view.value.count
        guard budget.takes(row: row.byteCount - (end - start)) else { return false }
        out.append(tag)
        out.append(varint: UInt64(row.byteCount - (end - start)))
        out.append(row._extracting(unchecked: 0, count: start))
        out.append(row._extracting(unchecked: end, count: row.byteCount - end))
        return true
    }

    /// A shorter row takes less memory than the gaps that it would leave in the answer of a transaction: its own, and two for lengths.
    private static let shortRowBytes = 512

    /// The same for the row of a single key, of which a transaction may name thousands. A short row is never left for later.
    @inline(__always)
    func appendSingleRow(
        _ tag: UInt8, _ revision: Revision, keysOnly: Bool, _ budget: inout AnswerBudget, into out: inout ByteBuffer
    ) throws(StoreError) -> Bool {
        if !budget.isExceeded, try appendRow(tag, revision, keysOnly: keysOnly, &budget, into: &out) { return true }
        guard budget.leavesGaps, try rowLength(revision, keysOnly: keysOnly) <= Self.shortRowBytes else { return false }
        var whole = AnswerBudget.message
        return try appendRow(tag, revision, keysOnly: keysOnly, &whole, into: &out)
    }

    /// How many bytes `appendRow` takes for the row.
    func rowLength(_ revision: Revision, of ref: KeyRef? = nil, keysOnly: Bool) throws(StoreError) -> Int {
        if keysOnly, let length = ref?.outlineLength(at: revision) { return 1 + varintSize(UInt64(length)) + length }
        guard var length = backend.rowLength(at: revision) else { throw damaged(revision) }
        if keysOnly, case let count = try valueBytes(at: revision), count > 0 { length -= 1 + varintSize(UInt64(count)) + count }
        return 1 + varintSize(UInt64(length)) + length
    }
}

/// The index knows all of a key's latest row but its value and its lease. So a range of keys seldom needs the database, whose pages may be on the disk.
extension KeyRef {
    /// Nil: only the row knows.
    fileprivate func outlineLength(at revision: Revision) -> Int? {
        guard latest == revision, !hasLease else { return nil }
        return FieldSize.of(0x0A, byteCount: key.byteCount) + FieldSize.of(0x10, int64: create) + FieldSize.of(0x18, int64: mod)
            + FieldSize.of(0x20, int64: version)
    }

    fileprivate func appendOutline(to out: inout ByteBuffer) {
        out.field(0x0A, always: key)
        out.field(0x10, int64: create)
        out.field(0x18, int64: mod)
        out.field(0x20, int64: version)
    }
}
