/// Carries bytes that are not UTF-8 through a `String`, as Python's `surrogateescape` does (PEP 383).
///
/// Swift makes a `String` of the literal in `put("copies/\(key)", …)`, and no set of overloads can prevent that for every mix of arguments. So each
/// such byte becomes a pair of a mark and one of the variation selectors U+E0100 to U+E017F. The pair is one character and looks like U+FFFD.
/// The mark has several selectors in a row, which Unicode gives no meaning and text therefore does not have.
enum ByteEscape {
    /// The mark, and the first half of a selector. The second half is 0x84 or 0x85, and a continuation byte.
    private static let mark: [UInt8] = Array("\u{FFFD}\u{E01E5}\u{E01C7}\u{E01D9}".utf8) + [0xF3, 0xA0]
    private static let pairBytes: Int = mark.count + 2

    static func text(_ bytes: [UInt8]) -> String {
        if pair(in: bytes[...]) == nil, let text = String(validating: bytes, as: UTF8.self) { return text }
        var escaped: [UInt8] = []
        var rest: ArraySlice<UInt8> = bytes[...]
        while let first = rest.first {
            let scalar: ArraySlice<UInt8> = rest.prefix(max((~first).leadingZeroBitCount, 1))
            // Bytes that happen to be a pair are escaped too, so that they come back as they are.
            let isText: Bool = String(validating: scalar, as: UTF8.self) != nil && !isPair(rest)
            escaped += isText ? scalar : (mark + [0x84 | first >> 6 & 1, 0x80 | first & 0x3F])[...]
            rest = rest.dropFirst(isText ? scalar.count : 1)
        }
        return String(decoding: escaped, as: UTF8.self)
    }

    /// `utf8` is that of a string.
    static func restore(_ utf8: [UInt8]) -> [UInt8] {
        // Without an early exit this is a few vector instructions, and all that ASCII costs.
        guard utf8.reduce(0, |) >= 0x80, pair(in: utf8[...]) != nil else { return utf8 }
        var bytes: [UInt8] = []
        var rest: ArraySlice<UInt8> = utf8[...]
        while let start = pair(in: rest) {
            bytes += rest[..<start]
            bytes.append(0x80 | (rest[start + mark.count] & 1) << 6 | rest[start + mark.count + 1] & 0x3F)
            rest = rest[(start + pairBytes)...]
        }
        return bytes + rest
    }

    private static func pair(in bytes: ArraySlice<UInt8>) -> Int? { bytes.indices.first { bytes[$0] == 0xEF && isPair(bytes[$0...]) } }

    private static func isPair(_ bytes: ArraySlice<UInt8>) -> Bool {
        bytes.count >= pairBytes && bytes.starts(with: mark) && bytes[bytes.startIndex + mark.count] & ~1 == 0x84
    }
}

extension DefaultStringInterpolation {
    /// Inserts a byte string so that a key or a value made of the text has the same bytes. Those that are not UTF-8 are shown as U+FFFD.
    public mutating func appendInterpolation(_ value: ByteString) { appendLiteral(ByteEscape.text(value.bytes)) }

    /// The same for a part of a byte string.
    public mutating func appendInterpolation(_ value: Slice<ByteString>) { appendLiteral(ByteEscape.text(Array(value))) }
}
