import EtcdBase

/// Why a text is not a valid value, in the words of Go's strconv and time packages.
package struct GoTextError: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String

    package init(description: String) { self.description = description }
}

/// Reads and prints values exactly as Go programs do, so that messages and output are identical.
package enum GoText {
    // MARK: Reading

    package static func bool(_ text: String) throws(GoTextError) -> Bool {
        switch text {
        case "1", "t", "T", "true", "TRUE", "True": return true
        case "0", "f", "F", "false", "FALSE", "False": return false
        default: throw failure("ParseBool", text, "invalid syntax")
        }
    }

    /// Decimal, or in the base of a prefix (0x, 0o, 0, 0b), unless `radix` is given.
    package static func int(_ text: String, radix: Int? = nil) throws(GoTextError) -> Int64 {
        let isNegative = text.hasPrefix("-")
        let digits = isNegative || text.hasPrefix("+") ? String(text.dropFirst()) : text
        guard let magnitude = try magnitude(digits, radix, "ParseInt", text) else { throw failure("ParseInt", text, "value out of range") }
        if isNegative, magnitude <= 1 << 63 { return Int64(truncatingIfNeeded: 0 &- magnitude) }
        guard !isNegative, let value = Int64(exactly: magnitude) else { throw failure("ParseInt", text, "value out of range") }
        return value
    }

    package static func uint(_ text: String, radix: Int? = nil) throws(GoTextError) -> UInt64 {
        guard let value = try magnitude(text, radix, "ParseUint", text) else { throw failure("ParseUint", text, "value out of range") }
        return value
    }

    /// Nil when the number is too large.
    private static func magnitude(_ digits: String, _ radix: Int?, _ function: String, _ text: String) throws(GoTextError) -> UInt64? {
        let plain: (String, Int)
        if let radix {
            plain = (digits, radix)
        } else if let value = GoInteger.unsigned(digits) {
            return value
        } else {
            plain = (digits, 10)
        }
        guard !plain.0.isEmpty, plain.0.allSatisfy({ ($0.hexDigitValue ?? 99) < plain.1 }) else {
            throw failure(function, text, "invalid syntax")
        }
        return UInt64(plain.0, radix: plain.1)
    }

    package static func duration(_ text: String) throws(GoTextError) -> Interval {
        if let value = Interval(text: text) { return value }
        let quoted = quote(text)
        let number = text.hasPrefix("-") || text.hasPrefix("+") ? text.dropFirst() : text[...]
        let digits = number.prefix { $0.isNumber || $0 == "." }
        if digits.isEmpty { throw GoTextError(description: "time: invalid duration \(quoted)") }
        let unit = number.dropFirst(digits.count).prefix { !$0.isNumber && $0 != "." }
        if unit.isEmpty { throw GoTextError(description: "time: missing unit in duration \(quoted)") }
        if !["ns", "us", "µs", "μs", "ms", "s", "m", "h"].contains(String(unit)) {
            throw GoTextError(description: "time: unknown unit \(quote(String(unit))) in duration \(quoted)")
        }
        throw GoTextError(description: "time: invalid duration \(quoted)")
    }

    private static func failure(_ function: String, _ text: String, _ reason: String) -> GoTextError {
        GoTextError(description: "strconv.\(function): parsing \(quote(text)): \(reason)")
    }

    // MARK: Printing

    package static func quote(_ text: String) -> String { quote(Array(text.utf8)) }

    /// As `%q` prints bytes: printable characters as they are, the rest escaped.
    package static func quote(_ bytes: [UInt8]) -> String { quote(bytes, onlyASCII: false) }

    /// As `%q` prints a character.
    package static func quote(character: Unicode.Scalar, onlyASCII: Bool) -> String {
        if character == "'" || character == "\"" { return character == "'" ? #"'\''"# : #"'"'"# }
        return "'" + String(decoding: quote(Array(character.utf8), onlyASCII: onlyASCII).utf8.dropFirst().dropLast(), as: UTF8.self) + "'"
    }

    /// `onlyASCII`: as `%+q`.
    package static func quote(_ bytes: [UInt8], onlyASCII: Bool) -> String {
        // No escape has more than four bytes for each byte.
        unsafe String(unsafeUninitializedCapacity: 4 * bytes.count + 2) { out in
            var (position, count): (Int, Int) = (0, 0)
            func put(_ byte: UInt8) {
                unsafe out[count] = byte
                count &+= 1
            }
            func escape(_ letter: Unicode.Scalar, _ value: UInt32 = 0, digits: Int = 0) {
                put(UInt8(ascii: "\\"))
                put(UInt8(truncatingIfNeeded: letter.value))
                for place in (0..<digits).reversed() {
                    let digit = UInt8(value &>> (4 &* place) & 0xF)
                    put(digit &+ (digit < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10))
                }
            }
            put(UInt8(ascii: "\""))
            while position < bytes.count {
                let byte = bytes[position]
                let length = byte < 0xC2 ? 1 : max(1, sequenceLength(bytes, position))
                if length > 1 {
                    var value: UInt32 = UInt32(byte & (0x7F >> length))
                    for offset in 1..<length { value = value << 6 | UInt32(bytes[position + offset] & 0x3F) }
                    if !onlyASCII, Unicode.Scalar(value).map(isPrintable) == true {
                        for offset in 0..<length { put(bytes[position + offset]) }
                    } else {
                        escape(value < 0x10000 ? "u" : "U", value, digits: value < 0x10000 ? 4 : 8)
                    }
                } else if let letter = escapeLetter(byte) {
                    escape(letter)
                } else if byte >= 0x20, byte < 0x7F {
                    put(byte)
                } else {
                    escape("x", UInt32(byte), digits: 2)
                }
                position += length
            }
            put(UInt8(ascii: "\""))
            return count
        }
    }

    /// Bytes of the well-formed character at `position`; 0 when there is none (RFC 3629 §4).
    package static func sequenceLength(_ bytes: [UInt8], _ position: Int) -> Int {
        let first = bytes[position]
        let length = first < 0x80 ? 1 : first > 0xF4 ? 0 : first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC2 ? 2 : 0
        guard length > 1 else { return length }
        guard position + length <= bytes.count else { return 0 }
        let least: UInt8 = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80
        let greatest: UInt8 = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF
        guard bytes[position + 1] >= least, bytes[position + 1] <= greatest else { return 0 }
        for offset in 2..<length where bytes[position + offset] & 0xC0 != 0x80 { return 0 }
        return length
    }

    private static func escapeLetter(_ byte: UInt8) -> Unicode.Scalar? {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): Unicode.Scalar(byte)
        case 0x07: "a"
        case 0x08: "b"
        case 0x09: "t"
        case 0x0A: "n"
        case 0x0B: "v"
        case 0x0C: "f"
        case 0x0D: "r"
        default: nil
        }
    }

    /// Go: letters, marks, numbers, punctuation, symbols, and the ASCII space.
    package static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        if scalar.isASCII { return scalar.value >= 0x20 && scalar.value < 0x7F }
        switch scalar.properties.generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .spaceSeparator, .lineSeparator, .paragraphSeparator: return false
        default: return true
        }
    }

    private static func hexEscape(_ byte: UInt8) -> String { "\\x" + hex(UInt64(byte), width: 2) }

    /// As `%0*x` prints it.
    package static func hex(_ value: UInt64, width: Int = 1) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }

    /// As `--hex` prints keys and values: \x66\x6f\x6f.
    package static func hexBytes(_ bytes: [UInt8]) -> String { bytes.map(hexEscape).joined() }

    /// A size in the words of go-humanize: "25 kB", "4.1 MB".
    package static func size(_ bytes: UInt64) -> String {
        if bytes < 10 { return "\(bytes) B" }
        let units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"]
        var scale: UInt64 = 1
        var unit = 0
        while unit < units.count - 1, bytes / scale >= 1000 {
            scale *= 1000
            unit += 1
        }
        let tenths = (Double(bytes) / Double(scale) * 10 + 0.5).rounded(.down) / 10
        return tenths < 10 ? "\(fixed(tenths, 1)) \(units[unit])" : "\(fixed(tenths, 0)) \(units[unit])"
    }

    /// As `%.*f` prints it.
    package static func fixed(_ value: Double, _ digits: Int) -> String {
        var scale = 1.0
        for _ in 0..<digits { scale *= 10 }
        let scaled = (value.magnitude * scale).rounded(.toNearestOrEven)
        guard scaled < 9e18 else { return "\(value)" }
        let number = UInt64(scaled)
        let sign = value < 0 && number > 0 ? "-" : ""
        guard digits > 0 else { return sign + String(number) }
        let text = String(number)
        let padded = String(repeating: "0", count: max(0, digits + 1 - text.count)) + text
        return sign + padded.dropLast(digits) + "." + padded.suffix(digits)
    }
}
