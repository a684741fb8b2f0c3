import CommandLine
import TextFormats

/// Reads JSON piece by piece and counts its lines. Decides what an edit by hand may leave: comments, a comma before a closing bracket, no comma
/// between the elements of a list, and a tab in a string. None of them makes a text ambiguous.
struct ExportScanner {
    /// Far above the largest request that etcd recommends, also as base64.
    static let stringBytesMax = 64 << 20
    private static let depthMax = 16
    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")

    private let name: String
    private var input: ExportInput
    private var piece: [UInt8] = []
    private var position = 0
    private(set) var line = 1

    init(name: String, _ source: @escaping ExportInput.Source) {
        self.name = name
        input = ExportInput(source)
    }

    static func fault(_ name: String, line: Int, _ text: String) -> ExitError { .input("\(name), line \(line): \(text). Nothing was changed.") }

    func fault(_ text: String, line: Int? = nil) -> ExitError { Self.fault(name, line: line ?? self.line, text) }

    // MARK: Bytes

    private mutating func peek() throws(ExitError) -> UInt8? {
        if position == piece.count { (piece, position) = (try input.next { [name, line] in Self.fault(name, line: line, $0) }, 0) }
        return position < piece.count ? piece[position] : nil
    }

    private mutating func take() throws(ExitError) -> UInt8 {
        guard let byte = try peek() else { throw cutOff }
        position += 1
        return byte
    }

    private var cutOff: ExitError { fault("the text ends before its closing ] and }, so it is not complete; export or copy it again") }

    /// The first byte of the next token; nil at the end of the text.
    mutating func upcoming() throws(ExitError) -> UInt8? {
        var isComment = false
        while let byte = try peek() {
            // 0x1A is the end mark of old Windows programs.
            guard isComment || byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 || byte == 0x1A || byte == 0x23 || byte == 0x2F else {
                return byte
            }
            position += 1
            if byte == 0x0A || byte == 0x0D {
                if byte == 0x0D, try peek() == 0x0A { position += 1 }
                // The end of the last line begins no other.
                if try peek() != nil { line += 1 }
                isComment = false
            } else if !isComment, byte == UInt8(ascii: "#") || byte == UInt8(ascii: "/") {
                if byte == UInt8(ascii: "/"), try peek() != byte { throw fault("found a single /; a comment begins with // or #") }
                isComment = true
            }
        }
        return nil
    }

    /// Reads `mark` if it comes next.
    private mutating func skip(_ mark: Unicode.Scalar) throws(ExitError) -> Bool {
        guard try upcoming() == UInt8(ascii: mark) else { return false }
        position += 1
        return true
    }

    /// The error for what comes next. It shows one character, because the rest may be a secret.
    mutating func unexpected(_ expected: String) -> ExitError {
        guard let first = try? take() else { return cutOff }
        var found = [first]
        while found.count < 4, let byte = try? peek(), byte >> 6 == 2 {
            found.append(byte)
            position += 1
        }
        return fault("expected \(expected), found \(GoText.quote(found))")
    }

    // MARK: Values

    /// `member` gets each name, and reads its value.
    mutating func object(_ what: String, _ member: (String, inout ExportScanner) throws(ExitError) -> Void) throws(ExitError) {
        guard try skip("{") else { throw unexpected(what) }
        while try !skip("}") {
            let name = String(decoding: try string("a field's name in double quotes, or }"), as: UTF8.self)
            guard try skip(":") else { throw unexpected("a colon after the field's name") }
            try member(name, &self)
            let valueLine = line
            if try !skip(","), try upcoming() != UInt8(ascii: "}") {
                if line > valueLine, try upcoming() != nil { throw fault("a comma or } is missing at the end of the line", line: valueLine) }
                throw unexpected(#"a comma or } (inside a text, write a quote as \")"#)
            }
        }
    }

    mutating func list(_ element: (inout ExportScanner) throws(ExitError) -> Void) throws(ExitError) {
        guard try skip("[") else { throw unexpected("a list in [ ]") }
        while try !skip("]") {
            try element(&self)
            _ = try skip(",")
        }
    }

    /// A number, `true`, `false` or `null`, or the content of a string.
    mutating func word() throws(ExitError) -> String {
        if try upcoming() == Self.quote { return String(decoding: try string(""), as: UTF8.self) }
        var word: [UInt8] = []
        while word.count < 64, let byte = try peek(), (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20) || "+-.".utf8.contains(byte)
        {
            word.append(try take())
        }
        guard !word.isEmpty, try peek() != nil else { throw unexpected("a value") }
        return String(decoding: word, as: UTF8.self)
    }

    mutating func skipValue(depth: Int = 0) throws(ExitError) {
        guard depth < Self.depthMax else { throw fault("nested more than \(Self.depthMax) deep") }
        switch try upcoming() {
        case UInt8(ascii: "{"): try object("") { _, scanner throws(ExitError) in try scanner.skipValue(depth: depth + 1) }
        case UInt8(ascii: "["): try list { scanner throws(ExitError) in try scanner.skipValue(depth: depth + 1) }
        default: _ = try word()
        }
    }

    mutating func string(_ what: @autoclosure () -> String) throws(ExitError) -> [UInt8] {
        guard try skip("\"") else { throw unexpected(what()) }
        var (bytes, bits) = ([UInt8](), UInt8(0))
        while true {
            bits |= appendOrdinary(to: &bytes)
            guard bytes.count <= Self.stringBytesMax else { throw fault("a text has more than \(Self.stringBytesMax) bytes") }
            if position == piece.count, try peek() != nil { continue }
            switch try take() {
            case Self.quote:
                guard bits < 0x80 || String(validating: bytes, as: UTF8.self) != nil else {
                    throw fault("a string is not UTF-8; save the file as UTF-8")
                }
                return bytes
            case Self.backslash: try appendEscaped(to: &bytes)
            case 0x09: bytes.append(0x09)
            case 0x0A, 0x0D: throw fault(#"a text has no closing quote on its line; write a line break as \n"#)
            case let other: throw fault(#"a text has a control character; write it as \u"# + GoText.hex(UInt64(other), width: 4))
            }
        }
    }

    /// Takes the bytes of this piece that stand for themselves, and returns their bitwise or.
    private mutating func appendOrdinary(to bytes: inout [UInt8]) -> UInt8 {
        var (end, bits) = (position, UInt8(0))
        while end < piece.count, case let byte = piece[end], byte >= 0x20, byte != Self.quote, byte != Self.backslash {
            bits |= byte
            end += 1
        }
        bytes += piece[position..<end]
        position = end
        return bits
    }

    private mutating func appendEscaped(to bytes: inout [UInt8]) throws(ExitError) {
        switch try take() {
        case let byte where byte == Self.quote || byte == Self.backslash || byte == UInt8(ascii: "/"): bytes.append(byte)
        case UInt8(ascii: "b"): bytes.append(0x08)
        case UInt8(ascii: "f"): bytes.append(0x0C)
        case UInt8(ascii: "n"): bytes.append(0x0A)
        case UInt8(ascii: "r"): bytes.append(0x0D)
        case UInt8(ascii: "t"): bytes.append(0x09)
        case UInt8(ascii: "u"):
            var units = [try unit()]
            if UTF16.isLeadSurrogate(units[0]), try take() == Self.backslash, try take() == UInt8(ascii: "u") { units.append(try unit()) }
            guard let text = String(validating: units, as: UTF16.self) else { throw fault(#"a \u escape is half of a surrogate pair"#) }
            bytes += text.utf8
        case let other: throw fault(#"a backslash before \#(GoText.quote([other])) is no escape of JSON; write a backslash as \\"#)
        }
    }

    private mutating func unit() throws(ExitError) -> UInt16 {
        var value: UInt16 = 0
        for _ in 0..<4 {
            guard let digit = Character(Unicode.Scalar(try take())).hexDigitValue else {
                throw fault(#"\u needs four hexadecimal digits; write a backslash as \\"#)
            }
            value = value << 4 | UInt16(digit)
        }
        return value
    }
}
