import EtcdBase
import TextFormats

/// Each function returns false, and prints nothing, if the verb does not suit the type.
extension GoFormatter {
    private func sign(isNegative: Bool) -> String { isNegative ? "-" : flags.plus ? "+" : flags.space ? " " : "" }

    private func zeros(_ count: Int) -> String { String(repeating: "0", count: max(0, count)) }

    // MARK: Integers

    mutating func integer(_ number: Int, _ verb: Unicode.Scalar, isUnsigned: Bool) -> Bool {
        let rune = UInt32(exactly: number).flatMap { Unicode.Scalar($0) }
        switch verb {
        case "v" where flags.isGoSyntax && isUnsigned: digits(number, radix: 16, prefix: "0x")
        case "v", "d": digits(number, radix: 10, prefix: "")
        case "b": digits(number, radix: 2, prefix: flags.sharp ? "0b" : "")
        case "o", "O": digits(number, radix: 8, prefix: verb == "O" ? "0o" : "")
        case "x", "X": digits(number, radix: 16, prefix: flags.sharp ? "0\(verb)" : "", isUppercase: verb == "X")
        case "c": pad(String(rune ?? GoRunes.replacement))
        case "q": pad(Array(GoText.quote(character: rune ?? GoRunes.replacement, onlyASCII: flags.plus).utf8))
        case "U":
            let code = GoText.hex(UInt64(truncatingIfNeeded: number), width: max(4, flags.precision ?? 0)).uppercased()
            pad("U+" + code + (rune.flatMap { flags.sharp && GoText.isPrintable($0) ? " '\($0)'" : nil } ?? ""), allowsZeros: false)
        default: return false
        }
        return true
    }

    private mutating func digits(_ number: Int, radix: Int, prefix: String, isUppercase: Bool = false) {
        if flags.precision == 0, number == 0 { return pad("", allowsZeros: false) }
        let sign = sign(isNegative: number < 0)
        let countMin = flags.precision ?? (flags.zero ? (flags.width ?? 0) - sign.utf8.count : 0)
        var text = String(number.magnitude, radix: radix, uppercase: isUppercase)
        text = zeros(countMin - text.utf8.count) + text
        if radix == 8, flags.sharp, !text.hasPrefix("0") { text = "0" + text }
        pad(sign + prefix + text, allowsZeros: false)
    }

    // MARK: Floats

    private static func isFloatVerb(_ verb: Unicode.Scalar) -> Bool { "vbgGxXfFeE".unicodeScalars.contains(verb) }

    mutating func float(_ number: Double, _ verb: Unicode.Scalar) -> Bool {
        guard Self.isFloatVerb(verb) else { return false }
        let style: Unicode.Scalar = verb == "v" ? "g" : verb == "F" ? "f" : verb
        let precision = flags.precision ?? ("feE".unicodeScalars.contains(style) ? 6 : nil)
        var text = GoFloat.text(number.magnitude, style, precision: precision)
        let sign = sign(isNegative: number.sign == .minus && !number.isNaN)
        guard number.isFinite else {
            pad(number.isNaN ? sign + text : (sign.isEmpty ? "+" : sign) + "Inf", allowsZeros: false)
            return true
        }
        if flags.sharp, style != "b" { text = alternateForm(text, style, precision) }
        pad(sign + (flags.zero ? zeros((flags.width ?? 0) - sign.utf8.count - text.utf8.count) : "") + text)
        return true
    }

    /// With `#` there is always a decimal point, and `%g` and `%x` keep their trailing zeros.
    private func alternateForm(_ text: String, _ style: Unicode.Scalar, _ precision: Int?) -> String {
        let exponentLetters = style == "x" || style == "X" ? "pP" : "eE"
        let mantissa = text.prefix { !exponentLetters.contains($0) }
        let significant = mantissa == "0" ? 1 : mantissa.filter { $0 != "." }.drop { $0 == "0" }.count
        let wanted = "gGx".unicodeScalars.contains(style) ? precision ?? 6 : 0
        let point = mantissa.contains(".") ? "" : "."
        return "\(mantissa)\(point)\(zeros(wanted - significant))\(text.dropFirst(mantissa.count))"
    }

    mutating func complex(_ real: Double, _ imaginary: Double, _ verb: Unicode.Scalar) -> Bool {
        guard Self.isFloatVerb(verb) else { return false }
        let given = flags
        write("(")
        _ = float(real, verb)
        flags.plus = true
        _ = float(imaginary, verb)
        flags = given
        write("i)")
        return true
    }

    // MARK: Strings

    mutating func string(_ bytes: [UInt8], _ verb: Unicode.Scalar) -> Bool {
        let text = flags.precision.map { GoRunes.prefix(bytes, $0) } ?? bytes
        switch verb {
        case "v" where !flags.isGoSyntax, "s": pad(text)
        case "v", "q":
            let quote = [UInt8(ascii: "`")]
            pad(flags.sharp && GoEscapes.fitsRawString(text) ? quote + text + quote : Array(GoText.quote(text, onlyASCII: flags.plus).utf8))
        case "x", "X": pad(hexadecimal(bytes.prefix(flags.precision ?? bytes.count), verb))
        default: return false
        }
        return true
    }

    private func hexadecimal(_ bytes: ArraySlice<UInt8>, _ verb: Unicode.Scalar) -> [UInt8] {
        let alphabet = Array((verb == "x" ? "0123456789abcdef" : "0123456789ABCDEF").utf8)
        var text: [UInt8] = []
        for byte in bytes {
            if flags.space, !text.isEmpty { text.append(UInt8(ascii: " ")) }
            if flags.sharp, flags.space || text.isEmpty { text += "0\(verb)".utf8 }
            text.append(alphabet[Int(byte >> 4)])
            text.append(alphabet[Int(byte & 15)])
        }
        return text
    }
}
