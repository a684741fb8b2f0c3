/// The four kinds of strings.
extension TOMLScanner {
    private static let escapes: [Unicode.Scalar: UInt8] = ["b": 8, "t": 9, "n": 10, "f": 12, "r": 13, "e": 27, "\"": 0x22, "\\": 0x5C]
    private static let hexDigitCounts: [Unicode.Scalar: Int] = ["x": 2, "u": 4, "U": 8]

    var isAtString: Bool { next == "\"" || next == "'" }

    /// Requires `isAtString`.
    mutating func string(mayHaveLines: Bool) throws(TOMLError) -> String {
        let start = offset
        let quote: Unicode.Scalar = next == "'" ? "'" : "\""
        let hasLines = mayHaveLines && skip(String(repeating: String(quote), count: 3))
        if !hasLines || next == "\n" { advance() }
        var bytes: [UInt8] = []
        while let next, hasLines || next != "\n" {
            if next != quote {
                try appendCharacter(to: &bytes, hasEscapes: quote == "\"", hasLines: hasLines)
            } else if try closes(quote, &bytes, hasLines: hasLines) {
                if let string = String(validating: bytes, as: UTF8.self) { return string }
                throw error("this string is not valid UTF-8; save the file as UTF-8 text", at: start)
            }
        }
        let quotes = String(repeating: String(quote), count: hasLines ? 3 : 1)
        throw error("this string is not closed; end it with a straight \(quotes)\(hasLines ? "" : " on the same line")", at: start)
    }

    /// Reads quotation marks. Up to two of them before the closing three belong to a multi-line string.
    private mutating func closes(_ quote: Unicode.Scalar, _ bytes: inout [UInt8], hasLines: Bool) throws(TOMLError) -> Bool {
        guard hasLines else { return skip(String(quote)) }
        let quotes = take { $0 == quote }
        guard quotes.count <= 5 else { throw error("too many quotation marks in a row; a multi-line string ends at three", at: quotes.startIndex) }
        bytes += quotes.dropLast(quotes.count < 3 ? 0 : 3)
        return quotes.count >= 3
    }

    private mutating func appendCharacter(to bytes: inout [UInt8], hasEscapes: Bool, hasLines: Bool) throws(TOMLError) {
        if hasEscapes, next == "\\" { return bytes += try escape(hasLines: hasLines) }
        let byte = text[offset]
        guard byte >= 0x20 && byte != 0x7F || byte == 0x09 || byte == 0x0A else {
            throw error("a string cannot contain this control character; remove it, or write it as \\uXXXX in double quotes")
        }
        bytes.append(byte)
        advance()
    }

    private mutating func escape(hasLines: Bool) throws(TOMLError) -> [UInt8] {
        let start = offset
        advance()
        if let next, let byte = Self.escapes[next] {
            advance()
            return [byte]
        }
        if let next, let count = Self.hexDigitCounts[next] {
            advance()
            if let scalar = hexScalar(digitCount: count) { return Array(scalar.utf8) }
        } else if hasLines, take(while: { $0 == " " || $0 == "\t" || $0 == "\n" }).contains(0x0A) {
            return []
        }
        throw error(
            "this backslash does not begin a valid escape; write it twice (\\\\), or put a Windows path or a pattern in single quotes", at: start)
    }

    private mutating func hexScalar(digitCount: Int) -> Unicode.Scalar? {
        var value: UInt32 = 0
        for _ in 0..<digitCount {
            guard let next, let digit = Character(next).hexDigitValue else { return nil }
            value = value << 4 | UInt32(digit)
            advance()
        }
        return Unicode.Scalar(value)
    }
}
