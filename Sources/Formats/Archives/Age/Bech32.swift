/// The text of a key, with its checksum (BIP 173).
enum Bech32 {
    private static let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)
    private static let checksumDigits = 6

    /// `text` and `prefix` are in lower case. Nil if the prefix, a digit or the checksum is wrong.
    static func decode(_ text: [UInt8], prefix: String) -> [UInt8]? {
        guard text.starts(with: (prefix + "1").utf8) else { return nil }
        let rest = text.dropFirst(prefix.utf8.count + 1)
        let digits = rest.compactMap { alphabet.firstIndex(of: $0).map { UInt8($0) } }
        guard digits.count == rest.count, digits.count >= checksumDigits, checksum(prefix, digits) == 1 else { return nil }
        let (bytes, padding, paddingBits) = regroup(Array(digits.dropLast(checksumDigits)), from: 5, to: 8)
        return padding == 0 && paddingBits < 5 ? bytes : nil
    }

    static func encode(_ bytes: [UInt8], prefix: String) -> String {
        var (digits, rest, restBits) = regroup(bytes, from: 8, to: 5)
        if restBits > 0 { digits.append(UInt8(rest << (5 - restBits))) }
        let sum = checksum(prefix, digits + [UInt8](repeating: 0, count: checksumDigits)) ^ 1
        digits += (0..<checksumDigits).reversed().map { UInt8(sum >> (5 * $0) & 31) }
        return prefix + "1" + String(decoding: digits.map { alphabet[Int($0)] }, as: UTF8.self)
    }

    private static func regroup(_ values: [UInt8], from: Int, to: Int) -> (groups: [UInt8], rest: Int, restBits: Int) {
        var (groups, rest, bits) = ([UInt8](), 0, 0)
        for value in values {
            (rest, bits) = (rest << from | Int(value), bits + from)
            while bits >= to {
                bits -= to
                groups.append(UInt8(rest >> bits))
                rest &= 1 << bits - 1
            }
        }
        return (groups, rest, bits)
    }

    private static func checksum(_ prefix: String, _ digits: [UInt8]) -> UInt32 {
        let generator: [UInt32] = [0x3B6A_57B2, 0x2650_8E6D, 0x1EA1_19FA, 0x3D42_33DD, 0x2A14_62B3]
        let expanded: [[UInt8]] = [prefix.utf8.map { $0 >> 5 }, [0], prefix.utf8.map { $0 & 31 }, digits]
        var sum: UInt32 = 1
        for value in expanded.joined() {
            let top = sum >> 25
            sum = (sum & 0x1FF_FFFF) << 5 ^ UInt32(value)
            for bit in 0..<5 where top >> bit & 1 == 1 { sum ^= generator[bit] }
        }
        return sum
    }
}
