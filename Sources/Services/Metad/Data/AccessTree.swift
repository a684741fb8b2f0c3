import EtcdBase
import TextFormats

/// The access rules of one host. Decides which paths it may read.
final class AccessTree {
    typealias Name = MetadataPath.Name

    /// An entry of a host's list, as it is stored.
    struct Rule {
        var path: [UInt8]
        /// 1: read; 0: forbidden; -1: neither.
        var mode: Int
    }

    /// Where a walk from the root has come to.
    struct Position {
        fileprivate var node: AccessTree?
        /// The deepest mode met so far.
        private(set) var mayRead: Bool

        /// Something here or below may be readable.
        var isOpen: Bool { mayRead || node?.children.isEmpty == false }

        fileprivate init(_ node: AccessTree?, inheriting mayRead: Bool) {
            self.node = node
            // A rule without a mode that leads to no other rule allows nothing.
            self.mayRead = node.map { $0.mode ?? (mayRead && !$0.children.isEmpty) } ?? mayRead
        }

        func entering(_ name: Name) -> Position {
            guard let node else { return self }
            return Position(node.children[name] ?? (node.hasWildcard ? node.children[AccessTree.wildcard] : nil), inheriting: mayRead)
        }
    }

    private static let wildcard = Array("*".utf8)

    private var mode: Bool?
    private var children: [Name: AccessTree] = [:]
    /// Of `children`, as the rules first name them.
    private var order: [Name] = []
    private var hasWildcard = false

    private init() {}

    /// Requires paths that are not too deep.
    init(_ rules: [Rule]) { for rule in rules { make(MetadataPath(rule.path), hasWildcards: true).mode = rule.mode < 0 ? nil : rule.mode == 1 } }

    /// For a host without rules. A `*` in these paths is a name like any other.
    init(readable paths: [MetadataPath]) { for path in paths { make(path, hasWildcards: false).mode = true } }

    private func make(_ path: MetadataPath, hasWildcards: Bool) -> AccessTree {
        var node = self
        for name in path.names {
            let child = node.children[name] ?? AccessTree()
            if node.children.updateValue(child, forKey: name) == nil { node.order.append(name) }
            if hasWildcards, name == Self.wildcard { node.hasWildcard = true }
            node = child
        }
        return node
    }

    func position(at path: MetadataPath) -> Position { path.names.reduce(Position(self, inheriting: false)) { $0.entering($1) } }

    /// The rules with clean paths, each before those below it.
    func rules(from path: MetadataPath = .root) -> [Rule] {
        let own = mode.map { [Rule(path: path.names.isEmpty ? [MetadataPath.slash] : path.bytes, mode: $0 ? 1 : 0)] } ?? []
        return own + order.flatMap { children[$0]?.rules(from: path.appending([$0])) ?? [] }
    }
}

extension AccessTree.Rule {
    /// Reads a list such as `[{"path":"/a","mode":1}]`. As in Go, the case of a field's name does not matter, and a missing one is zero.
    static func list(_ value: ValueTree) throws(MetadFailure) -> [AccessTree.Rule] {
        if case .null = value { return [] }
        guard case .list(let items) = value else { throw .badJSON(#"the rules of a host are a list, such as [{"path":"/a","mode":1}]"#) }
        return try items.map(AccessTree.Rule.init)
    }

    private init(_ value: ValueTree) throws(MetadFailure) {
        let mistake = MetadFailure.badJSON(#"a rule has a text as its path and a whole number as its mode, such as {"path":"/a","mode":1}"#)
        guard case .object(let members) = value else { throw mistake }
        self.init(path: [], mode: 0)
        for member in members {
            switch (member.name.lowercased(), member.value) {
            case (_, .null): break
            case ("path", .text(let text)): path = Array(text.utf8)
            case ("mode", .literal(let digits)):
                guard let number = Int(digits) else { throw mistake }
                mode = number
            case ("path", _), ("mode", _): throw mistake
            default: break
            }
        }
        guard (-1...1).contains(mode) else { throw MetadFailure(500, "Invalid AccessMode [\(mode)]") }
        guard !MetadataPath(path).isTooDeep else { throw .tooDeep }
    }

    var value: ValueTree { .object([.init("path", ValueTree(path[...])), .init("mode", .literal(String(mode)))]) }
}
