/// Keys as a tree. It depends only on which keys exist, not on the order in which they came and went. Loop's thread.
final class MetadataTree {
    typealias Name = MetadataPath.Name

    final class Node {
        fileprivate(set) var children: [Name: Node] = [:]
        fileprivate var own: [UInt8]?
        /// Values of keys that spell this path in another way, such as `/a//b` or `/a/b/`.
        fileprivate var aliases: [[UInt8]: [UInt8]] = [:]

        fileprivate var stored: [UInt8]? { own ?? aliases.min { $0.key.lexicographicallyPrecedes($1.key) }?.value }

        /// A key with children shows only those.
        var value: [UInt8]? { children.isEmpty ? stored : nil }
    }

    let root = Node()

    func node(at path: MetadataPath) -> Node? {
        var node = root
        for name in path.names {
            guard let child = node.children[name] else { return nil }
            node = child
        }
        return node
    }

    /// Sets or deletes the key that is spelt `key` and means `path`. Returns the paths whose value is now another one.
    func set(_ key: [UInt8], at path: MetadataPath, to value: [UInt8]?) -> [MetadataPath] {
        var trail = [root]
        var before: [[UInt8]?] = []
        for name in path.names {
            let known = trail[trail.count - 1].children[name]
            guard known != nil || value != nil else { return [] }
            before.append(known?.value)
            trail.append(known ?? Node())
        }
        let last = trail[trail.count - 1]
        if key == path.bytes { last.own = value } else { last.aliases[key] = value }
        for (depth, name) in path.names.enumerated().reversed() {
            let node = trail[depth + 1]
            trail[depth].children[name] = node.children.isEmpty && node.stored == nil ? nil : node
        }
        return before.indices.filter { before[$0] != trail[$0 + 1].value }.map { MetadataPath(names: Array(path.names[...$0])) }
    }

    /// The paths of all keys at and below `path`.
    func keys(from path: MetadataPath) -> [MetadataPath] {
        guard let node = node(at: path) else { return [] }
        return (node.stored == nil ? [] : [path]) + node.children.keys.flatMap { keys(from: path.appending([$0])) }
    }
}
