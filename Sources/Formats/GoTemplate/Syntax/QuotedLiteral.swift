/// Reads what stands between the quotes of a Go string or character constant. Nil means that an escape is invalid.
enum QuotedLiteral {
    private static let escapes: [Unicode.Scalar: UInt32] = ["a": 7, "b": 8, "f": 12, "n": 10, "r": 13, "t": 9, "v": 11, "\\": 92]

    static func string(_ text: [UInt8]) -> [UInt8]? {
        var bytes: [UInt8] = []
        var index = 0
        while index < text.count {
            guard let (value, isByte) = element(text, &index, quote: "\"") else { return nil }
            if isByte { bytes.append(UInt8(value)) } else { bytes += (Unicode.Scalar(value) ?? GoRunes.replacement).utf8 }
        }
        return bytes
    }

    static func character(_ text: [UInt8]) -> Int? {
        var index = 0
        guard !text.isEmpty, let (value, _) = element(text, &index, quote: "'"), index == text.count else { return nil }
        return Int(value)
    }

    /// One character or escape. The lexer has made sure that no backslash is the last byte.
    private static func element(_ text: [UInt8], _ index: inout Int, quote: Unicode.Scalar) -> (value: UInt32, isByte: Bool)? {
        let (rune, length) = GoRunes.decode(text, at: index)
        index += length
        guard rune == "\\" else { return (rune.value, false) }
        let letter = Unicode.Scalar(text[index])
        index += 1
        if let value = letter == quote ? quote.value : escapes[letter] { return (value, true) }
        let isOctal = ("0"..."7").contains(letter)
        guard let count = isOctal ? 3 : ["x": 2, "u": 4, "U": 8][letter] else { return nil }
        if isOctal { index -= 1 }
        guard let value = GoRunes.digits(text, at: index, count: count, radix: isOctal ? 8 : 16) else { return nil }
        index += count
        guard count < 4 ? value < 256 : Unicode.Scalar(value) != nil else { return nil }
        return (value, count < 4)
    }
}
