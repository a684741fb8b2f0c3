import EtcdBase

/// A page of a checkpoint with its overflow pages.
struct BoltExtent {
    let first: Int
    let pageCount: Int32
    let checksum: UInt32

    /// The *digest* of a state is this number plus the checksums of all pages in use. So it follows each change, and is never 0, which stands for none.
    static let emptyDigest: UInt64 = 1 << 63

    init(_ bytes: RawSpan, at first: Int) {
        self.first = first
        pageCount = Int32(bytes.byteCount / BoltFormat.pageBytes)
        checksum = CRC32C.checksum(bytes)
    }

    init(_ page: BoltPage) { self.init(page.span(0..<page.byteCount), at: Int(page.id)) }

    var pages: Range<Int> { first..<first + Int(pageCount) }
    var byteCount: Int { Int(pageCount) * BoltFormat.pageBytes }
}
