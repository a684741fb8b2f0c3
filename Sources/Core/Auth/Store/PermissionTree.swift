import EtcdWire

/// Says whether upstream etcd permits a range that ends before it begins. Such a range has no keys, but it decides about the rest of its transaction.
///
/// etcd has a user's permissions in a red-black tree by their first keys (Cormen et al., §13.3), and looks for one that has the range's key. It does not
/// look below a permission that lies between the two ends. So the result depends on the shape of the tree, and members of both kinds need the same.
struct PermissionTree {
    private struct Node {
        let start: [UInt8]
        /// Nil: there is no end.
        let end: [UInt8]?
        /// The left one and the right one.
        var children: [Int?] = [nil, nil]
        var isRed: Bool = true
    }

    private var nodes: [Node] = []
    private var root: Int?

    init(_ permissions: [Authpb.Permission]) {
        for permission in permissions where !permission.key.isEmpty {
            let end: [UInt8] = permission.rangeEnd.isEmpty ? permission.key + [0] : permission.rangeEnd
            nodes.append(Node(start: permission.key, end: end == [0] ? nil : end))
            let top: Int = insert(nodes.count - 1, below: root)
            nodes[top].isRed = false
            root = top
        }
    }

    func finds(_ key: [UInt8], backTo rangeEnd: [UInt8]) -> Bool {
        var waiting: [Int?] = [root]
        while let next = waiting.popLast() {
            guard let node = next.map({ nodes[$0] }) else { continue }
            if key.lexicographicallyPrecedes(node.start) {
                waiting.append(node.children[0])
            } else if node.end.map(key.lexicographicallyPrecedes) ?? true {
                return true
            } else if node.start.lexicographicallyPrecedes(rangeEnd) {
                waiting += node.children
            }
        }
        return false
    }

    /// Returns the new top of the subtree.
    private mutating func insert(_ new: Int, below top: Int?) -> Int {
        guard let top else { return new }
        let side: Int = nodes[new].start.lexicographicallyPrecedes(nodes[top].start) ? 0 : 1
        var child: Int = insert(new, below: nodes[top].children[side])
        nodes[top].children[side] = child
        guard nodes[child].isRed, redChild(of: child, 0) ?? redChild(of: child, 1) != nil else { return top }
        nodes[top].isRed = true
        if let sibling = redChild(of: top, 1 - side) {
            nodes[child].isRed = false
            nodes[sibling].isRed = false
            return top
        }
        if let inner = redChild(of: child, 1 - side) { child = rotate(inner, above: child, from: 1 - side) }
        nodes[child].isRed = false
        return rotate(child, above: top, from: side)
    }

    private func redChild(of parent: Int, _ side: Int) -> Int? { nodes[parent].children[side].flatMap { nodes[$0].isRed ? $0 : nil } }

    private mutating func rotate(_ child: Int, above parent: Int, from side: Int) -> Int {
        nodes[parent].children[side] = nodes[child].children[1 - side]
        nodes[child].children[1 - side] = parent
        return child
    }
}
