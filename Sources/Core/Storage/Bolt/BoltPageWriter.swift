import EtcdBase
import EtcdWire

/// What the first pages of a bbolt file say of the others.
struct BoltLayout: Equatable {
    /// Number of the page that the root bucket begins with.
    var root: UInt64
    var pages: UInt64
    /// Those of bucket `key`; none if it is inline.
    var rowPages: Range<UInt64> = 0..<0

    var byteCount: Int64 { Int64(pages) * Int64(BoltFormat.pageBytes) }

    /// What follows the header of a meta page.
    func meta(transaction: UInt64, freelist: UInt64) -> ByteBuffer {
        var meta = ByteBuffer(capacity: BoltFormat.metaBytes)
        meta.append(littleEndian: BoltFormat.magic)
        meta.append(littleEndian: BoltFormat.version)
        meta.append(littleEndian: UInt32(BoltFormat.pageBytes))
        meta.append(littleEndian: UInt32(0))
        meta.append(littleEndian: root)
        meta.append(littleEndian: UInt64(0))
        meta.append(littleEndian: freelist)
        meta.append(littleEndian: pages)
        meta.append(littleEndian: transaction)
        meta.append(littleEndian: BoltFormat.checksum(meta.span))
        return meta
    }
}

/// Numbers the pages of a new bbolt file and writes them in order. The first three depend on all others, so that these are laid out once before.
struct BoltPageWriter: ~Copyable {
    /// Nil while the pages are only laid out.
    private var output: (any BoltOutput)?
    private var pending = ByteBuffer()
    /// Number of the page that the next `append` writes; at the end, the file's number of pages.
    private(set) var nextPage: UInt64 = 3

    private static let pendingBytesMax = 1 << 18

    /// Only lays the pages out.
    init() { output = nil }

    /// `origin`: see `BoltOrigin`. `namesRowPages`: for `BoltRowStream`.
    init(_ output: any BoltOutput, _ layout: BoltLayout, origin: UInt64? = nil, descent: Sitepb.Descent? = nil, namesRowPages: Bool = false) {
        self.output = output
        appendFirstPages(layout, origin, descent, namesRowPages)
    }

    /// For a file whose first pages somebody else writes.
    init(_ output: any BoltOutput, from page: UInt64) { (self.output, nextPage) = (output, page) }

    /// Adds a page with all its overflow pages, padded with zeros. `appendBody` has to append `bodyBytes`. Returns the page's number.
    mutating func append(
        flags: UInt16, count: Int, bodyBytes: Int, _ appendBody: (inout ByteBuffer) -> Void
    ) throws(BackendError) -> UInt64 {
        let id = nextPage
        let bytes = BoltFormat.headerBytes + bodyBytes
        let pages = (bytes + BoltFormat.pageBytes - 1) / BoltFormat.pageBytes
        nextPage += UInt64(pages)
        guard output != nil else { return id }
        pending.appendBoltHeader(id: id, flags: flags, count: count, overflow: pages - 1)
        appendBody(&pending)
        pending.append(zeros: pages * BoltFormat.pageBytes - bytes)
        precondition(pending.count % BoltFormat.pageBytes == 0, "a page is not as long as announced")
        if pending.count >= Self.pendingBytesMax { try flush() }
        return id
    }

    mutating func flush() throws(BackendError) {
        try output?.write(pending.span)
        pending.removeAll(keepingCapacity: pending.capacity <= 4 * Self.pendingBytesMax)
    }

    /// Both meta pages, and an empty freelist, since every page is used.
    private mutating func appendFirstPages(_ layout: BoltLayout, _ origin: UInt64?, _ descent: Sitepb.Descent?, _ namesRowPages: Bool) {
        for transaction in 0..<2 as Range<UInt64> {
            pending.appendBoltHeader(id: transaction, flags: BoltFormat.metaFlag, count: 0)
            var meta = layout.meta(transaction: transaction, freelist: 2)
            if transaction == 0, let origin { BoltOrigin.append(origin, to: &meta) }
            if transaction == 0, namesRowPages { BoltRowStream.note(layout.rowPages, in: &meta) }
            if transaction == 0, let descent { BoltDescent.append(descent, to: &meta) }
            pending.append(meta.span)
            pending.append(zeros: BoltFormat.pageBytes - BoltFormat.headerBytes - meta.count)
        }
        pending.appendBoltHeader(id: 2, flags: BoltFormat.freelistFlag, count: 0)
        pending.append(zeros: BoltFormat.pageBytes - BoltFormat.headerBytes)
    }
}
