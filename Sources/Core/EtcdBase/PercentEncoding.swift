/// Percent-encoding (RFC 3986 §2.1). `plusIsBlank` holds in queries and forms, not in paths.
package enum PercentEncoding {
    /// The text could not be decoded. It holds the faulty escape, such as `%zz`.
    package struct Fault: Error {
        package var escape: String

        package init(escape: String) { self.escape = escape }
    }

    /// A percent sign without two hexadecimal digits stands for itself.
    package static func decoded(_ text: some Sequence<UInt8>, plusIsBlank: Bool = false) -> [UInt8] {
        decode(Array(text)[...], plusIsBlank: plusIsBlank).bytes
    }

    /// A percent sign without two hexadecimal digits is an error, as in Go's `net/url`.
    package static func decoded(strictly text: ArraySlice<UInt8>, plusIsBlank: Bool) throws(Fault) -> [UInt8] {
        let (bytes, fault) = decode(text, plusIsBlank: plusIsBlank)
        if let fault { throw Fault(escape: String(decoding: text[fault...].prefix(3), as: UTF8.self)) }
        return bytes
    }

    /// `fault` is the position of the first percent sign that stands for itself.
    private static func decode(_ text: ArraySlice<UInt8>, plusIsBlank: Bool) -> (bytes: [UInt8], fault: Int?) {
        guard text.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else { return (Array(text), nil) }
        var decoded: [UInt8] = []
        decoded.reserveCapacity(text.count)
        var fault: Int?
        var position = text.startIndex
        while position < text.endIndex {
            let byte = text[position]
            if byte == UInt8(ascii: "%") {
                if position + 2 < text.endIndex, let high = digit(text[position + 1]), let low = digit(text[position + 2]) {
                    decoded.append(high << 4 | low)
                    position += 3
                    continue
                }
                fault = fault ?? position
            }
            decoded.append(plusIsBlank && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            position += 1
        }
        return (decoded, fault)
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }

    /// Encodes all but ASCII letters, digits and the characters of `kept`.
    package static func encoded(_ text: String, keeping kept: String) -> String {
        let kept = Set(kept.utf8)
        let digits = Array("0123456789ABCDEF".utf8)
        var out: [UInt8] = []
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"):
                out.append(byte)
            case _ where kept.contains(byte): out.append(byte)
            default: out += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return String(decoding: out, as: UTF8.self)
    }
}
