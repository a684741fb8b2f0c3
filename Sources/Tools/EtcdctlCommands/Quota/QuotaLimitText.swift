/// Limits as people write them. Nil for a text that is none, or whose number is too large.
enum QuotaLimitText {
    static func count(_ text: String) -> Int64? { text.utf8.allSatisfy(isDigit) ? Int64(text) : nil }

    /// As in Kubernetes, `k`, `M`, `G`, `T` and `P` are powers of 1000, and with an `i` powers of 1024. A `B` may follow, and case does not matter.
    /// A part of a byte is dropped.
    static func size(_ text: String) -> Int64? {
        let number = text.utf8.prefix { isDigit($0) || $0 == UInt8(ascii: ".") }
        let parts = number.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard let scale = scale(String(decoding: text.utf8.dropFirst(number.count).drop { $0 == 0x20 }, as: UTF8.self)),
            parts.count <= 2, !parts.contains(where: \.isEmpty), number.count <= 20,
            let digits = Int128(String(decoding: parts.joined(), as: UTF8.self))
        else { return nil }
        guard parts.count == 2 else { return Int64(exactly: digits * scale) }
        // "1.000" may mean a thousand.
        return scale == 1 ? nil : Int64(exactly: parts[1].reduce(digits * scale) { bytes, _ in bytes / 10 })
    }

    private static func scale(_ unit: String) -> Int128? {
        var unit = Array(unit.lowercased())
        if unit.last == "b" { unit.removeLast() }
        guard let letter = unit.first else { return 1 }
        guard let power = Array("kmgtp").firstIndex(of: letter), unit == [letter] || unit == [letter, "i"] else { return nil }
        return (0...power).reduce(1) { scale, _ in scale * (unit.count == 1 ? 1000 : 1024) }
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
}
