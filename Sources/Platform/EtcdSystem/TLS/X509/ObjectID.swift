/// An object identifier (ITU-T X.690 §8.19): the number that names an algorithm, an extension or an attribute.
struct ObjectID: Hashable, CustomStringConvertible {
    let encoded: ArraySlice<UInt8>

    init(encoded: ArraySlice<UInt8>) { self.encoded = encoded }

    init(_ first: Int, _ second: Int, _ others: Int...) {
        var bytes: [UInt8] = []
        for number in [first * 40 + second] + others {
            for shift in [21, 14, 7] where number >> shift != 0 { bytes.append(0x80 | UInt8(number >> shift & 0x7F)) }
            bytes.append(UInt8(number & 0x7F))
        }
        encoded = bytes[...]
    }

    /// With dots, and cut off if it is very long.
    var description: String {
        var numbers: [UInt64] = []
        var number: UInt64 = 0
        for byte in encoded.prefix(64) {
            number = number << 7 | UInt64(byte & 0x7F)
            guard byte < 0x80 else { continue }
            let first = min(number / 40, 2)
            numbers += numbers.isEmpty ? [first, number - first * 40] : [number]
            number = 0
        }
        return numbers.map(String.init).joined(separator: ".")
    }
}
