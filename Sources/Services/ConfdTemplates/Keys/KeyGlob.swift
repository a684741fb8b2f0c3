import GoTemplate

/// A pattern of Go's `path.Match`: `*` and `?` match anything but a slash, `[a-z]` and `[^a-z]` are classes, and `\` escapes.
struct KeyGlob {
    private enum Element {
        case byte(UInt8), star, anyCharacter
        case set([(low: Unicode.Scalar, high: Unicode.Scalar)], isNegated: Bool)
    }

    /// Every match begins with these bytes.
    private(set) var prefix: [UInt8] = []
    /// What follows the prefix.
    private var elements: [Element] = []

    /// Nil if the pattern is malformed.
    init?(_ pattern: [UInt8]) {
        var index = 0
        while index < pattern.count {
            guard let element = Self.element(pattern, &index) else { return nil }
            if elements.isEmpty, case .byte(let byte) = element { prefix.append(byte) } else { elements.append(element) }
        }
    }

    private static func element(_ pattern: [UInt8], _ index: inout Int) -> Element? {
        index += 1
        switch Unicode.Scalar(pattern[index - 1]) {
        case "*": return .star
        case "?": return .anyCharacter
        case "[": return set(pattern, &index)
        case "\\":
            index += 1
            return index <= pattern.count ? .byte(pattern[index - 1]) : nil
        default: return .byte(pattern[index - 1])
        }
    }

    private static func set(_ pattern: [UInt8], _ index: inout Int) -> Element? {
        func skip(_ character: Unicode.Scalar) -> Bool {
            guard index < pattern.count, Unicode.Scalar(pattern[index]) == character else { return false }
            index += 1
            return true
        }
        func bound() -> Unicode.Scalar? {
            guard !skip("-"), !skip("]") else { return nil }
            _ = skip("\\")
            guard index < pattern.count else { return nil }
            let (rune, length) = GoRunes.decode(pattern, at: index)
            index += length
            return rune.isASCII || length > 1 ? rune : nil
        }
        let isNegated = skip("^")
        var ranges: [(low: Unicode.Scalar, high: Unicode.Scalar)] = []
        repeat {
            guard let low = bound(), let high = skip("-") ? bound() : low else { return nil }
            ranges.append((low, high))
        } while !skip("]")
        return .set(ranges, isNegated: isNegated)
    }

    /// Requires a key that begins with `prefix`. After a mismatch only the last star takes one more byte, so the time is at most quadratic.
    func matches(_ key: [UInt8]) -> Bool {
        var (next, position) = (0, prefix.count)
        var retry: (next: Int, position: Int)?
        while next < elements.count || position < key.count {
            if next < elements.count, let length = length(of: elements[next], in: key, at: position) {
                if case .star = elements[next] { retry = (next + 1, position) }
                (next, position) = (next + 1, position + length)
            } else {
                guard let last = retry, last.position < key.count, key[last.position] != SlashPath.separator else { return false }
                (next, position) = (last.next, last.position + 1)
                retry = (next, position)
            }
        }
        return true
    }

    /// The fewest bytes that the element matches here; nil if it does not match.
    private func length(of element: Element, in key: [UInt8], at position: Int) -> Int? {
        switch element {
        case .star: return 0
        case _ where position == key.count: return nil
        case .byte(let byte): return key[position] == byte ? 1 : nil
        case .anyCharacter: return key[position] == SlashPath.separator ? nil : GoRunes.decode(key, at: position).length
        case .set(let ranges, let isNegated):
            let (rune, length) = GoRunes.decode(key, at: position)
            return ranges.contains { $0.low <= rune && rune <= $0.high } != isNegated ? length : nil
        }
    }
}
