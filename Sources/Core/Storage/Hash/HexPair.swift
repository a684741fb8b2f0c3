/// Two numbers in 16 lower-case hexadecimal digits each with a dash between them: the names of segments and .snap files.
func hexPair(_ a: UInt64, _ b: UInt64) -> String {
    unsafe String(unsafeUninitializedCapacity: 33) { text in
        for place in 0..<16 {
            let shift = UInt64(60 - 4 * place)
            unsafe text.initializeElement(at: place, to: hexDigit(a >> shift))
            unsafe text.initializeElement(at: 17 + place, to: hexDigit(b >> shift))
        }
        unsafe text.initializeElement(at: 16, to: UInt8(ascii: "-"))
        return 33
    }
}

/// The digit of the lowest four bits.
private func hexDigit(_ value: UInt64) -> UInt8 {
    let digit = UInt8(value & 0xF)
    return digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
}

func parseHexPair(_ name: String, suffix: String) -> (UInt64, UInt64)? {
    let text = Array(name.utf8)
    guard text.count == 33 + suffix.utf8.count, text[16] == UInt8(ascii: "-"), text[33...].elementsEqual(suffix.utf8) else { return nil }
    func number(_ digits: ArraySlice<UInt8>) -> UInt64? {
        var value: UInt64 = 0
        for digit in digits {
            switch digit {
            case UInt8(ascii: "0")...UInt8(ascii: "9"): value = value << 4 | UInt64(digit - UInt8(ascii: "0"))
            case UInt8(ascii: "a")...UInt8(ascii: "f"): value = value << 4 | UInt64(digit - UInt8(ascii: "a") + 10)
            default: return nil
            }
        }
        return value
    }
    guard let first = number(text[..<16]), let second = number(text[17..<33]) else { return nil }
    return (first, second)
}
