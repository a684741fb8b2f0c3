import EtcdBase

/// Keeps any bytes in a `String`, so that a key or value that is no UTF-8 passes the parsers of command lines unchanged.
///
/// A byte that belongs to no character stands as one of the last 128 code points of the private plane 16. The bytes of a real character from
/// that range are treated in the same way, so that nothing is ambiguous.
package enum ByteText {
    private static let base: UInt32 = 0x10_FF00

    package static func text(_ bytes: [UInt8]) -> String {
        if let text = String(validating: bytes, as: UTF8.self), isPlain(text) { return text }
        var text = ""
        var position = 0
        while position < bytes.count {
            let length = GoText.sequenceLength(bytes.rawSpan, position)
            let character = String(decoding: bytes[position..<position + length], as: UTF8.self)
            if length > 0, isPlain(character) {
                text += character
                position += length
            } else {
                text.unicodeScalars.append(Unicode.Scalar(base + UInt32(bytes[position]))!)
                position += 1
            }
        }
        return text
    }

    package static func bytes(_ text: String) -> [UInt8] {
        guard !isPlain(text) else { return Array(text.utf8) }
        return text.unicodeScalars.flatMap { standsForByte($0) ? [UInt8($0.value - base)] : Array($0.utf8) }
    }

    /// The text means its own UTF-8.
    package static func isPlain(_ text: String) -> Bool {
        let bytes: [UInt8] = Array(text.utf8)
        // Each character of plane 16 begins with this byte.
        return bytes.rawSpan.position(of: 0xF4) == nil || !text.unicodeScalars.contains(where: standsForByte)
    }

    private static func standsForByte(_ scalar: Unicode.Scalar) -> Bool { scalar.value >= base + 0x80 }
}
