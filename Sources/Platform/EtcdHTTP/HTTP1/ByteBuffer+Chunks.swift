import EtcdBase

extension ByteBuffer {
    /// The line before a chunk (RFC 9112 §7.1). Each message between members has one, so it is written without a `String`.
    mutating func append(chunkSize size: Int) {
        var shift = Swift.max(0, Int.bitWidth - 1 - size.leadingZeroBitCount) & ~3
        while shift >= 0 {
            let digit = UInt8(truncatingIfNeeded: size >> shift) & 15
            append(digit + (digit < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10))
            shift -= 4
        }
        append(UInt8(ascii: "\r"))
        append(UInt8(ascii: "\n"))
    }
}
