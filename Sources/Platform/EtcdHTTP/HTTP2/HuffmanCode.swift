import EtcdBase

/// The code in which HPACK shortens text (RFC 7541 appendix B). It is canonical: codes of the same length are consecutive numbers, in the
/// order of their bytes, and longer codes follow. So the lengths say everything.
struct HuffmanCode: Sendable {
    static let shared = HuffmanCode()

    private static let lengths: [UInt8] = [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
        6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
        13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        30,
    ]
    private static let lengthMin = 5
    private static let lengthMax = 30
    private static let endOfString = 256

    /// Bytes in the order of their codes.
    private var symbols: [UInt16] = []
    /// For each length, the first code beyond those of that length, in the upper bits.
    private var ends: [UInt64] = []
    /// For each length, what leads from a code to its place in `symbols`.
    private var offsets: [Int] = []

    private init() {
        var code = 0
        for length in 0...Self.lengthMax {
            code <<= 1
            offsets.append(symbols.count - code)
            let same = Self.lengths.indices.filter { Self.lengths[$0] == length }
            symbols += same.map { UInt16($0) }
            code += same.count
            ends.append(UInt64(code) << UInt64(64 - length))
        }
    }

    /// Appends the text that `bytes` stand for. False when they are no such code.
    func decode(_ bytes: RawSpan, into text: inout ByteBuffer) -> Bool {
        // What has been read and not yet understood, in the upper bits.
        var window: UInt64 = 0
        var bits = 0
        var next = 0
        text.reserve(bytes.byteCount * 8 / Self.lengthMin + 1)
        while true {
            while bits <= 56, next < bytes.byteCount {
                window |= UInt64(bytes.byte(at: next)) << UInt64(56 - bits)
                bits += 8
                next += 1
            }
            var length = Self.lengthMin
            while length < Self.lengthMax, window >= ends[length] { length += 1 }
            // The end is filled with ones, fewer than eight (RFC 7541 §5.2).
            guard length <= bits else { return bits < 8 && window == ~(UInt64.max >> UInt64(bits)) }
            let symbol = symbols[offsets[length] + Int(window >> UInt64(64 - length))]
            guard symbol != Self.endOfString else { return false }
            text.append(UInt8(truncatingIfNeeded: symbol))
            window <<= UInt64(length)
            bits -= length
        }
    }
}
