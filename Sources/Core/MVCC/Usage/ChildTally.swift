import EtcdBase
import EtcdWire

/// Sums keys, which come in ascending order, by child of a prefix, and decides which children are on the page. Its memory is one page, however many
/// children there are. A member feeds it from the index, and `etcdctl` from ranges of a member that lacks the call.
package struct ChildTally: ~Copyable {
    /// It is to be given the old versions of the keys, and not the present ones.
    let countsHistory: Bool
    private let levels: KeyLevels
    private let order: Usagepb.ChildrenRequest.Order
    private let limit: Int
    private let bytesMax: Int
    private let after: Usagepb.Child?

    /// The child that the last key belongs to. There is none while `keys` is 0.
    private var name = ByteBuffer()
    private var isPrefix = false
    private var keys: Int64 = 0
    private var size: Int64 = 0

    /// A binary heap, whose root is the child that comes last.
    private var page: [Usagepb.Child] = []
    private var pageBytes = 0
    /// The first child that had no room. Later ones must not take room either, or the next page would skip it.
    private var firstLeftOut: Usagepb.Child?
    private var totals = Usagepb.ChildrenResponse()

    /// `isPaged`: false if only the request's limit bounds the page.
    package init(_ request: Usagepb.ChildrenRequest, isPaged: Bool = true) throws(UsageRefusal) {
        try UsageRefusal.check("the limit", request.limit)
        try UsageRefusal.check("the order", Int64(request.order.rawValue), in: 0...3)
        let levels = try KeyLevels(prefixBytes: request.prefix.count, separator: request.separator, depth: request.depth, usualDepth: 1)
        self.init(checked: request, levels, isPaged: isPaged)
    }

    private init(checked request: Usagepb.ChildrenRequest, _ levels: KeyLevels, isPaged: Bool) {
        self.levels = levels
        countsHistory = request.order == .history
        order = countsHistory ? .bytes : request.order
        limit = request.limit == 0 ? .max : Int(request.limit)
        bytesMax = isPaged ? UsagePage.bytesMax : .max
        after = request.after
    }

    /// Returns the effort, as in `UsageCursor`.
    @discardableResult
    package mutating func add(_ key: RawSpan, valueBytes: Int) -> Int {
        var effort = 1
        if !isPrefix || !key.begins(with: name.span) {
            effort += endChild() + key.byteCount >> 8
            let (length, isComplete) = levels.cut(key)
            isPrefix = isComplete
            name.removeAll()
            name.append(key.extracting(first: isComplete ? length ?? 0 : key.byteCount))
        }
        keys += 1
        size += Int64(key.byteCount + valueBytes)
        return effort
    }

    /// To be called once, after the last key. The response lacks the header, the revision and `partial`.
    package mutating func finish() -> Usagepb.ChildrenResponse {
        _ = endChild()
        while !page.isEmpty { totals.children.append(removeLast()) }
        totals.children.reverse()
        totals.more = firstLeftOut != nil
        return totals
    }

    private mutating func endChild() -> Int {
        guard keys > 0 else { return 0 }
        defer { (keys, size) = (0, 0) }
        totals.count += 1
        totals.keys += keys
        totals.size += size
        if let firstLeftOut, compare(keys, size, name.span, with: firstLeftOut) > 0 { return 1 }
        if let after, compare(keys, size, name.span, with: after) <= 0 { return 1 }
        var child = Usagepb.Child()
        (child.name, child.isPrefix, child.keys, child.size) = (name.span.array, isPrefix, keys, size)
        insert(child)
        while page.count > limit || pageBytes > bytesMax && page.count > 1 { firstLeftOut = removeLast() }
        return 16
    }

    /// Negative if the child with these values comes before `other`. Equal numbers are ordered by name.
    @inline(__always)
    private func compare(_ keys: Int64, _ size: Int64, _ name: RawSpan, with other: Usagepb.Child) -> Int {
        if order.rawValue == Usagepb.ChildrenRequest.Order.bytes.rawValue, size != other.size { return size > other.size ? -1 : 1 }
        if order.rawValue == Usagepb.ChildrenRequest.Order.keys.rawValue, keys != other.keys { return keys > other.keys ? -1 : 1 }
        return -other.name.compare(name)
    }

    // MARK: The heap

    private func isBefore(_ first: Int, _ second: Int) -> Bool {
        let child = page[first]
        return compare(child.keys, child.size, child.name.rawSpan, with: page[second]) < 0
    }

    private mutating func insert(_ child: Usagepb.Child) {
        pageBytes += UsagePage.itemBytes + child.name.count
        page.append(child)
        var position = page.count - 1
        while position > 0, isBefore((position - 1) / 2, position) {
            page.swapAt((position - 1) / 2, position)
            position = (position - 1) / 2
        }
    }

    private mutating func removeLast() -> Usagepb.Child {
        page.swapAt(0, page.count - 1)
        let last = page.removeLast()
        pageBytes -= UsagePage.itemBytes + last.name.count
        var position = 0
        while 2 * position + 1 < page.count {
            var below = 2 * position + 1
            if below + 1 < page.count, isBefore(below, below + 1) { below += 1 }
            guard isBefore(position, below) else { break }
            page.swapAt(position, below)
            position = below
        }
        return last
    }
}
