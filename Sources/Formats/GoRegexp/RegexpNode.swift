/// A parsed pattern. The flags have been applied to the nodes that they concern.
indirect enum RegexpNode {
    case character(RegexpClass)
    /// A condition on a position, in PCRE2's syntax.
    case assertion(String)
    case capture(RegexpNode)
    case sequence([RegexpNode])
    case alternatives([RegexpNode])
    case repeated(RegexpNode, min: Int, max: Int?, isLazy: Bool)

    var canBeEmpty: Bool {
        switch self {
        case .character: false
        case .assertion: true
        case .capture(let node): node.canBeEmpty
        case .sequence(let nodes): nodes.allSatisfy(\.canBeEmpty)
        case .alternatives(let nodes): nodes.contains(where: \.canBeEmpty)
        case .repeated(let node, let min, _, _): min == 0 || node.canBeEmpty
        }
    }

    /// The largest product of the counts of repeats that are inside each other.
    var copies: Int {
        switch self {
        case .character, .assertion: 1
        case .capture(let node): node.copies
        case .sequence(let nodes), .alternatives(let nodes): nodes.map(\.copies).max() ?? 1
        case .repeated(let node, let min, let max, _): max == 0 ? 1 : Swift.max(max ?? min, 1) * node.copies
        }
    }
}
