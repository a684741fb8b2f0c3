import TextFormats

struct TemplateToken {
    enum Kind {
        case text([UInt8])
        case open, close, end
        /// One of `( ) | , = :=`, or the dot.
        case symbol(String)
        /// A keyword or a function.
        case word(String)
        case field(String)
        case variable(String)
        case string([UInt8])
        case number(NumberLiteral)
    }

    let kind: Kind
    let offset: Int
    /// Spaces separate arguments: `$x .A` are two, and `$x.A` is one.
    let followsSpace: Bool

    func isSymbol(_ symbol: String) -> Bool { if case .symbol(symbol) = kind { true } else { false } }
    func isWord(_ word: String) -> Bool { if case .word(word) = kind { true } else { false } }
    var isClose: Bool { if case .close = kind { true } else { false } }

    var description: String {
        switch kind {
        case .text: "text"
        case .open: "{{"
        case .close: "}}"
        case .end: "end of the file"
        case .symbol(let name), .word(let name), .variable(let name): "\"\(name)\""
        case .field(let name): "\".\(name)\""
        case .string: "string"
        case .number: "number"
        }
    }
}

/// Splits a template into tokens. It drops comments, and the white space that trim markers remove.
struct TemplateLexer {
    private let source: [UInt8]
    private var position = 0
    private var tokens: [TemplateToken] = []

    private init(source: [UInt8]) { self.source = source }

    static func tokens(of source: [UInt8]) throws(PlacedFailure) -> [TemplateToken] {
        var lexer = TemplateLexer(source: source)
        while lexer.readText() { try lexer.readAction() }
        lexer.add(.end, at: source.count)
        return lexer.tokens
    }

    private mutating func add(_ kind: TemplateToken.Kind, at offset: Int, followsSpace: Bool = false) {
        tokens.append(TemplateToken(kind: kind, offset: offset, followsSpace: followsSpace))
    }

    private func byte(_ index: Int) -> Unicode.Scalar? { index < source.count ? Unicode.Scalar(source[index]) : nil }

    private func isSpace(_ index: Int) -> Bool {
        let byte = byte(index)
        return byte == " " || byte == "\n" || byte == "\t" || byte == "\r"
    }

    private func hasTrimMarker(at index: Int) -> Bool { byte(index) == "-" && isSpace(index + 1) }
    private func hasClose(at index: Int) -> Bool { byte(index) == "}" && byte(index + 1) == "}" }
    private func text(from start: Int) -> String { String(decoding: source[start..<position], as: UTF8.self) }

    /// Reads up to the next `{{`. False if there is none.
    private mutating func readText() -> Bool {
        let open = GoRunes.find(Array("{{".utf8), in: source, from: position)
        var end = open ?? source.count
        if hasTrimMarker(at: end + 2) { while end > position, isSpace(end - 1) { end -= 1 } }
        if end > position { add(.text(Array(source[position..<end])), at: position) }
        position = open ?? source.count
        return open != nil
    }

    private mutating func readAction() throws(PlacedFailure) {
        let open = position
        position += hasTrimMarker(at: open + 2) ? 4 : 2
        if byte(position) == "/", byte(position + 1) == "*" { return try skipComment(open) }
        add(.open, at: open)
        var followsSpace = false
        while true {
            let start = position
            if skipClose() { return add(.close, at: start) }
            guard position < source.count else { throw PlacedFailure("unclosed action; end it with }}", at: open) }
            if isSpace(start) { position += 1 } else { add(try readToken(), at: start, followsSpace: followsSpace) }
            followsSpace = isSpace(start)
        }
    }

    private mutating func skipComment(_ open: Int) throws(PlacedFailure) {
        guard let end = GoRunes.find(Array("*/".utf8), in: source, from: position + 2) else {
            throw PlacedFailure("unclosed comment; end it with */}}", at: open)
        }
        position = end + 2
        guard skipClose() else { throw PlacedFailure("comment ends before closing delimiter; write */}} or */ -}}", at: end) }
    }

    private mutating func skipClose() -> Bool {
        let trims = isSpace(position) && byte(position + 1) == "-" && hasClose(at: position + 2)
        guard trims || hasClose(at: position) else { return false }
        position += trims ? 4 : 2
        while trims, isSpace(position) { position += 1 }
        return true
    }

    private mutating func readToken() throws(PlacedFailure) -> TemplateToken.Kind {
        let start = position
        switch Unicode.Scalar(source[start]) {
        case ":" where byte(start + 1) == "=":
            position += 2
            return .symbol(":=")
        case "(", ")", "|", ",", "=":
            position += 1
            return .symbol(text(from: start))
        case "\"", "'", "`": return try readQuoted()
        case "$":
            position += 1
            return .variable("$" + (try readName()))
        case "." where !("0"..."9").contains(byte(start + 1) ?? " "):
            position += 1
            let name = try readName()
            return name.isEmpty ? .symbol(".") : .field(name)
        case ".", "+", "-", "0"..."9": return try readNumber()
        default:
            guard nameCharacterLength > 0 else { throw badCharacter() }
            return .word(try readName())
        }
    }

    private func badCharacter() -> PlacedFailure {
        let rune = GoRunes.decode(source, at: position).rune
        let advice = rune == "-" ? "; a trim marker needs a space, as in \" -}}\", and a key with a hyphen needs the function index" : ""
        return PlacedFailure("unexpected character \(GoText.quote(String(rune))) in action\(advice)", at: position)
    }

    /// The bytes of the letter, digit or underscore that comes next; 0 for anything else.
    private var nameCharacterLength: Int {
        guard position < source.count else { return 0 }
        let (rune, length) = GoRunes.decode(source, at: position)
        switch rune.properties.generalCategory {
        case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter, .decimalNumber: return length
        default: return rune == "_" ? 1 : 0
        }
    }

    private mutating func readName() throws(PlacedFailure) -> String {
        let start = position
        while case let length = nameCharacterLength, length > 0 { position += length }
        guard isSpace(position) || hasClose(at: position) || ".,|:()".unicodeScalars.contains(byte(position) ?? ".") else { throw badCharacter() }
        return text(from: start)
    }

    private mutating func readQuoted() throws(PlacedFailure) -> TemplateToken.Kind {
        let start = position
        let quote = byte(start)
        var isEscaped = false
        repeat {
            isEscaped = !isEscaped && quote != "`" && byte(position) == "\\"
            position += 1
            guard let next = byte(position), next != "\n" || quote == "`" else {
                throw PlacedFailure("unterminated quoted string; add the closing quote", at: start)
            }
        } while isEscaped || byte(position) != quote
        position += 1
        let contents = Array(source[(start + 1)..<(position - 1)])
        if quote == "`" { return .string(contents.filter { $0 != UInt8(ascii: "\r") }) }
        if quote == "'" {
            if let value = QuotedLiteral.character(contents) { return .number(NumberLiteral(value)) }
            throw PlacedFailure("malformed character constant; put a string in double quotes", at: start)
        }
        if let bytes = QuotedLiteral.string(contents) { return .string(bytes) }
        throw PlacedFailure("invalid escape in string; write a backslash as \\\\, or put the string in `back quotes`", at: start)
    }

    private mutating func readNumber() throws(PlacedFailure) -> TemplateToken.Kind {
        let start = position
        var (real, last) = (String?.none, readNumberPart())
        if byte(position) == "+" || byte(position) == "-" { (real, last) = (last, readNumberPart()) }
        guard nameCharacterLength == 0, let number = NumberLiteral(last, real: real) else {
            let advice = last == "-" ? "; a trim marker needs a space, as in \"{{- \" and \" -}}\"" : ""
            throw PlacedFailure("bad number syntax, or too large a number: \(GoText.quote(String(text(from: start).prefix(40))))\(advice)", at: start)
        }
        return .number(number)
    }

    private mutating func readNumberPart() -> String {
        let start = position
        let decimal = "0123456789_"
        var (digits, exponent) = (decimal, "eE")
        skip("+-")
        if skip("0") {
            if skip("xX") { (digits, exponent) = (decimal + "abcdefABCDEF", "pP") } else if skip("oObB") { exponent = "" }
        }
        while skip(digits) {}
        if skip(".") { while skip(digits) {} }
        if skip(exponent) {
            skip("+-")
            while skip(decimal) {}
        }
        skip("i")
        return text(from: start)
    }

    /// Passes the next byte if it is one of `set`.
    @discardableResult
    private mutating func skip(_ set: String) -> Bool {
        guard position < source.count, set.utf8.contains(source[position]) else { return false }
        position += 1
        return true
    }
}
