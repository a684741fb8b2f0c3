/// Hexadecimal digits. They are written in lower case, and read in either case.
package enum Hex {
    /// Two digits for each byte.
    package static func text(_ bytes: [UInt8]) -> String { bytes.map { text(UInt64($0), width: 2) }.joined() }

    /// With zeros in front, if the number has fewer digits than `width`.
    package static func text(_ number: UInt64, width: Int) -> String {
        let digits: String = String(number, radix: 16)
        return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }

    /// Nil if the byte is not a digit.
    package static func value(ofDigit byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}
