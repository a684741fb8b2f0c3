import TextFormats

/// The ways in which Go makes a string safe for another language.
package enum GoEscapes {
    private static let entities: [Unicode.Scalar: String] = ["\0": "\u{FFFD}", "\"": "&#34;", "'": "&#39;", "&": "&amp;", "<": "&lt;", ">": "&gt;"]

    static func html(_ text: [UInt8]) -> [UInt8] { replacing(in: text) { rune, _ in entities[rune] } }

    static func javaScript(_ text: [UInt8]) -> [UInt8] {
        replacing(in: text) { rune, _ in
            if rune == "\\" || rune == "'" || rune == "\"" { return "\\" + String(rune) }
            let isSpecial = rune.isASCII ? rune < " " || "<>&=".unicodeScalars.contains(rune) : !GoText.isPrintable(rune)
            return isSpecial ? "\\u" + GoText.hex(UInt64(rune.value), width: 4).uppercased() : nil
        }
    }

    static func urlQuery(_ text: [UInt8]) -> [UInt8] {
        var escaped: [UInt8] = []
        for byte in text {
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".", "~": escaped.append(byte)
            case " ": escaped.append(UInt8(ascii: "+"))
            default: escaped += ("%" + GoText.hex(UInt64(byte), width: 2).uppercased()).utf8
            }
        }
        return escaped
    }

    /// Replaces each character for which `replacement` gives a text. `isValid` is false for a byte that is not UTF-8.
    package static func replacing(in text: [UInt8], _ replacement: (Unicode.Scalar, _ isValid: Bool) -> String?) -> [UInt8] {
        var result: [UInt8] = []
        GoRunes.forEach(in: text) { rune, range in
            if let other = replacement(rune, rune.isASCII || range.count > 1) { result += other.utf8 } else { result += text[range] }
        }
        return result
    }

    /// Whether the text can stand between back quotes on one line.
    static func fitsRawString(_ text: [UInt8]) -> Bool {
        String(validating: text, as: UTF8.self)?.unicodeScalars.allSatisfy {
            $0 == "\t" || $0 >= " " && $0 != "`" && $0 != "\u{7F}" && $0 != "\u{FEFF}"
        } ?? false
    }
}
