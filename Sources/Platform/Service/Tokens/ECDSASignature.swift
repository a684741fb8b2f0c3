/// The two numbers of an ECDSA signature. Tokens have them one behind the other, each with the length of the curve's numbers (RFC 7518
/// §3.4); OpenSSL has them in DER, as a sequence of two integers.
struct ECDSASignature {
    /// Without leading zeros.
    private let r: ArraySlice<UInt8>
    private let s: ArraySlice<UInt8>

    init?(joined bytes: [UInt8], numberByteCount: Int) {
        guard bytes.count == 2 * numberByteCount else { return nil }
        r = bytes[..<numberByteCount].drop { $0 == 0 }
        s = bytes[numberByteCount...].drop { $0 == 0 }
    }

    init?(der: [UInt8]) {
        var rest = der[...]
        guard var sequence = ECDSASignature.take(0x30, &rest), let r = ECDSASignature.take(0x02, &sequence),
            let s = ECDSASignature.take(0x02, &sequence)
        else { return nil }
        self.r = r.drop { $0 == 0 }
        self.s = s.drop { $0 == 0 }
    }

    func joined(numberByteCount: Int) -> [UInt8]? {
        guard r.count <= numberByteCount, s.count <= numberByteCount else { return nil }
        func padded(_ number: ArraySlice<UInt8>) -> [UInt8] { [UInt8](repeating: 0, count: numberByteCount - number.count) + number }
        return padded(r) + padded(s)
    }

    var der: [UInt8] {
        // A first bit that is set would make the integer negative.
        func integer(_ number: ArraySlice<UInt8>) -> [UInt8] {
            ECDSASignature.value(0x02, (number.first ?? 0x80) >= 0x80 ? [0] + number : Array(number))
        }
        return ECDSASignature.value(0x30, integer(r) + integer(s))
    }

    /// The content of the next value, which must have this tag.
    private static func take(_ tag: UInt8, _ bytes: inout ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard bytes.popFirst() == tag, var count = bytes.popFirst().map(Int.init) else { return nil }
        // Signatures are shorter than 256 bytes: one byte for the length is the most that they need.
        if count == 0x81 { count = bytes.popFirst().map(Int.init) ?? .max }
        guard count <= bytes.count else { return nil }
        defer { bytes = bytes.dropFirst(count) }
        return bytes.prefix(count)
    }

    private static func value(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        (content.count < 0x80 ? [tag] : [tag, 0x81]) + [UInt8(content.count)] + content
    }
}
