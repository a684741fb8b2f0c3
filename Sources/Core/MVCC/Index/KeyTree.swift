import CEtcdSystem
import EtcdBase

/// The keys in order: a B+tree of records.
///
/// Reading a record for a comparison costs two cache misses, so that nodes hold 4 bytes of each key. The separators around a node bound
/// its range [low, high), and all keys in the range begin with the bytes that low and high share. The 4 bytes follow that prefix. A node
/// at the edge of the tree has only one bound, and no prefix.
///
/// Separators are copies, so that a key can be removed while its bytes still separate two nodes. Two sparse siblings are merged, and a
/// leaf may become empty. Each node counts the live keys of its subtree, so that counting a range at the present costs O(log n).
struct KeyTree: ~Copyable {
    private var root = KeyTreeNode.make(level: 0)

    fileprivate struct Split {
        var low: KeySeparator
        var right: KeyTreeNode
    }

    /// Leaves one after the other, with the separators below all but the first.
    struct Leaves {
        fileprivate let first: KeyTreeNode
        fileprivate var last: KeyTreeNode
        fileprivate var others: [Split] = []
    }

    deinit { KeyTree.release(root) }

    private static func release(_ node: KeyTreeNode) {
        if !node.isLeaf {
            for index in 0..<node.count {
                node.low(index)?.free()
                release(node.child(index))
            }
        }
        node.free()
    }

    // MARK: building

    /// Makes leaves of these records, which have to be sorted. The leaves keep some free space. Nil if there are no records.
    ///
    /// The items are lost afterwards: their pages go back to the system, which can use them for the next leaves.
    @unsafe
    static func leaves(_ sorted: UnsafeMutableBufferPointer<KeySorter.Item>) -> Leaves? {
        guard !sorted.isEmpty, let start = sorted.baseAddress else { return nil }
        let sorted = unsafe sorted.span
        let first = KeyTreeNode.make(level: 0)
        var leaves = Leaves(first: first, last: first)
        let hugePageBytes = UInt(CSYSTEM_HUGE_PAGE_BYTES)
        var keptFrom = (UInt(bitPattern: start) + hugePageBytes - 1) & ~(hugePageBytes - 1)
        for index in sorted.indices {
            if unsafe UInt(bitPattern: start + index) >= keptFrom + hugePageBytes {
                unsafe madvise(UnsafeMutableRawPointer(bitPattern: keptFrom), Int(hugePageBytes), MADV_DONTNEED)
                keptFrom += hugePageBytes
            }
            sorted[min(index + KeyRef.fetchDistance, sorted.count - 1)].ref.prefetch()
            let ref = sorted[index].ref
            // Later, the records would have to be fetched again.
            if leaves.last.count == fill { leaves.add(KeyTreeNode.make(level: 0), from: ref) }
            leaves.last.insert(ref, at: leaves.last.count)
        }
        return leaves
    }

    /// Fills an empty tree. All keys of `left` come before those of `right`.
    mutating func build(_ left: Leaves?, _ right: Leaves?) {
        precondition(root.isLeaf && root.count == 0)
        guard var leaves = left ?? right else { return }
        if left != nil, let right { leaves.add(right) }
        root.free()
        var (first, nodes) = (leaves.first, leaves.others)
        while !nodes.isEmpty { (first, nodes) = KeyTree.level(over: first, nodes) }
        root = first
        KeyTree.refresh(root, nil, nil)
    }

    private static let fill = KeyTreeNode.capacity * 7 / 8

    /// Builds the inner nodes above a row of nodes. Returns the first, and the others with their separators.
    private static func level(over first: KeyTreeNode, _ others: [Split]) -> (KeyTreeNode, [Split]) {
        let top = KeyTreeNode.make(level: first.level + 1)
        var tops: [Split] = []
        var last = top
        top.insert(first, low: nil, live: first.liveTotal, at: 0)
        for other in others {
            if last.count == fill {
                last = KeyTreeNode.make(level: top.level)
                tops.append(Split(low: other.low, right: last))
                last.insert(other.right, low: nil, live: other.right.liveTotal, at: 0)
            } else {
                last.insert(other.right, low: other.low, live: other.right.liveTotal, at: last.count)
            }
        }
        return (top, tops)
    }

    private static func refresh(_ node: KeyTreeNode, _ low: KeySeparator?, _ high: KeySeparator?) {
        guard !node.isLeaf else { return }
        node.refresh(prefix: shared(low, high), force: true)
        for index in 0..<node.count {
            refresh(node.child(index), node.low(index) ?? low, index + 1 < node.count ? node.low(index + 1) : high)
        }
    }

    // MARK: insertion

    /// Requires that the key is not in the tree.
    mutating func insert(_ ref: KeyRef) {
        guard let split = KeyTree.insert(ref, root, nil, nil) else { return }
        let top = KeyTreeNode.make(level: root.level + 1)
        top.insert(root, low: nil, live: root.liveTotal, at: 0)
        top.insert(split.right, low: split.low, live: split.right.liveTotal, at: 1)
        root = top
    }

    private static func insert(_ ref: KeyRef, _ node: KeyTreeNode, _ low: KeySeparator?, _ high: KeySeparator?) -> Split? {
        if node.isLeaf {
            let index = node.bound(ref.key, after: false)
            guard node.isFull else {
                node.insert(ref, at: index)
                return nil
            }
            return split(node, inserting: ref, at: index, low, high)
        }
        let index = node.childIndex(ref.key)
        let child = node.child(index)
        let childHigh = index + 1 < node.count ? node.low(index + 1) : high
        guard let inner = insert(ref, child, node.low(index) ?? low, childHigh) else {
            if ref.isAlive { node.setLive(index, node.live(index) + 1) }
            return nil
        }
        node.setLive(index, child.liveTotal)
        guard node.isFull else {
            node.insert(inner.right, low: inner.low, live: inner.right.liveTotal, at: index + 1)
            return nil
        }
        return split(node, inserting: inner, at: index + 1, low, high)
    }

    /// Splits a node in half. An insertion at the end splits there, so that keys in ascending order fill their nodes.
    private static func split(_ leaf: KeyTreeNode, inserting ref: KeyRef, at index: Int, _ low: KeySeparator?, _ high: KeySeparator?) -> Split {
        let right = KeyTreeNode.make(level: 0)
        let start = index == leaf.count ? index : leaf.count / 2
        _ = leaf.split(at: start, into: right)
        if index <= start, start < KeyTreeNode.capacity { leaf.insert(ref, at: index) } else { right.insert(ref, at: index - start) }
        let middle = KeySeparator(between: leaf.record(leaf.count - 1).key, and: right.record(0).key)
        leaf.refresh(prefix: shared(low, middle), force: false)
        right.refresh(prefix: shared(middle, high), force: true)
        return Split(low: middle, right: right)
    }

    private static func split(_ node: KeyTreeNode, inserting new: Split, at index: Int, _ low: KeySeparator?, _ high: KeySeparator?) -> Split {
        let right = KeyTreeNode.make(level: node.level)
        let live = new.right.liveTotal
        let middle: KeySeparator
        if index == node.count {
            right.insert(new.right, low: nil, live: live, at: 0)
            middle = new.low
        } else {
            let start = node.count / 2
            guard let up = node.split(at: start, into: right) else { preconditionFailure("an inner node without separators") }
            middle = up
            if index <= start {
                node.insert(new.right, low: new.low, live: live, at: index)
            } else {
                right.insert(new.right, low: new.low, live: live, at: index - start)
            }
        }
        node.refresh(prefix: shared(low, middle), force: false)
        right.refresh(prefix: shared(middle, high), force: true)
        return Split(low: middle, right: right)
    }

    fileprivate static func shared(_ low: KeySeparator?, _ high: KeySeparator?) -> Int {
        guard let low, let high else { return 0 }
        return commonPrefix(low.key, high.key)
    }

    // MARK: removal

    /// Requires that the record is in the tree; it may be alive or not.
    mutating func remove(_ ref: KeyRef) {
        KeyTree.remove(ref, root, nil, nil)
        while !root.isLeaf, root.count == 1 {
            let child = root.child(0)
            root.free()
            root = child
        }
    }

    private static func remove(_ ref: KeyRef, _ node: KeyTreeNode, _ low: KeySeparator?, _ high: KeySeparator?) {
        if node.isLeaf {
            let index = node.bound(ref.key, after: false)
            precondition(index < node.count && node.record(index) == ref, "the key tree lost a key")
            return node.remove(at: index)
        }
        let index = node.childIndex(ref.key)
        let child = node.child(index)
        remove(ref, child, node.low(index) ?? low, index + 1 < node.count ? node.low(index + 1) : high)
        if ref.isAlive { node.setLive(index, node.live(index) - 1) }
        guard child.count < KeyTreeNode.capacity / 4 else { return }
        if !merge(node, index, low, high), index > 0 { _ = merge(node, index - 1, low, high) }
    }

    /// Merges the child at `index` with the one to its right, unless the result would soon be split again.
    private static func merge(_ node: KeyTreeNode, _ index: Int, _ low: KeySeparator?, _ high: KeySeparator?) -> Bool {
        guard index + 1 < node.count, let middle = node.low(index + 1) else { return false }
        let left = node.child(index)
        let right = node.child(index + 1)
        guard left.count + right.count <= KeyTreeNode.capacity * 3 / 4 else { return false }
        let end = index + 2 < node.count ? node.low(index + 2) : high
        left.absorb(right, low: middle)
        node.setLive(index, node.live(index) + node.live(index + 1))
        // The separator moves into the merged node if that is an inner one.
        let isKept = !left.isLeaf && right.count > 0
        left.refresh(prefix: shared(node.low(index) ?? low, end), force: true)
        node.remove(at: index + 1)
        right.free()
        if !isKept { middle.free() }
        return true
    }

    // MARK: live counts

    /// To be called when a key in the tree was deleted (−1) or came to life again (+1).
    mutating func adjustLive(_ ref: KeyRef, by delta: Int) {
        var node = root
        while !node.isLeaf {
            let index = node.childIndex(ref.key)
            node.setLive(index, node.live(index) + delta)
            node = node.child(index)
        }
        node.leafLive += delta
    }

    var liveTotal: Int { root.liveTotal }

    /// Live keys before `key`; all of them for nil.
    func liveCount(before key: RawSpan) -> Int {
        var sum = 0
        var node = root
        while !node.isLeaf {
            let index = node.childIndex(key)
            for left in 0..<index { sum += node.live(left) }
            node = node.child(index)
        }
        let end = node.bound(key, after: false)
        if node.leafLive == node.count { return sum + end }
        for index in 0..<end where node.record(index).isAlive { sum += 1 }
        return sum
    }

    // MARK: iteration

    /// The position of a key, or where it would be inserted. Invalid after insertions and removals.
    struct Position: Equatable {
        var leaf: KeyTreeNode
        var index: Int

        /// The same place for the end of a leaf and the start of the next.
        @inline(__always)
        mutating func normalize() {
            while index == leaf.count, let next = leaf.next { self = Position(leaf: next, index: 0) }
        }

        @inline(__always) var ref: KeyRef { leaf.record(index) }

        @inline(__always)
        mutating func advance() {
            index &+= 1
            normalize()
        }
    }

    var start: Position {
        var node = root
        while !node.isLeaf { node = node.child(0) }
        var position = Position(leaf: node, index: 0)
        position.normalize()
        return position
    }

    var end: Position {
        var node = root
        while !node.isLeaf { node = node.child(node.count - 1) }
        return Position(leaf: node, index: node.count)
    }

    /// The first key ≥ `key`.
    func position(of key: RawSpan) -> Position {
        var node = root
        while !node.isLeaf { node = node.child(node.childIndex(key)) }
        var position = Position(leaf: node, index: node.bound(key, after: false))
        position.normalize()
        return position
    }
}

extension KeyTree.Leaves {
    /// `ref`: the first record that belongs into the new leaf, or has its place there.
    fileprivate mutating func add(_ leaf: KeyTreeNode, from ref: KeyRef) {
        let low = KeySeparator(between: last.record(last.count - 1).key, and: ref.key)
        last.refresh(prefix: KeyTree.shared(others.last?.low, low), force: false)
        others.append(KeyTree.Split(low: low, right: leaf))
        last.next = leaf
        last = leaf
    }

    fileprivate mutating func add(_ following: Self) {
        add(following.first, from: following.first.record(0))
        // Until now this leaf had nothing before it, and so no prefix.
        if let high = following.others.first?.low { last.refresh(prefix: KeyTree.shared(others.last?.low, high), force: false) }
        others += following.others
        last = following.last
    }
}
