import EtcdBase

/// Says in a snapshot which data directory it was taken from, by that directory's random number (`DataDirectory.incarnation`).
///
/// A position in the log means something only within one history, and two clusters with the same settings have the same ids. The number tells them
/// apart. It stands in the unused rest of the first page: bbolt does not read that, and clears it when it writes the file.
package enum BoltOrigin {
    package static let offset = BoltFormat.headerBytes + BoltFormat.metaBytes
    package static let byteCount = 16
    private static let magic: UInt64 = 0x6e69_6769_726f_7773

    static func append(_ number: UInt64, to page: inout ByteBuffer) {
        page.append(littleEndian: magic)
        page.append(littleEndian: number)
    }

    /// `bytes`: what the file has at `offset`. Nil if the file does not say.
    package static func number(in bytes: RawSpan) -> UInt64? {
        guard bytes.byteCount == byteCount, bytes.loadLittleEndian64(at: 0) == magic else { return nil }
        return bytes.loadLittleEndian64(at: 8)
    }
}
