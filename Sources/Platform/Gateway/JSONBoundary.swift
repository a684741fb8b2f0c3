import EtcdBase

/// Finds the end of a JSON object in text that arrives in pieces, by its brackets and quotes alone. Whether it is well formed is for
/// the reader to say.
struct JSONBoundary {
    private var depth = 0
    private var isInString = false
    private var isEscaped = false

    /// The position after the object's last byte; nil when it goes on. Then the next object may follow.
    mutating func end(in text: RawSpan) -> Int? {
        for index in 0..<text.byteCount {
            let byte = text.byte(at: index)
            if isInString {
                if isEscaped {
                    isEscaped = false
                } else if byte == UInt8(ascii: "\\") {
                    isEscaped = true
                } else if byte == UInt8(ascii: "\"") {
                    isInString = false
                }
                continue
            }
            switch byte {
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            case UInt8(ascii: "\""): isInString = depth > 0
            default: break
            }
            // Text that does not begin with a bracket is no object: the reader gets to see its first byte.
            guard depth <= 0 else { continue }
            depth = 0
            return index + 1
        }
        return nil
    }

    static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 }
}
