import EtcdBase

/// Character classes and escapes.
extension RegexpSyntax {
    private static let controlEscapes: [Unicode.Scalar: UInt32] = ["a": 7, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13]
    private static let classNames = [
        "alnum", "alpha", "ascii", "blank", "cntrl", "digit", "graph", "lower", "print", "punct", "space", "upper", "word", "xdigit",
    ]

    /// Reads what follows an opening bracket. A closing bracket in the first place is a member.
    mutating func bracketedClass() throws(RegexpError) {
        let start = offset - 1
        _ = skip("^")
        repeat {
            guard next != nil else { throw error("missing closing ]; add it, or write \\[ for the character itself", at: start) }
            if try !skipNamedClass(), try !skipEscapedClass() { try range() }
        } while !skip("]")
    }

    private mutating func range() throws(RegexpError) {
        let start = offset
        let first = try character()
        guard offset + 1 < pattern.count, !isAt("-]"), skip("-") else { return }
        let last = try character()
        guard first <= last else { throw error("invalid character class range; put the lower end first, or write \\- for a hyphen", at: start) }
    }

    /// `[:alpha:]`. False if something else comes next.
    private mutating func skipNamedClass() throws(RegexpError) -> Bool {
        let start = offset
        guard isAt("[:"), lastClassNameEnd >= start + 2 else { return false }
        offset += 2
        _ = skip("^")
        guard Self.classNames.contains(take(while: \.isLetter)), skip(":]") else {
            throw error("unknown character class; use a name such as [:alpha:], [:digit:] or [:space:]", at: start)
        }
        return true
    }

    /// `\d`, `\pL` and their like. False if something else comes next.
    mutating func skipEscapedClass() throws(RegexpError) -> Bool {
        let start = offset
        guard next == "\\" else { return false }
        for name in ["\\d", "\\s", "\\w", "\\D", "\\S", "\\W"] where skip(name) { return true }
        guard skip("\\p") || skip("\\P") else { return false }
        unicodeClassCount += 1
        let hasBraces = skip("{")
        _ = hasBraces && skip("^")
        let name = take(atMost: hasBraces ? .max : 1) { $0.isLetter || $0 == "_" }
        // RE2 knows which names exist.
        guard !name.isEmpty, !hasBraces || skip("}") else { throw error(Self.unknownProperty, at: start) }
        return true
    }

    static let unknownProperty = "unknown Unicode class; use a category such as \\p{Lu} or a script such as \\p{Greek}"

    /// A character as itself or as an escape. Requires that the pattern goes on.
    mutating func character() throws(RegexpError) -> UInt32 {
        let start = offset
        offset += 1
        guard pattern[start] == "\\" else { return pattern[start].value }
        guard next != nil else { throw error("trailing backslash; write \\\\ for the character itself", at: start) }
        if let value = escape() { return value }
        guard ("1"..."9").contains(pattern[start + 1]) || pattern[start + 1] == "k" else {
            throw error("invalid escape sequence; remove the backslash, or write \\\\ for the character itself", at: start)
        }
        throw error("Go's syntax has no backreferences; repeat the group's pattern instead", at: start)
    }

    private mutating func escape() -> UInt32? {
        let octal = take(atMost: 3, while: "01234567".contains)
        guard octal.isEmpty else { return octal == "0" || octal.count > 1 ? UInt32(octal, radix: 8) : nil }
        if skip("x{") {
            let value = UInt32(take(while: \.isHexDigit), radix: 16) ?? .max
            return value <= 0x10FFFF && skip("}") ? value : nil
        }
        if skip("x") {
            let digits = take(atMost: 2, while: \.isHexDigit)
            return digits.count == 2 ? UInt32(digits, radix: 16) : nil
        }
        guard let scalar = take(), scalar.isASCII else { return nil }
        return Character(scalar).isLetter || Character(scalar).isNumber ? Self.controlEscapes[scalar] : scalar.value
    }
}
