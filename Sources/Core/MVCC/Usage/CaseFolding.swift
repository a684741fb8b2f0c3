import EtcdBase

/// Turns letters to lower case without moving any byte: those of ASCII, and those with two bytes in UTF-8 (most Latin letters, Greek, Cyrillic and
/// Armenian). All other bytes stay, so that any value can be folded.
struct CaseFolding {
    /// A text of ASCII can only match ASCII.
    private let isASCII: Bool

    init(for text: [UInt8]) { isASCII = text.allSatisfy { $0 < 0x80 } }

    /// By code point. The way through upper case also unites the two forms of sigma.
    private static let lowerCase: [UInt16] = (0..<UInt16(0x800)).map { point in
        guard point >= 0x80, let scalar = Unicode.Scalar(point) else { return point }
        let lower = String(scalar).uppercased().lowercased().unicodeScalars
        return lower.count == 1 && (0x80..<0x800).contains(lower[lower.startIndex].value) ? UInt16(lower[lower.startIndex].value) : point
    }

    /// Replaces the contents of `out`.
    func fold(_ bytes: RawSpan, into out: inout ByteBuffer) {
        out.removeAll()
        guard !bytes.isEmpty else { return }
        unsafe out.appendUninitialized(bytes.byteCount) { folded in
            let target = unsafe folded.baseAddress!.assumingMemoryBound(to: UInt8.self)
            for index in 0..<bytes.byteCount {
                let byte = unsafe bytes.unsafeLoad(fromUncheckedByteOffset: index, as: UInt8.self)
                unsafe target[index] = byte &- 0x41 < 26 ? byte | 0x20 : byte
            }
            if !isASCII { unsafe Self.foldPairs(target, count: bytes.byteCount) }
            return bytes.byteCount
        }
    }

    private static func foldPairs(_ bytes: UnsafeMutablePointer<UInt8>, count: Int) {
        let table = lowerCase
        for index in 1..<count {
            let (first, second) = unsafe (bytes[index - 1], bytes[index])
            guard first >= 0xC2, first < 0xE0, UTF8.isContinuation(second) else { continue }
            let lower = table[Int(first & 0x1F) << 6 | Int(second & 0x3F)]
            unsafe bytes[index - 1] = 0xC0 | UInt8(lower >> 6)
            unsafe bytes[index] = 0x80 | UInt8(lower & 0x3F)
        }
    }
}
