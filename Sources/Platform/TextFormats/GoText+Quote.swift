import EtcdBase

/// Escapes bytes as Go's `%q` and etcdctl's `--hex` do.
extension GoText {
    package static func quote(_ text: String) -> String { quote(Array(text.utf8)) }

    /// As `%q` prints bytes: printable characters as they are, the rest escaped.
    package static func quote(_ bytes: [UInt8]) -> String { quote(bytes, onlyASCII: false) }

    /// As `%q` prints a character.
    package static func quote(character: Unicode.Scalar, onlyASCII: Bool) -> String {
        if character == "'" || character == "\"" { return character == "'" ? #"'\''"# : #"'"'"# }
        return "'" + String(decoding: quote(Array(character.utf8), onlyASCII: onlyASCII).utf8.dropFirst().dropLast(), as: UTF8.self) + "'"
    }

    /// `onlyASCII`: as `%+q`.
    package static func quote(_ bytes: [UInt8], onlyASCII: Bool) -> String { text { quote(bytes.rawSpan, onlyASCII: onlyASCII, into: &$0) } }

    package static func quote(_ bytes: RawSpan, onlyASCII: Bool = false, into out: inout ByteBuffer) {
        let forms: [UInt32] = byteForms
        out.append(UInt8(ascii: "\""))
        var position: Int = 0
        while position < bytes.byteCount {
            // No form is longer than four bytes.
            unsafe out.appendUninitialized(4 * (bytes.byteCount - position)) { room in
                var (next, count): (Int, Int) = (position, 0)
                while next < bytes.byteCount {
                    // One branch that is rarely taken: the bytes of a binary value would mislead each further one.
                    let (byte, following): (UInt8, UInt8) = (bytes.byte(at: next), bytes.byte(at: min(next &+ 1, bytes.byteCount &- 1)))
                    if (UInt16(byte) << 8 | UInt16(following)) & 0xC0C0 == 0xC080, sequenceLength(bytes, next) > 1 { break }
                    let form: UInt32 = forms[Int(byte)]
                    unsafe room.storeBytes(of: form.littleEndian, toByteOffset: count, as: UInt32.self)
                    count &+= 4 &- form.leadingZeroBitCount / 8
                    next &+= 1
                }
                position = next
                return count
            }
            if position < bytes.byteCount { position += quote(characterAt: position, of: bytes, onlyASCII: onlyASCII, into: &out) }
        }
        out.append(UInt8(ascii: "\""))
    }

    /// Requires a well-formed character of several bytes, and returns their number.
    private static func quote(characterAt position: Int, of bytes: RawSpan, onlyASCII: Bool, into out: inout ByteBuffer) -> Int {
        let length: Int = sequenceLength(bytes, position)
        var value: UInt32 = UInt32(bytes.byte(at: position) & (0x7F >> length))
        for offset in 1..<length { value = value << 6 | UInt32(bytes.byte(at: position + offset) & 0x3F) }
        if !onlyASCII, Unicode.Scalar(value).map(isPrintable) == true {
            out.append(bytes._extracting(unchecked: position, count: length))
        } else {
            out.append(value < 0x10000 ? "\\u" : "\\U")
            for place in (0..<(value < 0x10000 ? 4 : 8)).reversed() { out.append(hexDigit(value >> (4 * place))) }
        }
        return length
    }

    /// What `%q` prints for each byte that is no part of a longer character. The first byte to print is the lowest.
    private static let byteForms: [UInt32] = (0...UInt8.max).map { byte in
        let letter: UInt8? = (7...13).contains(byte) ? Array("abtnvfr".utf8)[Int(byte) - 7] : "\"\\".utf8.contains(byte) ? byte : nil
        return letter.map { UInt32(UInt8(ascii: "\\")) | UInt32($0) << 8 } ?? ((0x20..<0x7F).contains(byte) ? UInt32(byte) : hexForm(byte))
    }

    private static let hexForms: [UInt32] = (0...UInt8.max).map(hexForm)

    private static func hexForm(_ byte: UInt8) -> UInt32 {
        [UInt8(ascii: "\\"), UInt8(ascii: "x"), hexDigit(UInt32(byte) >> 4), hexDigit(UInt32(byte))].reversed().reduce(0) { $0 << 8 | UInt32($1) }
    }

    private static func hexDigit(_ value: UInt32) -> UInt8 { UInt8(value & 0xF) + (value & 0xF < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10) }

    /// As `--hex` prints keys and values: \x66\x6f\x6f.
    package static func hexBytes(_ bytes: [UInt8]) -> String { text { hexBytes(bytes, into: &$0) } }

    package static func hexBytes(_ bytes: [UInt8], into out: inout ByteBuffer) {
        let forms: [UInt32] = hexForms
        unsafe out.appendUninitialized(4 * bytes.count) { room in
            for index in bytes.indices { unsafe room.storeBytes(of: forms[Int(bytes[index])].littleEndian, toByteOffset: 4 * index, as: UInt32.self) }
            return room.count
        }
    }

    private static func text(_ write: (inout ByteBuffer) -> Void) -> String {
        var out: ByteBuffer = ByteBuffer()
        write(&out)
        return unsafe out.span.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) }
    }

    /// Bytes of the well-formed character at `position`; 0 when there is none (RFC 3629 §4).
    package static func sequenceLength(_ bytes: RawSpan, _ position: Int) -> Int {
        let first: UInt8 = bytes.byte(at: position)
        let length: Int = first < 0x80 ? 1 : first > 0xF4 ? 0 : first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC2 ? 2 : 0
        guard length > 1 else { return length }
        guard position + length <= bytes.byteCount else { return 0 }
        let least: UInt8 = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80
        let greatest: UInt8 = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF
        guard bytes.byte(at: position + 1) >= least, bytes.byte(at: position + 1) <= greatest else { return 0 }
        for offset in 2..<length where bytes.byte(at: position + offset) & 0xC0 != 0x80 { return 0 }
        return length
    }

    /// Go: letters, marks, numbers, punctuation, symbols, and the ASCII space.
    package static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        if scalar.isASCII { return scalar.value >= 0x20 && scalar.value < 0x7F }
        switch scalar.properties.generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .spaceSeparator, .lineSeparator, .paragraphSeparator: return false
        default: return true
        }
    }
}
