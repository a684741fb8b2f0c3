import EtcdBase

/// Why a text is not the JSON form of a message. `at` counts bytes from the start of the text.
package enum JSONError: Error, Equatable, Sendable {
    /// The text ends too early. Also the error for an empty one.
    case endOfText
    /// The grammar does not allow `found` here; `expected` says where the parser was.
    case syntax(found: UInt8, expected: String, at: Int)
    /// A string that is not UTF-8, or that has an unknown escape or half of a surrogate pair.
    case badString(at: Int)
    /// A value of the wrong kind or out of range for `field`. `found` is its beginning.
    case badValue(field: String, found: String, expected: String, at: Int)
    /// A field that occurs twice, or two fields of which only one may be set.
    case duplicateField(name: String, at: Int)
    case tooDeep(at: Int)
    case tooLong
}

extension JSONError: CustomStringConvertible {
    /// Syntax errors in the words of etcd's gateway.
    package var description: String {
        switch self {
        case .endOfText: "unexpected EOF"
        case .syntax(let found, let expected, _): "invalid character \(JSONError.quoted(found)) \(expected)"
        case .badString(let at): "JSON: invalid UTF-8 or invalid escape in the string at byte \(at)"
        case .badValue("", let found, let expected, let at): "JSON: invalid value at byte \(at): \(found): expected \(expected)"
        case .badValue(let field, let found, let expected, let at):
            "JSON: invalid value for field \(field) at byte \(at): \(found): expected \(expected)"
        case .duplicateField(let name, let at): "JSON: duplicate field \"\(name)\" at byte \(at)"
        case .tooDeep(let at): "JSON: nested more than \(JSONReader.depthMax) deep at byte \(at)"
        case .tooLong: "JSON: text of more than \(JSONReader.bytesMax) bytes"
        }
    }

    private static func quoted(_ byte: UInt8) -> String {
        switch byte {
        case UInt8(ascii: "'"): #"'\''"#
        case 0x0A: #"'\n'"#
        case 0x0D: #"'\r'"#
        case 0x09: #"'\t'"#
        case 0x20..<0x7F: "'\(Character(UnicodeScalar(byte)))'"
        default: "'\\x" + Hex.text([byte]) + "'"
        }
    }
}
