import EtcdBase

/// UTF-8 as Go reads it: a byte that begins no valid character counts as one U+FFFD.
package enum GoRunes {
    package static let replacement: Unicode.Scalar = "\u{FFFD}"

    /// The character at `index` and its length. Requires a valid index.
    package static func decode(_ bytes: [UInt8], at index: Int) -> (rune: Unicode.Scalar, length: Int) {
        let first = bytes[index]
        if first < 0x80 { return (Unicode.Scalar(first), 1) }
        let length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2
        guard first >= 0xC2, first <= 0xF4, index + length <= bytes.count else { return (replacement, 1) }
        var value = UInt32(first) & (0x7F >> UInt32(length))
        for byte in bytes[(index + 1)..<(index + length)] {
            guard byte & 0xC0 == 0x80 else { return (replacement, 1) }
            value = value << 6 | UInt32(byte & 0x3F)
        }
        guard let rune = Unicode.Scalar(value), UTF8.width(rune) == length else { return (replacement, 1) }
        return (rune, length)
    }

    /// Calls `body` with each character and the place of its bytes.
    package static func forEach(in bytes: [UInt8], _ body: (Unicode.Scalar, Range<Int>) -> Void) {
        var index = 0
        while index < bytes.count {
            let (rune, length) = decode(bytes, at: index)
            body(rune, index..<(index + length))
            index += length
        }
    }

    package static func count(_ bytes: [UInt8]) -> Int {
        var count = 0
        forEach(in: bytes) { _, _ in count += 1 }
        return count
    }

    package static func all(_ bytes: [UInt8]) -> [Unicode.Scalar] {
        var runes: [Unicode.Scalar] = []
        forEach(in: bytes) { rune, _ in runes.append(rune) }
        return runes
    }

    package static func encode(_ runes: [Unicode.Scalar]) -> [UInt8] {
        var bytes: [UInt8] = []
        for rune in runes { UTF8.encode(rune) { bytes.append($0) } }
        return bytes
    }

    /// The first `count` characters.
    static func prefix(_ bytes: [UInt8], _ count: Int) -> [UInt8] {
        var end = 0
        for _ in 0..<min(count, bytes.count) where end < bytes.count { end += decode(bytes, at: end).length }
        return Array(bytes[..<end])
    }

    /// Where `part` first occurs in `bytes`, from `start` on.
    package static func find(_ part: [UInt8], in bytes: [UInt8], from start: Int = 0) -> Int? {
        guard let first = part.first else { return start }
        var index = start
        while index + part.count <= bytes.count {
            if bytes[index] == first, bytes[index..<(index + part.count)] == part[...] { return index }
            index += 1
        }
        return nil
    }

    /// The number that `count` digits at `index` spell; nil if one is missing or is no digit.
    package static func digits(_ bytes: [UInt8], at index: Int, count: Int, radix: Int) -> UInt32? {
        guard index + count <= bytes.count, bytes[index] >= UInt8(ascii: "0") else { return nil }
        return UInt32(String(decoding: bytes[index..<(index + count)], as: UTF8.self), radix: radix)
    }
}
