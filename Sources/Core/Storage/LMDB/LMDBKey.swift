import EtcdBase

/// How a bucket's key is stored, since LMDB accepts no key over 511 bytes.
///
/// A longer key is cut after 479 bytes and its SHA-256 is appended; the whole key is stored before the value. All keys of 480
/// bytes or more are treated this way, so a stored key of 511 bytes is always a cut one. Cut keys with the same beginning are
/// adjacent: a scan only has to sort each such run to restore the order of the keys.
struct LMDBKey {
    let bytes: [UInt8]
    let isCut: Bool

    static let cutBytes = 511
    static let keptBytes = cutBytes - SHA256.byteCount

    init(_ key: RawSpan) {
        precondition(key.byteCount > 0)
        isCut = key.byteCount > Self.keptBytes
        bytes = isCut ? key._extracting(unchecked: 0, count: Self.keptBytes).array + SHA256.digest(key) : key.array
    }

    /// The value to store under the key.
    func stored(_ value: [UInt8], of key: RawSpan) -> [UInt8] {
        guard isCut else { return value }
        let length = UInt64(key.byteCount)
        return (0..<8).map { UInt8(truncatingIfNeeded: length >> UInt64(8 * $0)) } + key.array + value
    }

    /// The positions of key and value in a cut key's stored value; nil when it is malformed.
    static func parts(_ stored: RawSpan) -> (key: Range<Int>, value: Range<Int>)? {
        guard stored.byteCount >= 8 else { return nil }
        let length = stored.loadLittleEndian64(at: 0)
        guard length <= UInt64(stored.byteCount - 8) else { return nil }
        let end = 8 + Int(length)
        return (8..<end, end..<stored.byteCount)
    }
}
