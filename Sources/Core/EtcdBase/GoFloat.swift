/// Prints a float64 as Go's `strconv.FormatFloat` does.
package enum GoFloat {
    /// The number 0.`digits` × 10^`point`. The digits end in no zero, and zero has none.
    private struct Decimal {
        var digits: [UInt8] = []
        var point = 0

        /// The fewest digits that identify the number. Swift finds the same ones as Go.
        init(shortest value: Double) {
            let parts = value.description.split(separator: "e")
            let whole = parts[0].prefix { $0 != "." }.count
            let all = parts[0].utf8.filter { $0 != UInt8(ascii: ".") }.map { $0 - UInt8(ascii: "0") }
            digits = Array(all.drop { $0 == 0 })
            point = whole - (all.count - digits.count) + (parts.count > 1 ? Int(parts[1]) ?? 0 : 0)
            trim()
        }

        /// All digits. Dividing by 2 is multiplying by 5 and moving the point.
        init(exact value: Double) {
            let (mantissa, exponent) = GoFloat.parts(value)
            var reversed = String(mantissa).utf8.reversed().map { $0 - UInt8(ascii: "0") }
            for done in stride(from: 0, to: abs(exponent), by: 20) {
                let factor = (0..<min(20, abs(exponent) - done)).reduce(1) { product, _ in product * (exponent < 0 ? 5 : 2) }
                var carry = 0
                for index in reversed.indices {
                    carry += Int(reversed[index]) * factor
                    (reversed[index], carry) = (UInt8(carry % 10), carry / 10)
                }
                while carry > 0 {
                    reversed.append(UInt8(carry % 10))
                    carry /= 10
                }
            }
            digits = reversed.reversed()
            point = digits.count + min(exponent, 0)
            trim()
        }

        private mutating func trim() {
            while digits.last == 0 { digits.removeLast() }
            if digits.isEmpty { point = 0 }
        }

        /// Keeps `count` digits. A half goes to the even neighbor.
        mutating func round(to count: Int) {
            guard count >= 0, count < digits.count else { return }
            let isHalf = digits[count] == 5 && digits.count == count + 1
            let isUp = isHalf ? count > 0 && digits[count - 1] % 2 == 1 : digits[count] >= 5
            digits.removeLast(digits.count - count)
            guard isUp else { return trim() }
            while digits.last == 9 { digits.removeLast() }
            if digits.isEmpty { (digits, point) = ([1], point + 1) } else { digits[digits.count - 1] += 1 }
        }

        /// Zeros stand before and after the digits.
        func text(_ range: Range<Int>) -> String {
            String(decoding: range.map { UInt8(ascii: "0") + (digits.indices.contains($0) ? digits[$0] : 0) }, as: UTF8.self)
        }

        func fixed(_ decimals: Int) -> String { (point > 0 ? text(0..<point) : "0") + (decimals > 0 ? "." + text(point..<(point + decimals)) : "") }

        func scientific(_ decimals: Int) -> String {
            text(0..<1) + (decimals > 0 ? "." + text(1..<(decimals + 1)) : "") + "e" + GoFloat.exponent(digits.isEmpty ? 0 : point - 1)
        }
    }

    /// `verb` is one of `beEfgGxX`. Without a precision the text has the fewest digits that identify the number.
    package static func text(_ value: Double, _ verb: Unicode.Scalar, precision: Int? = nil) -> String {
        guard value.isFinite else { return value.isNaN ? "NaN" : value < 0 ? "-Inf" : "+Inf" }
        let sign = value.sign == .minus ? "-" : ""
        let (mantissa, exponent) = parts(value)
        switch verb {
        case "b": return "\(sign)\(mantissa)p\(exponent < 0 ? "" : "+")\(exponent)"
        case "x": return sign + hexadecimal(mantissa, exponent, precision)
        case "E": return text(value, "e", precision: precision).uppercased()
        case "G": return text(value, "g", precision: precision).uppercased()
        case "X": return text(value, "x", precision: precision).uppercased()
        default: return sign + decimal(value.magnitude, verb, precision)
        }
    }

    private static func decimal(_ value: Double, _ verb: Unicode.Scalar, _ precision: Int?) -> String {
        var number = precision == nil ? Decimal(shortest: value) : Decimal(exact: value)
        if let precision { number.round(to: verb == "e" ? precision + 1 : verb == "f" ? number.point + precision : max(precision, 1)) }
        let count = number.digits.count
        if verb == "e" { return number.scientific(precision ?? count - 1) }
        if verb == "f" { return number.fixed(precision ?? count - number.point) }
        let exponentLimit = precision.map { max($0, 1) } ?? 6
        return number.point - 1 < -4 || number.point - 1 >= exponentLimit ? number.scientific(count - 1) : number.fixed(count - number.point)
    }

    private static func hexadecimal(_ mantissa: UInt64, _ exponent: Int, _ precision: Int?) -> String {
        // The leading 1 goes to bit 52, so that 13 hexadecimal digits follow it.
        let shift = mantissa.leadingZeroBitCount - 11
        var (bits, exponent) = (mantissa << shift, mantissa == 0 ? 0 : exponent + 52 - shift)
        if let precision, precision < 13 {
            let unit: UInt64 = 1 << (52 - 4 * precision)
            bits = (bits + unit / 2 - (bits & unit == 0 ? 1 : 0)) & ~(unit - 1)
            if bits >> 53 != 0 { (bits, exponent) = (bits >> 1, exponent + 1) }
        }
        var fraction = String(String(bits | 1 << 52, radix: 16).dropFirst())
        while fraction.last == "0" { fraction.removeLast() }
        fraction += String(repeating: "0", count: max(0, (precision ?? 0) - fraction.count))
        return "0x\(bits >> 52)\(fraction.isEmpty ? "" : ".")\(fraction)p\(Self.exponent(exponent))"
    }

    /// The magnitude is `mantissa` × 2^`exponent`.
    private static func parts(_ value: Double) -> (mantissa: UInt64, exponent: Int) {
        let field = Int(value.exponentBitPattern)
        return (value.significandBitPattern | (field == 0 ? 0 : 1 << 52), max(field, 1) - 1075)
    }

    private static func exponent(_ value: Int) -> String { (value < 0 ? "-" : "+") + (abs(value) < 10 ? "0" : "") + String(abs(value)) }
}
