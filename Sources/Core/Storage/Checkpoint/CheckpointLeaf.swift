import EtcdBase

/// What a checkpoint remembers of a leaf of its rows.
struct CheckpointLeaf {
    let firstRow: Revision
    let extent: BoltExtent
    let rowCount: UInt16
    /// In its last page.
    let unusedBytes: UInt16
    /// Rows that the store has compacted since.
    var deletedRows: UInt16 = 0
    let beginsWithTombstone: Bool
    /// It is to be written again: without deleted rows, or nearer to the beginning of the file.
    var isOutdated: Bool = false

    var key: [UInt8] { RevisionKey(firstRow, tombstone: beginsWithTombstone).array }

    /// About how much it takes to write it again.
    var remainingBytes: Int { extent.byteCount * max(0, Int(rowCount) - Int(deletedRows)) / Int(rowCount) }

    /// Whether it is worth writing again together with a neighbour.
    func wastes(onePartIn parts: Int) -> Bool { Int(unusedBytes) * parts > extent.byteCount }
}

extension CheckpointLeaf {
    /// Nil unless the page is a leaf of rows.
    init?(_ page: BoltPage) {
        guard page.isLeaf, page.count > 0, let first = try? page.leafElement(0), let last = try? page.leafElement(page.count - 1),
            let row = RevisionKey.decode(page.span(first.key))
        else { return nil }
        self.init(
            firstRow: row.revision, extent: BoltExtent(page), rowCount: UInt16(page.count),
            unusedBytes: UInt16(clamping: page.byteCount - last.value.upperBound), beginsWithTombstone: row.isTombstone)
    }

    /// Writes the store's rows of a range as leaves.
    static func write(_ range: Range<Revision>, from store: borrowing EngineReader, to file: CheckpointFile) -> [CheckpointLeaf] {
        var leaves: [CheckpointLeaf] = []
        var open = BoltLeaf()
        var first: (row: Revision, isTombstone: Bool) = (.least, false)
        func endLeaf() {
            let bodyBytes: Int = open.pageBytes - BoltFormat.headerBytes
            let extent: BoltExtent = file.write(flags: BoltFormat.leafFlag, count: open.count, bodyBytes: bodyBytes) { open.appendBody(to: &$0) }
            leaves.append(
                CheckpointLeaf(
                    firstRow: first.row, extent: extent, rowCount: UInt16(open.count), unusedBytes: UInt16(extent.byteCount - open.pageBytes),
                    beginsWithTombstone: first.isTombstone))
            open.removeAll()
        }
        _ = store.scanRows(from: range.lowerBound, before: range.upperBound, .whole) { row, isTombstone, value, _ in
            var key = RevisionKey(row, tombstone: isTombstone)
            if isFull(open, for: key.byteCount + value.byteCount, &file.free) { endLeaf() }
            if open.count == 0 { first = (row, isTombstone) }
            open.addElement(keyBytes: key.byteCount, valueBytes: value.byteCount)
            key.withSpan { open.bytes.append($0) }
            open.bytes.append(value)
            return true
        }
        if open.count > 0 { endLeaf() }
        return leaves
    }

    /// Deleting a row rewrites its whole leaf. So a leaf gets a further page only to save space, and only for as many rows as bbolt's own have.
    private static func isFull(_ leaf: borrowing BoltLeaf, for entryBytes: Int, _ free: inout BoltFreePages) -> Bool {
        let pages: Int = BoltFormat.pageCount(ofBytes: leaf.pageBytes)
        let pagesAfter: Int = BoltFormat.pageCount(ofBytes: leaf.pageBytes + BoltFormat.elementBytes + entryBytes)
        guard leaf.count > 0, pagesAfter > pages else { return false }
        let room: Int = pages * BoltFormat.pageBytes
        let isWellFilled: Bool = room - leaf.pageBytes <= room / 16
        let fitsOnlyAsItIs: Bool = free.place(for: pagesAfter) == nil && free.place(for: pages) != nil
        return isWellFilled || leaf.count >= 4 || fitsOnlyAsItIs
    }
}
