import EtcdBase

/// Reads protobuf JSON as etcd's gateway (3.6) does: both forms of field names are accepted, unknown fields and unknown
/// enumeration names are ignored, null means "not set", and integers may be numbers (also exact floats) or strings.
///
/// Values are read one at a time; a method that reads a value returns nil for null. Recursion and input size are bounded.
package struct JSONReader: ~Copyable {
    private let text: [UInt8]
    private(set) var position: Int
    private var depth = 0
    /// True if an object or list was just opened, so that no comma precedes its next element.
    private var atStart = false
    /// Where the last number begins.
    var numberStart = 0
    /// Bytes are written as text, or as `{"base64":"…"}`; see `JSONWriter.Style.gatewayText`.
    let bytesAreText: Bool
    /// The field being read, for messages.
    private var fieldName: Name

    /// A member's name. Names need no copy, unless they are written with escapes.
    private struct Name {
        /// Its place in `text`, without the quotes.
        var place = 0..<0
        var unescaped: [UInt8]?
    }

    package static var depthMax: Int { 100 }
    package static var bytesMax: Int { 64 << 20 }

    private let depthMax: Int

    package init(
        _ span: RawSpan, from position: Int = 0, bytesAreText: Bool = false, bytesMax: Int = JSONReader.bytesMax,
        depthMax: Int = JSONReader.depthMax
    ) throws(JSONError) {
        guard span.byteCount <= bytesMax else { throw .tooLong }
        self.depthMax = depthMax
        text = span.array
        self.position = position
        self.bytesAreText = bytesAreText
        fieldName = Name()
    }

    mutating func message<Message: WireMessage>() throws(JSONError) -> Message {
        var encoded: ByteBuffer = .init()
        try message(Message.self, into: &encoded)
        do throws(WireError) { return try Message(decoding: encoded.span) } catch { throw .tooLong }
    }

    mutating func endOfDocument() throws(JSONError) {
        skipBlanks()
        if position < text.count { throw .syntax(found: text[position], expected: "after top-level value", at: position) }
    }

    // Objects and lists

    /// Opens an object.
    package mutating func open() throws(JSONError) {
        try begin(UInt8(ascii: "{"), "an object")
    }

    /// The next known field's position in `names`; nil at the object's end. Unknown fields are skipped. `seen` has a bit for
    /// every field that has occurred.
    package mutating func next(_ names: StaticString, _ seen: inout UInt64) throws(JSONError) -> Int? {
        let table = NameTable(names)
        while true {
            guard let name = try nextName() else { return nil }
            guard let field = bytes(of: name, table.field) else {
                try skipValue()
                continue
            }
            fieldName = name
            guard seen & 1 << UInt64(field) == 0 else { throw duplicate() }
            seen |= 1 << UInt64(field)
            return field
        }
    }

    func duplicate() -> JSONError {
        .duplicateField(name: string(fieldName), at: position)
    }

    private func bytes<Result>(of name: Name, _ body: (RawSpan) -> Result) -> Result {
        if let unescaped = name.unescaped { return body(unescaped.rawSpan) }
        return body(text.rawSpan._extracting(unchecked: name.place.lowerBound, count: name.place.count))
    }

    private func string(_ name: Name) -> String { bytes(of: name) { String(decoding: $0.array, as: UTF8.self) } }

    /// The next name of the innermost object and its colon; nil at the object's end.
    private mutating func nextName() throws(JSONError) -> Name? {
        var byte = try peek()
        if byte == UInt8(ascii: "}") {
            end()
            return nil
        }
        if !atStart {
            guard byte == UInt8(ascii: ",") else { throw syntax("after object key:value pair") }
            position += 1
            byte = try peek()
            guard byte == UInt8(ascii: "\"") else { throw syntax("looking for beginning of object key string") }
        }
        guard byte == UInt8(ascii: "\"") else { throw syntax("looking for beginning of object key string") }
        atStart = false
        var name = Name()
        if let place = plainText() { name.place = place } else { name.unescaped = try rawString() }
        guard try peek() == UInt8(ascii: ":") else { throw syntax("after object key") }
        position += 1
        return name
    }

    /// Opens an object whose names are data; false for null. Its members are read with `nextMember`.
    package mutating func beginObject() throws(JSONError) -> Bool {
        if try null() { return false }
        try begin(UInt8(ascii: "{"), "an object")
        return true
    }

    /// The next member's name; its value must then be read or skipped. Nil at the object's end.
    package mutating func nextMember() throws(JSONError) -> String? {
        guard let name = try nextName() else { return nil }
        return string(name)
    }

    /// The first byte of the next value, which tells its kind; nil at the end of the text.
    package mutating func upcoming() -> UInt8? { try? peek() }

    /// Skips the next value.
    package mutating func skip() throws(JSONError) { try skipValue() }

    /// Opens a list; false for null.
    package mutating func beginList() throws(JSONError) -> Bool {
        if try null() { return false }
        try begin(UInt8(ascii: "["), "a list")
        return true
    }

    /// Returns true if the innermost list has another element, which must then be read.
    package mutating func nextElement() throws(JSONError) -> Bool {
        let byte = try peek()
        if byte == UInt8(ascii: "]") {
            guard atStart || text[position - 1] != UInt8(ascii: ",") else { throw syntax("looking for beginning of value") }
            end()
            return false
        }
        if !atStart {
            guard byte == UInt8(ascii: ",") else { throw syntax("after array element") }
            position += 1
            if try peek() == UInt8(ascii: "]") { throw syntax("looking for beginning of value") }
        }
        atStart = false
        return true
    }

    private mutating func begin(_ byte: UInt8, _ expected: String) throws(JSONError) {
        guard try peek() == byte else { throw mismatch(expected) }
        guard depth < depthMax else { throw .tooDeep(at: position) }
        depth += 1
        position += 1
        atStart = true
    }

    private mutating func end() {
        depth -= 1
        position += 1
        atStart = false
    }

    /// Reads a null if there is one.
    package mutating func null() throws(JSONError) -> Bool {
        guard try peek() == UInt8(ascii: "n") else { return false }
        try literal("null")
        return true
    }

    // Characters

    private mutating func skipBlanks() {
        while position < text.count {
            switch text[position] {
            case 0x20, 0x09, 0x0A, 0x0D: position += 1
            default: return
            }
        }
    }

    /// The next byte that is not white space.
    package mutating func peek() throws(JSONError) -> UInt8 {
        skipBlanks()
        guard position < text.count else { throw .endOfText }
        return text[position]
    }

    private func syntax(_ expected: String) -> JSONError {
        position < text.count ? .syntax(found: text[position], expected: expected, at: position) : .endOfText
    }

    /// The error for a value of another kind than `expected`, or for text that is not a value.
    func mismatch(_ expected: String) -> JSONError {
        guard position < text.count else { return .endOfText }
        switch text[position] {
        case UInt8(ascii: "{"), UInt8(ascii: "["), UInt8(ascii: "\""), UInt8(ascii: "t"), UInt8(ascii: "f"), UInt8(ascii: "n"),
            UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"):
            return badValue(expected, at: position)
        default: return syntax("looking for beginning of value")
        }
    }

    /// The error for the value that begins at `start`.
    func badValue(_ expected: String, at start: Int) -> JSONError {
        let shown = 40
        var end = min(text.count, start + shown)
        let stops: [UInt8] = Array((text[start..<end].first == UInt8(ascii: "[") ? ",}\n" : ",}\n]").utf8)
        if let stop = text[start..<end].firstIndex(where: stops.contains), stop > start { end = stop }
        let found = String(decoding: text[start..<end], as: UTF8.self) + (end == start + shown ? "…" : "")
        return .badValue(field: string(fieldName), found: found, expected: expected, at: start)
    }

    mutating func literal(_ word: StaticString) throws(JSONError) {
        for byte in word.description.utf8 {
            guard position < text.count else { throw .endOfText }
            guard text[position] == byte else { throw syntax("in literal \(word)") }
            position += 1
        }
    }

    /// The text of a number. Requires a digit or a minus at the position.
    package mutating func numberText() throws(JSONError) -> [UInt8] {
        let start = position
        if text[position] == UInt8(ascii: "-") { position += 1 }
        if position < text.count, text[position] == UInt8(ascii: "0") { position += 1 } else { try digits("in numeric literal") }
        if position < text.count, text[position] == UInt8(ascii: ".") {
            position += 1
            try digits("after decimal point in numeric literal")
        }
        if position < text.count, text[position] | 0x20 == UInt8(ascii: "e") {
            position += 1
            if position < text.count, text[position] == UInt8(ascii: "+") || text[position] == UInt8(ascii: "-") { position += 1 }
            try digits("in exponent of numeric literal")
        }
        return Array(text[start..<position])
    }

    private mutating func digits(_ expected: String) throws(JSONError) {
        let start = position
        while position < text.count, UInt8(ascii: "0")...UInt8(ascii: "9") ~= text[position] { position += 1 }
        if position == start { throw syntax(expected) }
    }

    /// The place of a string's content if it is ASCII without escapes; nil otherwise, and then nothing is read. Requires a quote at the
    /// position.
    private mutating func plainText() -> Range<Int>? {
        let start = position + 1
        var end = start
        while end < text.count, text[end] != UInt8(ascii: "\"") {
            guard 0x20..<0x80 ~= text[end], text[end] != UInt8(ascii: "\\") else { return nil }
            end += 1
        }
        guard end < text.count else { return nil }
        position = end + 1
        return start..<end
    }

    /// The bytes of a string that is nothing but base64; nil otherwise, and then nothing is read. Requires a quote at the position.
    mutating func plainBase64() -> [UInt8]? {
        guard let (bytes, length) = base64(from: position + 1) else { return nil }
        position += length + 2
        return bytes
    }

    /// What stands between `start` and the next quote, and its length.
    private func base64(from start: Int) -> ([UInt8], length: Int)? {
        let rest = text.rawSpan._extracting(unchecked: start, count: text.count - start)
        guard let length = rest.position(of: UInt8(ascii: "\"")),
            let bytes = Base64.decode(rest._extracting(unchecked: 0, count: length), ignoresLineEnds: false)
        else { return nil }
        return (bytes, length)
    }

    /// The decoded bytes of a string, checked to be UTF-8. Requires a quote at the position.
    mutating func rawString() throws(JSONError) -> [UInt8] {
        let start = position
        position += 1
        var bytes: [UInt8] = []
        while true {
            let run = position
            while position < text.count, text[position] >= 0x20, text[position] != UInt8(ascii: "\""), text[position] != UInt8(ascii: "\\") {
                position += 1
            }
            bytes.append(contentsOf: text[run..<position])
            guard position < text.count else { throw .endOfText }
            switch text[position] {
            case UInt8(ascii: "\""):
                position += 1
                guard isUTF8(bytes) else { throw .badString(at: start) }
                return bytes
            case UInt8(ascii: "\\"): try escape(into: &bytes, start)
            default: throw syntax("in string literal")
            }
        }
    }

    private func isUTF8(_ bytes: [UInt8]) -> Bool {
        bytes.allSatisfy { $0 < 0x80 } || String(validating: bytes, as: UTF8.self) != nil
    }

    private mutating func escape(into bytes: inout [UInt8], _ start: Int) throws(JSONError) {
        position += 1
        guard position < text.count else { throw .endOfText }
        let byte = text[position]
        position += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): bytes.append(byte)
        case UInt8(ascii: "b"): bytes.append(0x08)
        case UInt8(ascii: "f"): bytes.append(0x0C)
        case UInt8(ascii: "n"): bytes.append(0x0A)
        case UInt8(ascii: "r"): bytes.append(0x0D)
        case UInt8(ascii: "t"): bytes.append(0x09)
        case UInt8(ascii: "u"):
            var scalar = try hex4(start)
            if scalar >> 10 == 0x36 {
                guard position + 1 < text.count, text[position] == UInt8(ascii: "\\"), text[position + 1] == UInt8(ascii: "u") else {
                    throw .badString(at: start)
                }
                position += 2
                let low = try hex4(start)
                guard low >> 10 == 0x37 else { throw .badString(at: start) }
                scalar = 0x10000 + (scalar & 0x3FF) << 10 + (low & 0x3FF)
            }
            guard let unicode = UnicodeScalar(scalar) else { throw .badString(at: start) }
            bytes.append(contentsOf: UTF8.encode(unicode)!)
        default:
            position -= 1
            throw syntax("in string escape code")
        }
    }

    private mutating func hex4(_ start: Int) throws(JSONError) -> UInt32 {
        var value: UInt32 = 0
        for _ in 0..<4 {
            guard position < text.count else { throw .endOfText }
            guard let digit = Character(UnicodeScalar(text[position])).hexDigitValue else { throw syntax(#"in \u hexadecimal character escape"#) }
            value = value << 4 | UInt32(digit)
            position += 1
        }
        return value
    }

    // Unknown values

    /// Skips a value of any kind. Deeper ones are refused even where the reader's own bound is higher, since this recurses.
    mutating func skipValue(levels: Int = JSONReader.depthMax) throws(JSONError) {
        guard levels >= 0 else { throw .tooDeep(at: position) }
        switch try peek() {
        case UInt8(ascii: "{"):
            try open()
            while try nextName() != nil { try skipValue(levels: levels - 1) }
        case UInt8(ascii: "["):
            _ = try beginList()
            while try nextElement() { try skipValue(levels: levels - 1) }
        case UInt8(ascii: "\""): _ = try rawString()
        case UInt8(ascii: "t"): try literal("true")
        case UInt8(ascii: "f"): try literal("false")
        case UInt8(ascii: "n"): try literal("null")
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): _ = try numberText()
        default: throw syntax("looking for beginning of value")
        }
    }
}
