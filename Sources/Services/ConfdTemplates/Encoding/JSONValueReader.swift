import GoTemplate

/// Reads JSON (RFC 8259) as Go's `json.Unmarshal` does into `any`: every number is a float64, and of two equal names the last counts.
struct JSONValueReader {
    private static let escapes: [Unicode.Scalar: Unicode.Scalar] = [
        "\"": "\"", "\\": "\\", "/": "/", "b": "\u{8}", "f": "\u{C}", "n": "\n", "r": "\r", "t": "\t",
    ]

    private let text: [UInt8]
    private var position = 0
    private var valueCount = 0

    private init(_ text: [UInt8]) { self.text = text }

    static func read(_ text: [UInt8]) throws(GoFailure) -> GoValue {
        var reader = JSONValueReader(text)
        let value = try reader.value(depth: 1)
        guard reader.position == text.count else { throw reader.invalid }
        return value
    }

    /// Names only the place, because the text is usually a key's value.
    private var invalid: GoFailure { GoFailure(position < text.count ? "invalid JSON at byte \(position + 1)" : "unexpected end of JSON input") }

    private var next: Unicode.Scalar? { position < text.count ? Unicode.Scalar(text[position]) : nil }

    private mutating func skip(_ character: Unicode.Scalar) -> Bool {
        guard next == character else { return false }
        position += 1
        return true
    }

    private mutating func skipSpace() { while skip(" ") || skip("\n") || skip("\t") || skip("\r") {} }

    /// Also passes the white space around the value.
    private mutating func value(depth: Int) throws(GoFailure) -> GoValue {
        valueCount += 1
        try TemplateLimits.checkElements(valueCount)
        skipSpace()
        defer { skipSpace() }
        switch next {
        case "{": return try object(depth: depth)
        case "[": return try array(depth: depth)
        case "\"": return .string(try string())
        case "t": return try word("true", .bool(true))
        case "f": return try word("false", .bool(false))
        case "n": return try word("null", .null)
        default: return try number()
        }
    }

    private mutating func word(_ word: String, _ value: GoValue) throws(GoFailure) -> GoValue {
        for letter in word.unicodeScalars where !skip(letter) { throw invalid }
        return value
    }

    /// Passes the opening bracket, or a comma. False after the closing bracket.
    private mutating func hasElement(isFirst: Bool, closing: Unicode.Scalar) throws(GoFailure) -> Bool {
        if isFirst { position += 1 }
        skipSpace()
        if skip(closing) { return false }
        guard isFirst || skip(",") else { throw invalid }
        skipSpace()
        return true
    }

    private mutating func array(depth: Int) throws(GoFailure) -> GoValue {
        try TemplateLimits.checkNesting(depth)
        var elements: [GoValue] = []
        while try hasElement(isFirst: elements.isEmpty, closing: "]") { elements.append(try value(depth: depth + 1)) }
        return .list(GoList(elements))
    }

    private mutating func object(depth: Int) throws(GoFailure) -> GoValue {
        try TemplateLimits.checkNesting(depth)
        var entries: [[UInt8]: GoValue] = [:]
        while try hasElement(isFirst: entries.isEmpty, closing: "}") {
            let name = try string()
            skipSpace()
            guard skip(":") else { throw invalid }
            entries[name] = try value(depth: depth + 1)
        }
        return .map(GoMap(entries))
    }

    private mutating func number() throws(GoFailure) -> GoValue {
        let start = position
        _ = skip("-")
        if !skip("0") { try skipDigits() }
        if skip(".") { try skipDigits() }
        if skip("e") || skip("E") {
            _ = skip("+") || skip("-")
            try skipDigits()
        }
        if let number = Double(String(decoding: text[start..<position], as: UTF8.self)), number.isFinite { return .float(number) }
        throw GoFailure("the JSON number at byte \(start + 1) is too large for a float64")
    }

    private mutating func skipDigits() throws(GoFailure) {
        let start = position
        while let next, ("0"..."9").contains(next) { position += 1 }
        if position == start { throw invalid }
    }

    /// Bytes that are not UTF-8, and halves of surrogate pairs, become U+FFFD.
    private mutating func string() throws(GoFailure) -> [UInt8] {
        guard skip("\"") else { throw invalid }
        var runes: [Unicode.Scalar] = []
        while !skip("\"") {
            guard let next, next >= " " else { throw invalid }
            let (rune, length) = GoRunes.decode(text, at: position)
            position += length
            runes.append(rune == "\\" ? try escape() : rune)
        }
        return GoRunes.encode(runes)
    }

    private mutating func escape() throws(GoFailure) -> Unicode.Scalar {
        if let next, let rune = Self.escapes[next], skip(next) { return rune }
        guard let high = codeUnit(at: position - 1) else { throw invalid }
        position += 5
        guard high & 0xFC00 == 0xD800, let low = codeUnit(at: position), low & 0xFC00 == 0xDC00 else {
            return Unicode.Scalar(high) ?? GoRunes.replacement
        }
        position += 6
        return Unicode.Scalar(0x10000 + (high & 0x3FF) << 10 + low & 0x3FF) ?? GoRunes.replacement
    }

    private func codeUnit(at index: Int) -> UInt32? {
        text[index...].starts(with: "\\u".utf8) ? GoRunes.digits(text, at: index + 2, count: 4, radix: 16) : nil
    }
}
