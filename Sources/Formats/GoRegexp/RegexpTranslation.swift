/// A pattern in PCRE2's syntax. No character of the user's pattern is copied into it, so none can have a meaning that only PCRE2 knows.
struct RegexpTranslation {
    /// The callout with the number 1 runs at each position where a match is tried.
    private(set) var pattern = "(*LF)(?C1)"
    /// PCRE2's number of each of the user's groups. The translation has more groups.
    private(set) var groupNumbers = [0]
    private var groupCount = 0

    init(_ node: RegexpNode) { append(node) }

    private mutating func append(_ node: RegexpNode) {
        switch node {
        case .character(let set): pattern += set.translated
        case .assertion(let text): pattern += text
        case .sequence(let nodes): for node in nodes { append(node) }
        case .capture(let node):
            groupCount += 1
            groupNumbers.append(groupCount)
            append(node, between: "(", ")")
        case .alternatives(let nodes):
            for (index, node) in nodes.enumerated() { append(node, between: index == 0 ? "(?:" : "|", "") }
            pattern += ")"
        case .repeated(let node, let min, let max, let isLazy):
            appendRepeatable(node, isLoop: max == nil && min <= 1)
            pattern += "{\(min),\(max.map { String($0) } ?? "")}\(isLazy ? "?" : "")"
        }
    }

    /// PCRE2 ends a loop with a round that matches nothing. Go allows that only as the first round: `(a*)*` captures all of "aa". So such a loop gets
    /// a group for where it begins, one for the round, and a callout that compares them (see `RegexpProgram`).
    private mutating func appendRepeatable(_ node: RegexpNode, isLoop: Bool) {
        if case .character = node { return append(node) }
        guard isLoop, node.canBeEmpty else { return append(node, between: "(?:", ")") }
        groupCount += 2
        append(node, between: "()(?:(", ")(?C))")
    }

    private mutating func append(_ node: RegexpNode, between opening: String, _ closing: String) {
        pattern += opening
        append(node)
        pattern += closing
    }
}
