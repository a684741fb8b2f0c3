import CommandLine
import EtcdBase
import TextFormats

/// Splits a line of an interactive command into words, which are separated by white space or in quotes. Lines and words are `ByteText`.
package enum Words {
    package static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == 9 || byte == 10 || byte == 13 }

    /// Removes Unicode white space from both ends, as etcd's tool does. Text that is pasted from a web page often ends in a no-break space.
    package static func trimmed(_ line: String) -> String {
        var scalars: Substring.UnicodeScalarView = line[...].unicodeScalars.drop(while: isWhiteSpace)
        while scalars.last.map(isWhiteSpace) == true { scalars.removeLast() }
        return String(scalars)
    }

    private static func isWhiteSpace(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x09...0x0D, 0x20, 0x85, 0xA0, 0x1680, 0x2000...0x200A, 0x2028, 0x2029, 0x202F, 0x205F, 0x3000: true
        default: false
        }
    }

    /// Refuses quotes whose meaning would have to be guessed. One inside a word is a character like any other.
    package static func split(_ line: String) throws(ExitError) -> [String] {
        var words: [String] = []
        var rest = ByteText.bytes(line)[...]
        while true {
            rest = rest.drop(while: isBlank)
            guard let first = rest.first else { return words }
            guard first == UInt8(ascii: "\"") || first == UInt8(ascii: "'") else {
                let word = rest.prefix { !isBlank($0) }
                words.append(ByteText.text(Array(word)))
                rest = rest.dropFirst(word.count)
                continue
            }
            guard let (word, after) = enclosed(rest) else {
                throw .input(#"a quote is not closed, or has an unknown escape in it; inside "..." write \" and \\"#)
            }
            guard after.first.map(isBlank) ?? true else {
                throw .input(#"text follows a closing quote without a space; put the whole word in quotes, and write \" inside "...""#)
            }
            words.append(ByteText.text(word))
            rest = after
        }
    }

    /// Decodes a string of Go at the start of `text`. Returns it and the rest of `text`.
    package static func quoted(_ text: ArraySlice<UInt8>) -> ([UInt8], ArraySlice<UInt8>)? {
        text.first == UInt8(ascii: "\"") || text.first == UInt8(ascii: "`") ? enclosed(text) : nil
    }

    /// What stands between the first byte and the next one like it. Only double quotes have escapes.
    private static func enclosed(_ text: ArraySlice<UInt8>) -> ([UInt8], ArraySlice<UInt8>)? {
        var rest = text
        let quote = rest.popFirst()
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == quote { return (bytes, rest) }
            guard byte == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") else {
                bytes.append(byte)
                continue
            }
            guard let escaped = escape(&rest) else { return nil }
            bytes += escaped
        }
        return nil
    }

    /// Decodes the escape after a backslash.
    private static func escape(_ rest: inout ArraySlice<UInt8>) -> [UInt8]? {
        let whole = rest
        guard let letter = rest.popFirst() else { return nil }
        switch Unicode.Scalar(letter) {
        case "a": return [7]
        case "b": return [8]
        case "f": return [12]
        case "n": return [10]
        case "r": return [13]
        case "t": return [9]
        case "v": return [11]
        case "\\", "\"", "'": return [letter]
        case "x": return number(&rest, digits: 2, radix: 16).map { [UInt8($0)] }
        case "u": return number(&rest, digits: 4, radix: 16).flatMap(utf8)
        case "U": return number(&rest, digits: 8, radix: 16).flatMap(utf8)
        case "0"..."7":
            rest = whole
            return number(&rest, digits: 3, radix: 8).flatMap { $0 < 256 ? [UInt8($0)] : nil }
        default: return nil
        }
    }

    private static func number(_ rest: inout ArraySlice<UInt8>, digits: Int, radix: Int) -> UInt32? {
        let text = rest.prefix(digits)
        guard text.count == digits, let value = UInt32(String(decoding: text, as: UTF8.self), radix: radix) else { return nil }
        rest = rest.dropFirst(digits)
        return value
    }

    private static func utf8(_ value: UInt32) -> [UInt8]? { Unicode.Scalar(value).map { Array(String($0).utf8) } }
}
