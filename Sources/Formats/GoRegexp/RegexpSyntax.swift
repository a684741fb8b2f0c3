/// Checks a pattern against the syntax of Go's package regexp/syntax, and finds its groups.
///
/// RE2 has the same syntax. But its errors name no position and quote the pattern, and its versions differ in the names of groups.
struct RegexpSyntax {
    /// What the functions return for a part of the pattern.
    private struct Copies {
        /// The largest product of the counts of repeats that are inside each other.
        var product: Int = 1
        /// The characters and classes when all repeats are written out.
        var atoms: Int = 1

        func joined(with other: Copies) -> Copies { Copies(product: max(product, other.product), atoms: atoms + other.atoms) }
    }

    private static let patternBytesMax = 64 << 10
    private static let depthMax = 100
    private static let copiesMax = 1000
    /// RE2 expands a pattern, and each Unicode class to 32 KiB, before it applies its own limit.
    private static let atomsMax: Int = 1_000_000
    private static let unicodeClassesMax: Int = 1000
    static let tooLarge: String = "the regular expression is too large or too deeply nested; shorten it, or use smaller repeat counts"

    let pattern: [Unicode.Scalar]
    /// Where the last `:]` is. A `[:` after that does not begin the name of a class.
    let lastClassNameEnd: Int
    var offset = 0
    var unicodeClassCount: Int = 0
    /// By the group's number; empty for a group without a name. Group 0 is the whole match.
    private(set) var groupNames = [""]
    /// Where each `?P<name>` stands.
    private var nameRanges: [Range<Int>] = []

    init(_ bytes: [UInt8]) throws(RegexpError) {
        guard bytes.count <= Self.patternBytesMax else {
            throw RegexpError("the regular expression is longer than \(Self.patternBytesMax >> 10) KiB; shorten it")
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw RegexpError("the regular expression is not valid UTF-8; save it as UTF-8 text")
        }
        let scalars = Array(text.unicodeScalars)
        pattern = scalars
        lastClassNameEnd = scalars.indices.dropLast().last { scalars[$0] == ":" && scalars[$0 + 1] == "]" } ?? 0
    }

    /// Returns the pattern without the names of its groups.
    mutating func check() throws(RegexpError) -> [UInt8] {
        guard try alternatives(depth: 0).atoms <= Self.atomsMax, unicodeClassCount <= Self.unicodeClassesMax else { throw RegexpError(Self.tooLarge) }
        guard next == nil else { throw error("unexpected ); write \\) for the character itself", at: offset) }
        var nameless = pattern
        for range in nameRanges.reversed() { nameless.removeSubrange(range) }
        return Array(String(String.UnicodeScalarView(nameless)).utf8)
    }

    var next: Unicode.Scalar? { offset < pattern.count ? pattern[offset] : nil }

    func isAt(_ word: String) -> Bool { pattern[offset...].starts(with: word.unicodeScalars) }

    mutating func skip(_ word: String) -> Bool {
        guard isAt(word) else { return false }
        offset += word.unicodeScalars.count
        return true
    }

    mutating func take() -> Unicode.Scalar? {
        defer { offset = min(offset + 1, pattern.count) }
        return next
    }

    mutating func take(atMost count: Int = .max, while belongs: (Character) -> Bool) -> String {
        let taken = pattern[offset...].prefix(count).prefix { $0.isASCII && belongs(Character($0)) }
        offset += taken.count
        return String(String.UnicodeScalarView(taken))
    }

    func error(_ message: String, at place: Int) -> RegexpError {
        RegexpError("the regular expression is invalid at character \(place + 1): \(message)")
    }

    private mutating func alternatives(depth: Int) throws(RegexpError) -> Copies {
        var copies = try sequence(depth: depth)
        while skip("|") { copies = copies.joined(with: try sequence(depth: depth)) }
        return copies
    }

    private mutating func sequence(depth: Int) throws(RegexpError) -> Copies {
        var items: [Copies] = []
        var followsRepeat = false
        while let next, next != "|", next != ")" {
            let start = offset
            guard let counts = repeatCounts() else {
                if let item = skip("(") ? try group(depth: depth + 1) : try atom() { items.append(item) }
                followsRepeat = false
                continue
            }
            guard !followsRepeat else { throw error("invalid nested repetition operator; remove it, or put the first in parentheses", at: start) }
            guard let last = items.popLast() else {
                throw error("missing argument to repetition operator; write .* for any text, or a backslash before the character", at: start)
            }
            items.append(try repeated(last, counts, at: start))
            followsRepeat = true
        }
        return items.reduce(Copies(atoms: 0)) { $0.joined(with: $1) }
    }

    private mutating func repeated(_ item: Copies, _ counts: (min: Int, max: Int?), at start: Int) throws(RegexpError) -> Copies {
        _ = skip("?")
        let factor: Int = max(counts.max ?? counts.min, 1)
        let copies: Copies = counts.max == 0 ? Copies() : Copies(product: factor * item.product, atoms: factor * item.atoms)
        guard counts.min <= counts.max ?? .max, copies.product <= Self.copiesMax else {
            throw error(
                "invalid repeat count; put the smaller count first, and keep the product of nested counts within \(Self.copiesMax)", at: start)
        }
        return copies
    }

    /// Nil if no repeat comes next. A brace that does not begin a well-formed repeat is a literal.
    private mutating func repeatCounts() -> (min: Int, max: Int?)? {
        if skip("*") { return (0, nil) }
        if skip("+") { return (1, nil) }
        if skip("?") { return (0, 1) }
        let start = offset
        if skip("{"), let min = count() {
            if skip("}") { return (min, min) }
            if skip(",}") { return (min, nil) }
            if skip(","), let max = count(), skip("}") { return (min, max) }
        }
        offset = start
        return nil
    }

    private mutating func count() -> Int? {
        let digits = take(while: \.isNumber)
        guard digits == "0" || digits.first ?? "0" != "0" else { return nil }
        return min(Int(digits) ?? .max, Self.copiesMax + 1)
    }

    /// Reads what follows an opening parenthesis. Nil for `(?i)`, which is nothing that could be repeated.
    private mutating func group(depth: Int) throws(RegexpError) -> Copies? {
        let start = offset - 1
        guard depth <= Self.depthMax else { throw error("groups are nested more than \(Self.depthMax) deep; use fewer levels", at: start) }
        if let name = try groupName(at: start) {
            groupNames.append(name)
            nameRanges.append(start + 1..<offset)
        } else {
            try readFlags(at: start)
            if take() == ")" { return nil }
        }
        let copies = try alternatives(depth: depth)
        guard skip(")") else { throw error("missing closing ); add it, or write \\( for the character itself", at: start) }
        return copies
    }

    /// Nil for a group that does not capture.
    private mutating func groupName(at start: Int) throws(RegexpError) -> String? {
        guard skip("?") else { return "" }
        if ["=", "!", "<=", "<!"].contains(where: isAt) {
            throw error("Go's syntax has no lookahead or lookbehind; match that text in a group instead", at: start)
        }
        guard skip("P<") || skip("<") else { return nil }
        let name = take { $0.isLetter || $0.isNumber || $0 == "_" }
        guard !name.isEmpty, skip(">") else { throw error("invalid named capture; write (?P<name>...) with letters, digits and _", at: start) }
        return name
    }

    /// Stops before the colon or the closing parenthesis.
    private mutating func readFlags(at start: Int) throws(RegexpError) {
        _ = take(while: "imsU".contains)
        let cleared = skip("-") ? take(while: "imsU".contains) : nil
        guard cleared != "", next == ":" || next == ")" else {
            throw error("invalid or unsupported Perl syntax; after (? use the flags i, m, s and U, a colon, or P<name>", at: start)
        }
    }

    /// Nil if there is nothing between `\Q` and `\E`.
    private mutating func atom() throws(RegexpError) -> Copies? {
        if skip("\\Q") {
            var isEmpty = true
            while !skip("\\E"), take() != nil { isEmpty = false }
            return isEmpty ? nil : Copies()
        }
        for assertion in ["\\A", "\\z", "\\b", "\\B"] where skip(assertion) { return Copies() }
        if skip("[") { try bracketedClass() } else if try !skipEscapedClass() { _ = try character() }
        return Copies()
    }
}
