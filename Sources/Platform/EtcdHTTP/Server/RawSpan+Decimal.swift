import EtcdBase

extension RawSpan {
    /// The number in a header field; nil unless the field consists of 1 to `digitsMax` digits. Requires a limit of at most 18.
    func decimal(digitsMax: Int) -> Int? {
        guard byteCount > 0, byteCount <= digitsMax else { return nil }
        var number: Int = 0
        for position in 0..<byteCount {
            let digit: UInt8 = byte(at: position) &- UInt8(ascii: "0")
            guard digit <= 9 else { return nil }
            number = number * 10 + Int(digit)
        }
        return number
    }
}
