import EtcdBase
import EtcdWire

/// Says in a snapshot of a restored or forced cluster where that history comes from, so that a restore knows its ancestors.
///
/// It stands in the unused rest of the first page, like `BoltOrigin`: a magic number, a length, and the encoded message.
package enum BoltDescent {
    package static let offset: Int = 512
    package static let byteCount: Int = 1024
    private static let magic: UInt64 = 0x746e_6563_7365_6473
    private static let prefixBytes: Int = 16

    /// `meta`: the first page so far, without its header.
    static func append(_ descent: Sitepb.Descent, to meta: inout ByteBuffer) {
        let encoded: Bytes = descent.encoded()
        guard prefixBytes + encoded.count <= byteCount else { return }
        meta.append(zeros: offset - BoltFormat.headerBytes - meta.count)
        meta.append(littleEndian: magic)
        meta.append(littleEndian: UInt64(encoded.count))
        meta.append(encoded.span)
    }

    /// `bytes`: what the file has at `offset`. Nil if the file does not say.
    package static func descent(in bytes: RawSpan) -> Sitepb.Descent? {
        guard bytes.byteCount == byteCount, bytes.loadLittleEndian64(at: 0) == magic else { return nil }
        let count = Int(clamping: bytes.loadLittleEndian64(at: 8))
        return try? Sitepb.Descent(decoding: Array(bytes.array.dropFirst(prefixBytes).prefix(count)))
    }
}
