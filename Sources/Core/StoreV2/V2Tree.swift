import EtcdBase

/// The names and the shape of a tree of paths. What belongs to a node is its owner's: the owner keeps it in an array, at the node's slot.
///
/// A node is 32 bytes in one array, and its name 16 bytes or more in an arena. A child is found by one look-up in a hash table for the
/// whole tree, whatever the size of its directory. No method recurses, because the depth of a path is a client's choice, and
/// releasing the tree frees a few arrays.
struct V2Tree: ~Copyable {
    private struct Node {
        var name = ByteArena.Handle()
        var hash: UInt32 = 0
        /// `none` for the root and for a slot without a node.
        var parent = V2Tree.none
        var firstChild = V2Tree.none
        /// The next slot without a node, if this one has none.
        var next = V2Tree.none
        var previous = V2Tree.none
        var nextInBucket = V2Tree.none
    }

    static let none = UInt32.max
    static let root: UInt32 = 0

    private var nodes = [Node()]
    private var names = ByteArena()
    /// First node of each bucket. Their number is a power of two.
    private var buckets = [UInt32](repeating: V2Tree.none, count: 16)
    private var vacant = V2Tree.none
    /// Nodes, the root included.
    private(set) var count = 1

    /// One more than the highest slot.
    var slotCount: Int { nodes.count }

    func isUsed(_ slot: UInt32) -> Bool { slot == Self.root || nodes[Int(slot)].parent != Self.none }

    func parent(_ slot: UInt32) -> UInt32 { nodes[Int(slot)].parent }
    func firstChild(_ slot: UInt32) -> UInt32 { nodes[Int(slot)].firstChild }
    func nextSibling(_ slot: UInt32) -> UInt32 { nodes[Int(slot)].next }

    @_lifetime(borrow self)
    func name(_ slot: UInt32) -> RawSpan {
        let span = names.span(nodes[Int(slot)].name)
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    func isHidden(_ slot: UInt32) -> Bool {
        let name = name(slot)
        return name.byteCount > 0 && name.byte(at: 0) == UInt8(ascii: "_")
    }

    /// `none` if there is no such child.
    func child(_ parent: UInt32, _ name: RawSpan) -> UInt32 {
        let hash = Self.hash(parent, name)
        var slot = buckets[Int(hash) & (buckets.count - 1)]
        while slot != Self.none {
            let node = nodes[Int(slot)]
            if node.hash == hash, node.parent == parent, names.span(node.name).equals(name) { return slot }
            slot = node.nextInBucket
        }
        return Self.none
    }

    /// The node at the path; `none` if there is none.
    func find(_ path: V2Path) -> UInt32 {
        var slot = Self.root
        for level in 0..<path.depth where slot != Self.none { slot = child(slot, path.name(level)) }
        return slot
    }

    /// The path of a node.
    func path(_ slot: UInt32) -> [UInt8] {
        guard slot != Self.root else { return [UInt8(ascii: "/")] }
        var ancestors: [UInt32] = []
        var next = slot
        while next != Self.root {
            ancestors.append(next)
            next = parent(next)
        }
        var path: [UInt8] = []
        for slot in ancestors.reversed() { append(slot, to: &path) }
        return path
    }

    /// Adds a slash and the node's name.
    func append(_ slot: UInt32, to path: inout [UInt8]) {
        path.append(UInt8(ascii: "/"))
        let name = name(slot)
        for index in 0..<name.byteCount { path.append(name.byte(at: index)) }
    }

    /// The children, in the bytewise order of their names if `sorted`.
    func children(_ slot: UInt32, sorted: Bool) -> [UInt32] {
        var children: [UInt32] = []
        var child = firstChild(slot)
        while child != Self.none {
            children.append(child)
            child = nextSibling(child)
        }
        if sorted { children.sort { name($0).compare(name($1)) < 0 } }
        return children
    }

    /// The node after `slot` of the subtree of `top`, every node after its children. Begins with `deepest(top)`, ends after `top`.
    func following(_ slot: UInt32) -> UInt32 {
        let next = nextSibling(slot)
        return next == Self.none ? parent(slot) : deepest(next)
    }

    func deepest(_ top: UInt32) -> UInt32 {
        var slot = top
        while firstChild(slot) != Self.none { slot = firstChild(slot) }
        return slot
    }

    // MARK: Changes

    /// Requires that there is no such child.
    mutating func add(_ name: RawSpan, to parent: UInt32) -> UInt32 {
        assert(child(parent, name) == Self.none && name.byteCount > 0)
        var slot = vacant
        if slot == Self.none {
            slot = UInt32(nodes.count)
            nodes.append(Node())
        } else {
            vacant = nodes[Int(slot)].next
        }
        place(slot, name, parent)
        return slot
    }

    /// Puts a node into a slot of its own, for a tree that is read back. The parent may follow later. Call `restored` at the end.
    mutating func restore(_ slot: UInt32, _ name: RawSpan, parent: UInt32) {
        while nodes.count <= max(Int(slot), Int(parent)) { nodes.append(Node()) }
        precondition(slot != Self.root && !isUsed(slot))
        place(slot, name, parent)
    }

    /// Makes the slots without a node usable.
    mutating func restored() {
        vacant = Self.none
        for slot in nodes.indices.reversed() where !isUsed(UInt32(slot)) {
            nodes[slot].next = vacant
            vacant = UInt32(slot)
        }
    }

    private mutating func place(_ slot: UInt32, _ name: RawSpan, _ parent: UInt32) {
        if count >= buckets.count { grow() }
        let hash = Self.hash(parent, name)
        let bucket = Int(hash) & (buckets.count - 1)
        let next = nodes[Int(parent)].firstChild
        nodes[Int(slot)] = Node(
            name: names.insert(name), hash: hash, parent: parent, firstChild: nodes[Int(slot)].firstChild, next: next,
            nextInBucket: buckets[bucket])
        buckets[bucket] = slot
        nodes[Int(parent)].firstChild = slot
        if next != Self.none { nodes[Int(next)].previous = slot }
        count += 1
    }

    /// Requires a node without children that is not the root.
    mutating func remove(_ slot: UInt32) {
        let node = nodes[Int(slot)]
        precondition(node.parent != Self.none && node.firstChild == Self.none)
        if node.previous == Self.none { nodes[Int(node.parent)].firstChild = node.next } else { nodes[Int(node.previous)].next = node.next }
        if node.next != Self.none { nodes[Int(node.next)].previous = node.previous }
        let bucket = Int(node.hash) & (buckets.count - 1)
        if buckets[bucket] == slot {
            buckets[bucket] = node.nextInBucket
        } else {
            var before = buckets[bucket]
            while nodes[Int(before)].nextInBucket != slot { before = nodes[Int(before)].nextInBucket }
            nodes[Int(before)].nextInBucket = node.nextInBucket
        }
        names.remove(node.name)
        nodes[Int(slot)] = Node()
        nodes[Int(slot)].next = vacant
        vacant = slot
        count -= 1
    }

    private mutating func grow() {
        buckets = [UInt32](repeating: Self.none, count: buckets.count * 2)
        for slot in nodes.indices where nodes[slot].parent != Self.none {
            let bucket = Int(nodes[slot].hash) & (buckets.count - 1)
            nodes[slot].nextInBucket = buckets[bucket]
            buckets[bucket] = UInt32(slot)
        }
    }

    /// The hasher's seed differs between processes, so that no client can choose names that collide. It has no influence on any order.
    private static func hash(_ parent: UInt32, _ name: RawSpan) -> UInt32 {
        var hasher = Hasher()
        hasher.combine(parent)
        unsafe name.withUnsafeBytes { bytes in unsafe hasher.combine(bytes: bytes) }
        return UInt32(truncatingIfNeeded: hasher.finalize())
    }
}
