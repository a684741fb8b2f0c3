import EtcdBase

/// Percent-encoding as Go's `net/url` reads and writes it: what a request means must not depend on which member gets it.
enum PercentEncoding {
    /// The text could not be decoded. It holds the faulty escape, such as `%zz`.
    struct Fault: Error {
        var escape: String
    }

    /// `plusIsBlank`: in queries and forms, not in paths.
    static func decoded(_ text: ArraySlice<UInt8>, plusIsBlank: Bool) throws(Fault) -> [UInt8] {
        guard text.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else { return Array(text) }
        var decoded: [UInt8] = []
        decoded.reserveCapacity(text.count)
        var position = text.startIndex
        while position < text.endIndex {
            let byte = text[position]
            if byte == UInt8(ascii: "%") {
                let end = min(position + 3, text.endIndex)
                guard end == position + 3, let high = digit(text[position + 1]), let low = digit(text[position + 2]) else {
                    throw Fault(escape: String(decoding: text[position..<end], as: UTF8.self))
                }
                decoded.append(high << 4 | low)
                position += 3
            } else {
                decoded.append(plusIsBlank && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
                position += 1
            }
        }
        return decoded
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }

    /// A path for the `Location` header.
    static func encoded(path: String) -> String {
        var encoded: [UInt8] = []
        for byte in path.utf8 {
            if isPlain(byte) {
                encoded.append(byte)
            } else {
                encoded.append(UInt8(ascii: "%"))
                encoded += [byte >> 4, byte & 15].map { $0 < 10 ? UInt8(ascii: "0") + $0 : UInt8(ascii: "A") + $0 - 10 }
            }
        }
        return String(decoding: encoded, as: UTF8.self)
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
        default: "-_.~$&+,/:;=@".utf8.contains(byte)
        }
    }
}
