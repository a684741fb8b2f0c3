import TextFormats

/// A numeric constant in Go's syntax. Like Go's, it takes its type from the place where it is used.
struct NumberLiteral {
    /// The value where any type will do; nil for an integer that is too large for `int`.
    let value: GoValue?
    /// The value where an integer is wanted, if it is one.
    let integer: Int?

    init(_ value: Int) { (self.value, integer) = (.int(value), value) }

    private init(value: GoValue?, integer: Int?) { (self.value, self.integer) = (value, integer) }

    /// `real` is the part before the second sign of a constant such as `1+2i`.
    init?(_ text: String, real: String? = nil) {
        if text.hasSuffix("i") {
            guard let imaginary = Self.float(String(text.dropLast())), let real = Self.float(real ?? "0") else { return nil }
            self.init(value: .complex(real, imaginary), integer: imaginary == 0 ? Int(exactly: real) : nil)
        } else if real != nil {
            return nil
        } else if Self.hasValidUnderscores(text), let integer = GoInteger.signed(text).map(Int.init) {
            // Go takes the digit E of a signed hexadecimal constant for an exponent.
            let looksLikeFloat = !text.hasPrefix("0") && text.contains { "eE".contains($0) }
            self.init(value: looksLikeFloat ? .float(Double(integer)) : .int(integer), integer: integer)
        } else if text.contains(where: { ".eEpP".contains($0) }), let float = Self.float(text) {
            self.init(value: .float(float), integer: Int(exactly: float))
        } else if Self.hasValidUnderscores(text), let unsigned = try? GoText.uint(text), unsigned > Int.max {
            self.init(value: nil, integer: nil)
        } else {
            return nil
        }
    }

    private static func float(_ text: String) -> Double? {
        let plain = text.lowercased().filter { $0 != "_" }
        guard hasValidUnderscores(text), plain.contains("x") == plain.contains("p"), plain.last == "." || plain.last?.isNumber == true else {
            return nil
        }
        return Double(plain).flatMap { $0.isFinite ? $0 : nil }
    }

    /// An underscore stands between two digits, or between the prefix of a base and a digit.
    private static func hasValidUnderscores(_ text: String) -> Bool {
        let characters = Array(text.lowercased())
        let isHex = characters.contains("x")
        func isDigit(_ index: Int) -> Bool { characters.indices.contains(index) && (characters[index].hexDigitValue ?? 99) < (isHex ? 16 : 10) }
        return characters.indices.allSatisfy { index in
            characters[index] != "_" || index > 0 && isDigit(index + 1) && (isDigit(index - 1) || "xob".contains(characters[index - 1]))
        }
    }
}
