import CEtcdSystem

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
        var bytes: [UInt8] = Array(text)
        guard unsafe memchr(bytes, Int32(UInt8(ascii: "%")), bytes.count) != nil || memchr(bytes, Int32(UInt8(ascii: "+")), bytes.count) != nil else {
            return (bytes, nil)
        }
        var fault: Int?
        var count: Int = 0
        var position: Int = 0
        // In place: the result never gets ahead of the text.
        while position < bytes.count {
            var byte: UInt8 = bytes[position]
            if byte == UInt8(ascii: "%") {
                if position + 2 < bytes.count, let high = Hex.value(ofDigit: bytes[position + 1]), let low = Hex.value(ofDigit: bytes[position + 2]) {
                    byte = high << 4 | low
                    position += 2
                } else {
                    fault = fault ?? text.startIndex + position
                }
            } else if plusIsBlank, byte == UInt8(ascii: "+") {
                byte = UInt8(ascii: " ")
            }
            bytes[count] = byte
            count += 1
            position += 1
        }
        bytes.removeLast(bytes.count - count)
        return (bytes, fault)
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
