/// Whole numbers as Go's flags accept them: decimal, 0x, 0o or 0, 0b, with underscores between digits.
package enum GoInteger {
    package static func signed(_ text: String) -> Int64? {
        let isNegative = text.hasPrefix("-")
        let digits = isNegative || text.hasPrefix("+") ? String(text.dropFirst()) : text
        guard let magnitude = unsigned(digits) else { return nil }
        if isNegative { return magnitude <= 1 << 63 ? Int64(truncatingIfNeeded: 0 &- magnitude) : nil }
        return Int64(exactly: magnitude)
    }

    package static func unsigned(_ text: String) -> UInt64? {
        let lower = text.lowercased()
        let (digits, radix): (Substring, Int) =
            if lower.hasPrefix("0x") {
                (lower.dropFirst(2), 16)
            } else if lower.hasPrefix("0b") {
                (lower.dropFirst(2), 2)
            } else if lower.hasPrefix("0o") {
                (lower.dropFirst(2), 8)
            } else if lower.hasPrefix("0"), lower.count > 1 {
                (lower.dropFirst(), 8)
            } else {
                (lower[...], 10)
            }
        let parts = digits.split(separator: "_", omittingEmptySubsequences: false)
        let isPrefixed = radix != 10
        guard parts.allSatisfy({ !$0.isEmpty }) || (isPrefixed && parts.dropFirst().allSatisfy { !$0.isEmpty }) else { return nil }
        guard !digits.hasPrefix("+"), !digits.hasPrefix("-") else { return nil }
        return UInt64(parts.joined(), radix: radix)
    }
}
