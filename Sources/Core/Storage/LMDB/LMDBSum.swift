import EtcdBase

/// The checksum that the store's file has behind each value: a CRC-32C in four bytes, the highest first.
///
/// It covers bucket and key as well. So a value also counts as damaged if it is found under another key than its own, or on a page of another
/// bucket.
enum LMDBSum {
    static let byteCount = 4

    /// `key` is the one that LMDB has (`LMDBKey`).
    static func of(_ bucket: Bucket, _ key: RawSpan, _ value: RawSpan) -> UInt32 {
        CRC32C.checksum(continuing: CRC32C.checksum(continuing: UInt32(bucket.rawValue), key), value)
    }

    /// `stored`: a value with its checksum.
    static func isRight(_ bucket: Bucket, _ key: RawSpan, stored: RawSpan) -> Bool {
        let count = stored.byteCount - byteCount
        return count >= 0 && of(bucket, key, stored._extracting(unchecked: 0, count: count)) == stored.loadBigEndian32(at: count)
    }
}
