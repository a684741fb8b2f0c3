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
    private var checkpoint: CheckpointFile?
    /// The pages that it has taken.
    private(set) var placed: [BoltExtent] = []

    private static let pendingBytesMax = 1 << 18

    /// Only lays the pages out.
    init() { output = nil }

    /// `origin`: see `BoltOrigin`. `namesRowPages`: for `BoltRowStream`.
    init(_ output: any BoltOutput, _ layout: BoltLayout, origin: UInt64? = nil, descent: Sitepb.Descent? = nil, namesRowPages: Bool = false) {
        self.output = output
        appendFirstPages(layout, origin, descent, namesRowPages)
    }

    /// Leaves the places of the pages to a checkpoint.
    init(placingIn checkpoint: CheckpointFile) { self.checkpoint = checkpoint }

    /// Adds a page with all its overflow pages, padded with zeros. `appendBody` has to append `bodyBytes`. Returns the page's number.
    mutating func append(
        flags: UInt16, count: Int, bodyBytes: Int, _ appendBody: (inout ByteBuffer) -> Void
    ) throws(BackendError) -> UInt64 {
        if let extent = checkpoint?.write(flags: flags, count: count, bodyBytes: bodyBytes, appendBody) {
            placed.append(extent)
            return UInt64(extent.first)
        }
        let id = nextPage
        nextPage += UInt64(BoltFormat.pageCount(ofBytes: BoltFormat.headerBytes + bodyBytes))
        guard output != nil else { return id }
        pending.appendBoltPage(id: id, flags: flags, count: count, bodyBytes: bodyBytes, appendBody)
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
