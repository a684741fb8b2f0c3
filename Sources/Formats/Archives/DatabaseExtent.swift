import EtcdBase

/// How long a database says that it is, in the two meta pages with which files of bbolt (formats.md §4.1) and of LMDB begin.
///
/// This bounds what is unpacked. Whether the pages are valid is left to the readers of these formats, and one of the two may be damaged.
struct DatabaseExtent {
    /// Enough for the second meta page at the largest page size.
    static let headBytes = 65 << 10

    /// What the file takes at least.
    let leastBytes: Int
    /// A member's file has room for pages that are not in use yet, and a snapshot has a digest.
    let greatestBytes: Int

    private static let (boltMagic, lmdbMagic): (UInt32, UInt32) = (0xED0C_DAED, 0xBEEF_C0DE)

    /// Nil if no database begins so.
    init?(head: [UInt8]) {
        let claims = ([0] + (9...16).map { 1 << $0 }).compactMap { Self.claim(of: head.rawSpan, at: $0) }
        guard let least = claims.min(), let greatest = claims.max() else { return nil }
        (leastBytes, greatestBytes) = (least, 2 * greatest + 64 << 20)
    }

    private static func claim(of head: RawSpan, at page: Int) -> Int? {
        guard page + 144 <= head.byteCount else { return nil }
        // Where the size of a page is, and the number of pages.
        let places: (size: Int, count: Int)
        switch head.loadBigEndian32(at: page + 16).byteSwapped {
        case boltMagic: places = (24, 56)
        case lmdbMagic: places = (40, 136)
        default: return nil
        }
        let pageBytes = min(Int(head.loadBigEndian32(at: page + places.size).byteSwapped), 1 << 16)
        return pageBytes * Int(min(head.loadLittleEndian64(at: page + places.count), 1 << 44))
    }
}
