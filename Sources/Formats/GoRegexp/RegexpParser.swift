/// Reads the syntax of Go's package regexp/syntax, and refuses what Go refuses, although PCRE2 has a meaning for much of that.
struct RegexpParser {
    struct Flags {
        var ignoresCase = false
        var isMultiline = false
        var dotMatchesNewline = false
        var isLazy = false
    }

    private static let patternBytesMax = 64 << 10
    private static let depthMax = 100
    private static let copiesMax = 1000

    let pattern: [Unicode.Scalar]
    /// Where the last `:]` is. A `[:` after that does not begin the name of a class.
    let lastClassNameEnd: Int
    var offset = 0
    private(set) var flags = Flags()
    /// By the group's number; empty for a group without a name. Group 0 is the whole match.
    private(set) var groupNames = [""]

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

    mutating func parse() throws(RegexpError) -> RegexpNode {
        let node = try alternatives(depth: 0)
        guard next == nil else { throw error("unexpected ); write \\) for the character itself", at: offset) }
        return node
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

    func literal(_ value: UInt32) -> RegexpNode { .character(RegexpClass(ranges: [value...value], ignoresCase: flags.ignoresCase)) }

    private mutating func alternatives(depth: Int) throws(RegexpError) -> RegexpNode {
        var branches = [try sequence(depth: depth)]
        while skip("|") { branches.append(try sequence(depth: depth)) }
        return branches.count == 1 ? branches[0] : .alternatives(branches)
    }

    private mutating func sequence(depth: Int) throws(RegexpError) -> RegexpNode {
        var nodes: [RegexpNode] = []
        var followsRepeat = false
        while let next, next != "|", next != ")" {
            let start = offset
            guard let counts = repeatCounts() else {
                nodes += skip("(") ? try group(depth: depth + 1) : try atoms()
                followsRepeat = false
                continue
            }
            guard !followsRepeat else { throw error("invalid nested repetition operator; remove it, or put the first in parentheses", at: start) }
            guard let last = nodes.popLast() else {
                throw error("missing argument to repetition operator; write .* for any text, or a backslash before the character", at: start)
            }
            nodes.append(try repeated(last, counts, at: start))
            followsRepeat = true
        }
        return nodes.count == 1 ? nodes[0] : .sequence(nodes)
    }

    private mutating func repeated(_ node: RegexpNode, _ counts: (min: Int, max: Int?), at start: Int) throws(RegexpError) -> RegexpNode {
        let result = RegexpNode.repeated(node, min: counts.min, max: counts.max, isLazy: skip("?") != flags.isLazy)
        guard counts.min <= counts.max ?? .max, result.copies <= Self.copiesMax else {
            throw error(
                "invalid repeat count; put the smaller count first, and keep the product of nested counts within \(Self.copiesMax)", at: start)
        }
        // `a*(?i)*` repeats a repeat without a group, so the depth of groups does not bound that of the nodes.
        if case .repeated(.repeated(.repeated, _, _, _), _, _, _) = node { throw error("too many repeats of a repeat; remove some", at: start) }
        return result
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

    /// Reads what follows an opening parenthesis. `(?i)` has no node, and holds until the end of the group around it.
    private mutating func group(depth: Int) throws(RegexpError) -> [RegexpNode] {
        let (start, outerFlags) = (offset - 1, flags)
        guard depth <= Self.depthMax else { throw error("groups are nested more than \(Self.depthMax) deep; use fewer levels", at: start) }
        let name = try groupName(at: start)
        if let name {
            groupNames.append(name)
        } else {
            try readFlags(at: start)
            if take() == ")" { return [] }
        }
        let node = try alternatives(depth: depth)
        guard skip(")") else { throw error("missing closing ); add it, or write \\( for the character itself", at: start) }
        flags = outerFlags
        return [name == nil ? .sequence([node]) : .capture(node)]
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
        let set = take(while: "imsU".contains)
        let cleared = skip("-") ? take(while: "imsU".contains) : nil
        guard cleared != "", next == ":" || next == ")" else {
            throw error("invalid or unsupported Perl syntax; after (? use the flags i, m, s and U, a colon, or P<name>", at: start)
        }
        func apply(_ letter: Character, to flag: inout Bool) { flag = (flag || set.contains(letter)) && cleared?.contains(letter) != true }
        apply("i", to: &flags.ignoresCase)
        apply("m", to: &flags.isMultiline)
        apply("s", to: &flags.dotMatchesNewline)
        apply("U", to: &flags.isLazy)
    }

    /// One node, or one for each character between `\Q` and `\E`.
    private mutating func atoms() throws(RegexpError) -> [RegexpNode] {
        // PCRE2's own `$` also matches before a last newline, and its multi-line `^` does not match after one.
        if skip("^") { return [.assertion(flags.isMultiline ? "(?<![^\\n])" : "\\A")] }
        if skip("$") { return [.assertion(flags.isMultiline ? "(?![^\\n])" : "\\z")] }
        if skip(".") { return [.character(RegexpClass(ranges: flags.dotMatchesNewline ? [] : [0x0A...0x0A], isNegated: true))] }
        if skip("[") { return [.character(try bracketedClass())] }
        for assertion in ["\\A", "\\z", "\\b", "\\B"] where skip(assertion) { return [.assertion(assertion)] }
        if skip("\\Q") {
            var nodes: [RegexpNode] = []
            while !skip("\\E"), let scalar = take() { nodes.append(literal(scalar.value)) }
            return nodes
        }
        var set = RegexpClass(ignoresCase: flags.ignoresCase)
        return [try addEscapedClass(to: &set) ? .character(set) : literal(try character())]
    }
}
