import EtcdBase

extension Backend {
    /// The live row written at `revision`: its mvccpb.KeyValue, valid until the next `committed`. nil for a tombstone and
    /// for a revision without a row.
    @_lifetime(borrow self)
    package func row(at revision: Revision) -> RawSpan? {
        if revision < overlayStart { return reader.row(at: revision) }
        if revision >= openStart {
            guard let index = openRows.index(of: revision), !openRows[index].isTombstone else { return nil }
            let entry = openRows[index]
            let span = openBytes.span._extracting(unchecked: entry.offset, count: Int(entry.length))
            return unsafe _overrideLifetime(span, borrowing: self)
        }
        for number in sealed.indices.reversed() {
            guard let first = sealed[number].rows.first, first <= revision else { continue }
            guard let index = sealed[number].rows.entries.index(of: revision) else { return nil }
            let entry = sealed[number].rows.entries[index]
            guard !entry.isTombstone else { return nil }
            let bytes = sealed[number].rows.bytes
            let span = bytes.span._extracting(unchecked: entry.offset, count: Int(entry.length))
            return unsafe _overrideLifetime(span, borrowing: self)
        }
        return nil
    }

    /// Appends what `row` returns as a protobuf field. A long row is verified while it is copied. False, and no change, where `row` returns nil.
    package func appendRow(at revision: Revision, field: UInt8, to out: inout ByteBuffer) -> Bool {
        if revision < overlayStart { return reader.appendRow(at: revision, field: field, to: &out) }
        return out.append(row: row(at: revision), field: field)
    }

    /// The length of what `row` returns, without reading it. Damage of the row shows when it is read.
    package func rowLength(at revision: Revision) -> Int? {
        revision < overlayStart ? reader.rowLength(at: revision) : row(at: revision)?.byteCount
    }

    /// Like `row`, for a caller that needs no value. If the result lacks the value, `long` is set; it must be nil before.
    @_lifetime(borrow self)
    package func outline(at revision: Revision, _ long: inout LongRow?) -> RawSpan? {
        revision < overlayStart ? reader.outline(at: revision, &long) : row(at: revision)
    }

    /// Rows have lately come from the disk. Whoever is about to read many should announce them with `expectRow`.
    package var isReadingFromDisk: Bool { reader.isReadingFromDisk }

    /// Has the disk begin to read the row. Returns the bytes that it has asked for.
    package func expectRow(at revision: Revision) -> Int { revision < overlayStart ? reader.expectRow(at: revision) : 0 }

    /// All rows from `start` through `end`, tombstones too, ascending, until `body` returns false.
    package func scanRows(
        from start: Revision = .least, through end: Revision = .greatest, _ body: (Revision, _ tombstone: Bool, RawSpan) -> Bool
    ) {
        scanRows(from: start, through: end, .whole) { revision, isTombstone, row, _ in body(revision, isTombstone, row) }
    }

    /// The same, but of a `LongRow` only the outline is read.
    package func scanOutlines(from start: Revision = .least, through end: Revision = .greatest, _ body: RowReceiver.Take) {
        scanRows(from: start, through: end, .outline, body)
    }

    private func scanRows(from start: Revision, through end: Revision, _ extent: RowExtent, _ body: RowReceiver.Take) {
        let limit = end.sub == .max ? end : Revision(main: end.main, sub: end.sub + 1)
        guard scanCommitted(from: start, before: Swift.min(limit, overlayStart), extent, body) else { return }
        for batch in sealed {
            let rows = batch.rows
            for entry in rows.entries[rows.entries.firstIndex(notBefore: start)...] {
                guard entry.revision <= end, body(entry.revision, entry.isTombstone, rows.span(entry), nil) else { return }
            }
        }
        for entry in openRows[openRows.firstIndex(notBefore: start)...] {
            let row = openBytes.span._extracting(unchecked: entry.offset, count: Int(entry.length))
            guard entry.revision <= end, body(entry.revision, entry.isTombstone, row, nil) else { return }
        }
    }

    /// How many rows `scanRows` finds in the engine.
    package var committedRowCount: Int { reader.rowCount }

    /// Whether it finds others too.
    package var hasUncommittedRows: Bool { overlayStart != .greatest }

    /// A scan from the beginning loads the state at start: it reads ahead, and leaves no pages in memory afterwards.
    private func scanCommitted(from start: Revision, before end: Revision, _ extent: RowExtent, _ body: RowReceiver.Take) -> Bool {
        guard start == .least else { return reader.scanRows(from: start, before: end, extent, body) }
        reader.expectScan(true)
        defer {
            reader.expectScan(false)
            engine.trimResident()
        }
        return reader.scanRows(from: start, before: end, extent, body)
    }

    /// The value under `key` in a bucket other than `key`.
    package func value(_ bucket: Bucket, key: RawSpan) -> [UInt8]? {
        precondition(bucket != .key)
        if openOperations > 0 || !sealed.isEmpty, let change = change(bucket, key: key.array) {
            guard case .put(let value) = change else { return nil }
            return value
        }
        return reader.value(bucket, key: key)
    }

    package func value(_ bucket: Bucket, key: [UInt8]) -> [UInt8]? { value(bucket, key: key.rawSpan) }

    /// Keys and values of a bucket other than `key`, ascending, until `body` returns false.
    package func scan(_ bucket: Bucket, _ body: (_ key: RawSpan, _ value: RawSpan) -> Bool) {
        precondition(bucket != .key)
        var overlay: [[UInt8]: BucketChanges.Change] = [:]
        for batch in sealed { overlay.merge(batch.changes[Int(bucket.rawValue)].all) { $1 } }
        overlay.merge(openChanges[Int(bucket.rawValue)].all) { $1 }
        var pending = overlay.ordered { $0.key.lexicographicallyPrecedes($1.key) }[...]

        /// Reports the pending changes up to and including that of `key`. `goOn` is false when `body` returned false;
        /// `isReplaced` is true when `key` itself has a pending change.
        func reportPending(before key: RawSpan, isEnd: Bool = false) -> (goOn: Bool, isReplaced: Bool) {
            while let next = pending.first {
                let order = isEnd ? -1 : next.key.rawSpan.compare(key)
                if order > 0 { break }
                pending.removeFirst()
                if case .put(let value) = next.value, !body(next.key.rawSpan, value.rawSpan) { return (false, true) }
                if order == 0 { return (true, true) }
            }
            return (true, false)
        }

        let goOn = reader.scan(bucket) { key, value in
            let (goOn, isReplaced) = reportPending(before: key)
            return goOn && (isReplaced || body(key, value))
        }
        if goOn { _ = reportPending(before: RawSpan(), isEnd: true) }
    }

    /// The newest change of `key` that is not committed.
    private func change(_ bucket: Bucket, key: [UInt8]) -> BucketChanges.Change? {
        if let change = openChanges[Int(bucket.rawValue)][key] { return change }
        for batch in sealed.reversed() {
            if let change = batch.changes[Int(bucket.rawValue)][key] { return change }
        }
        return nil
    }
}

extension ByteBuffer {
    /// False if there is no row.
    @inline(__always)
    mutating func append(row: RawSpan?, field: UInt8) -> Bool {
        guard let row else { return false }
        append(field)
        append(varint: UInt64(row.byteCount))
        append(row)
        return true
    }
}
