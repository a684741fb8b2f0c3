/// A set of characters; a literal is a set of one.
struct RegexpClass {
    static let everything: ClosedRange<UInt32> = 0...0x10FFFF

    /// Pairs of first and last characters. `\s` lacks the vertical tab that `[:space:]` has.
    private static let asciiClasses = [
        "\\d": "09", "\\s": "\t\n\u{C}\r  ", "\\w": "09AZ__az", "alnum": "09AZaz", "alpha": "AZaz", "ascii": "\0\u{7F}", "blank": "\t\t  ",
        "cntrl": "\0\u{1F}\u{7F}\u{7F}", "digit": "09", "graph": "!~", "lower": "az", "print": " ~", "punct": "!/:@[`{~", "space": "\t\r  ",
        "upper": "AZ", "word": "09AZ__az", "xdigit": "09AFaf",
    ]

    var ranges: [ClosedRange<UInt32>] = []
    var isNegated = false
    var ignoresCase = false
    /// Unicode categories and scripts, in PCRE2's syntax.
    var properties = ""

    /// False if there is no class of that name.
    mutating func addASCII(_ name: String, negated: Bool) -> Bool {
        guard let bounds = Self.asciiClasses[ignoresCase && (name == "lower" || name == "upper") ? "alpha" : name] else { return false }
        let ends = bounds.utf8.map(UInt32.init)
        var members = stride(from: 0, to: ends.count, by: 2).map { ends[$0]...ends[$0 + 1] }
        // The long s and the Kelvin sign are forms of s and k. Left in the complement, they would bring those letters into it.
        if ignoresCase, members.contains(where: { $0.contains(0x6B) }) { members += [0x17F...0x17F, 0x212A...0x212A] }
        ranges += negated ? Self.complement(of: members) : members
        return true
    }

    /// False for what cannot be a name. PCRE2 knows which names exist.
    mutating func addUnicode(_ name: String, negated: Bool) -> Bool {
        guard !name.isEmpty, name.allSatisfy({ $0.isASCII && $0.isLetter || $0 == "_" }) else { return false }
        let isScript = name.count > 2 && name != "Any" || name == "Yi"
        // PCRE2 does not apply "ignore case" to categories, and without `sc:` it adds the characters that a script shares with others.
        let property = ignoresCase && ["Lu", "Ll", "Lt"].contains(name) ? "L&" : isScript ? "sc:" + name : name
        properties += "\\\(negated ? "P" : "p"){\(property)}"
        return true
    }

    private static func complement(of sorted: [ClosedRange<UInt32>]) -> [ClosedRange<UInt32>] {
        let starts = [0] + sorted.map { $0.upperBound + 1 }
        let ends = sorted.map(\.lowerBound) + [everything.upperBound + 1]
        return zip(starts, ends).filter { $0 < $1 }.map { $0...$1 - 1 }
    }

    /// In PCRE2's syntax, as one item that a repeat can follow.
    var translated: String {
        let members = ranges.map(Self.translate).joined() + properties
        // PCRE2 tries a pattern that begins with `.*` only once in a line, but not if the dot is spelt as a class.
        if isNegated, members.isEmpty || members == "\\x{a}" { return members.isEmpty ? "(?s)." : "(?-s)." }
        let set = members.isEmpty ? "[^\(Self.translate(Self.everything))]" : "[\(isNegated ? "^" : "")\(members)]"
        return (ignoresCase ? "(?i)" : "(?-i)") + set
    }

    /// PCRE2 refuses surrogates, which no text contains.
    private static func translate(_ range: ClosedRange<UInt32>) -> String {
        let first = Unicode.Scalar(range.lowerBound)?.value ?? 0xE000
        let last = Unicode.Scalar(range.upperBound)?.value ?? 0xD7FF
        guard first <= last else { return "" }
        return (first == last ? [first] : [first, last]).map { "\\x{\(String($0, radix: 16))}" }.joined(separator: "-")
    }
}
