import EtcdBase

/// The tree of a checkpoint's rows. Memory has its two lowest levels without the rows: 40 bytes for each leaf.
///
/// A leaf that is not outdated has exactly the store's rows up to the next leaf. Outdated leaves are rewritten in ascending order. So a tombstone never
/// goes before the earlier rows of its key, and every state is one that an interrupted compaction of etcd could leave.
struct CheckpointRows {
    struct Branch {
        /// At least one.
        var leaves: [CheckpointLeaf]
        /// Nil if its leaves have changed since it was written.
        var extent: BoltExtent?
    }

    private let file: CheckpointFile
    private var branches: [Branch]
    /// The file has no row from here on.
    private var next: Revision
    private(set) var outdatedLeaves: Int = 0
    /// What remains of them.
    private(set) var outdatedBytes: Int = 0
    /// No earlier branch has one.
    private var firstOutdated: Int = 0

    /// So many fit into a page.
    private static let childrenMax: Int = 119

    init(in file: CheckpointFile, branches: [Branch] = [], next: Revision = .least) {
        self.file = file
        self.branches = branches
        self.next = next
    }

    /// Adds the rows that the store has got since.
    mutating func append(from store: borrowing EngineReader) {
        guard let last = store.lastRow, last >= next else { return }
        if branches.isEmpty { branches = [Branch(leaves: [])] }
        let branch: Int = branches.count - 1
        let count: Int = branches[branch].leaves.count
        let start: Revision = exchange(&next, with: Revision(main: last.main, sub: last.sub + 1))
        if let leaf = branches[branch].leaves.last, !leaf.isOutdated, leaf.wastes(onePartIn: 8) {
            replace(count - 1..<count, of: branch, by: CheckpointLeaf.write(leaf.firstRow..<next, from: store, to: file))
        } else {
            replace(count..<count, of: branch, by: CheckpointLeaf.write(start..<next, from: store, to: file))
        }
    }

    private mutating func replace(_ places: Range<Int>, of branch: Int, by leaves: [CheckpointLeaf]) {
        for place in places {
            change(place, of: branch) { $0.isOutdated = false }
            file.retire(branches[branch].leaves[place].extent)
        }
        retirePage(of: branch)
        branches[branch].leaves.replaceSubrange(places, with: leaves)
        if branches[branch].leaves.isEmpty { branches.remove(at: branch) }
    }

    private mutating func retirePage(of branch: Int) { if let extent = branches[branch].extent.take() { file.retire(extent) } }

    /// The revisions for which these leaves stand.
    private func range(_ places: Range<Int>, of branch: Int) -> Range<Revision> {
        let leaves: [CheckpointLeaf] = branches[branch].leaves
        let following: CheckpointLeaf? = leaves[places.upperBound...].first ?? branches[(branch + 1)...].first?.leaves[0]
        return leaves[places.lowerBound].firstRow..<(following?.firstRow ?? next)
    }

    /// The pages of the branch that has this row, and where the next branch begins.
    func pages(around row: Revision) -> (extents: [BoltExtent], next: Revision?) {
        guard !branches.isEmpty else { return ([], nil) }
        let branch: Int = Self.lastPlace(of: branches.count) { branches[$0].leaves[0].firstRow <= row } ?? 0
        let extents: [BoltExtent] = branches[branch].leaves.map(\.extent) + [branches[branch].extent].compactMap(\.self)
        return (extents, branches[(branch + 1)...].first?.leaves[0].firstRow)
    }

    // MARK: Marking leaves

    private mutating func change(_ place: Int, of branch: Int, _ body: (inout CheckpointLeaf) -> Void) {
        var leaf: CheckpointLeaf = branches[branch].leaves[place]
        if leaf.isOutdated {
            outdatedLeaves -= 1
            outdatedBytes -= leaf.remainingBytes
        }
        body(&leaf)
        if leaf.isOutdated {
            outdatedLeaves += 1
            outdatedBytes += leaf.remainingBytes
            firstOutdated = min(firstOutdated, branch)
        }
        branches[branch].leaves[place] = leaf
    }

    private mutating func noteDeleted(_ count: Int, at place: Int, of branch: Int) {
        change(place, of: branch) { leaf in
            leaf.deletedRows = UInt16(clamping: Int(leaf.deletedRows) + count)
            leaf.isOutdated = true
        }
    }

    mutating func noteDeleted(_ row: Revision) {
        guard let branch = Self.lastPlace(of: branches.count, where: { branches[$0].leaves[0].firstRow <= row }),
            let place = Self.lastPlace(of: branches[branch].leaves.count, where: { branches[branch].leaves[$0].firstRow <= row })
        else { return }
        noteDeleted(1, at: place, of: branch)
    }

    /// A binary search.
    private static func lastPlace(of count: Int, where holds: (Int) -> Bool) -> Int? {
        var rest: Range<Int> = 0..<count
        while !rest.isEmpty {
            let middle: Int = rest.lowerBound + rest.count / 2
            rest = holds(middle) ? middle + 1..<rest.upperBound : rest.lowerBound..<middle
        }
        return rest.lowerBound > 0 ? rest.lowerBound - 1 : nil
    }

    /// Finds what the store has compacted since the file was written. False if the store has rows that the file has dropped.
    mutating func noteDeletions(in store: borrowing EngineReader) -> Bool {
        guard Self.countRows(in: .least..<branches[0].leaves[0].firstRow, of: store) == 0 else { return false }
        for branch in branches.indices {
            for place in branches[branch].leaves.indices {
                let remaining: Int = Self.countRows(in: range(place..<place + 1, of: branch), of: store)
                let deleted: Int = Int(branches[branch].leaves[place].rowCount) - remaining
                guard deleted >= 0 else { return false }
                if deleted > 0 { noteDeleted(deleted, at: place, of: branch) }
            }
        }
        return true
    }

    private static func countRows(in range: Range<Revision>, of store: borrowing EngineReader) -> Int {
        var count: Int = 0
        _ = store.scanRows(from: range.lowerBound, before: range.upperBound, .length) { _, _, _, _ in
            count += 1
            return true
        }
        return count
    }

    /// Has all pages from `end` on written again, at the first free places.
    mutating func vacate(from end: Int) {
        for branch in branches.indices {
            if let extent = branches[branch].extent, extent.pages.upperBound > end { retirePage(of: branch) }
            for place in branches[branch].leaves.indices where branches[branch].leaves[place].extent.pages.upperBound > end {
                change(place, of: branch) { $0.isOutdated = true }
            }
        }
    }

    // MARK: Rewriting leaves

    /// Writes about `bytesMax`. Returns the bytes of the leaves that it has replaced.
    mutating func rewriteOutdated(from store: borrowing EngineReader, bytesMax: Int) -> Int {
        var bytesLeft: Int = bytesMax
        var replacedBytes: Int = 0
        while outdatedLeaves > 0, bytesLeft > 0 {
            let branch: Int = firstOutdated
            guard let first = branches[branch].leaves.firstIndex(where: \.isOutdated) else {
                firstOutdated += 1
                continue
            }
            guard gainsFromRewrite(branches[branch].leaves[first]) else {
                change(first, of: branch) { $0.isOutdated = false }
                continue
            }
            let places: Range<Int> = Self.run(from: first, in: branches[branch].leaves, bytesLeft: &bytesLeft)
            replacedBytes += branches[branch].leaves[places].reduce(0) { $0 + $1.extent.byteCount }
            replace(places, of: branch, by: CheckpointLeaf.write(range(places, of: branch), from: store, to: file))
        }
        return replacedBytes
    }

    private func gainsFromRewrite(_ leaf: CheckpointLeaf) -> Bool {
        if leaf.deletedRows > 0 { return true }
        let pagesOfRow: Int = BoltFormat.pageCount(ofBytes: leaf.extent.byteCount / Int(leaf.rowCount))
        return file.free.place(for: pagesOfRow) ?? .max < leaf.extent.first
    }

    /// Outdated leaves that follow each other, with their sparse neighbours.
    private static func run(from first: Int, in leaves: [CheckpointLeaf], bytesLeft: inout Int) -> Range<Int> {
        var end: Int = first
        while bytesLeft > 0, end < leaves.count, leaves[end].isOutdated || leaves[end].wastes(onePartIn: 3) {
            bytesLeft -= BoltFormat.elementBytes + leaves[end].remainingBytes
            end += 1
        }
        let takesPrevious: Bool = first > 0 && leaves[first - 1].wastes(onePartIn: 3)
        return (takesPrevious ? first - 1 : first)..<end
    }

    // MARK: Branches

    /// Writes the lowest branches that have changed, and gives all of that level to `tree`, which writes the levels above.
    mutating func addBranches(to tree: inout BoltTreeWriter, in pages: inout BoltPageWriter) throws(BackendError) {
        rebalance()
        for branch in branches.indices {
            let leaves: [CheckpointLeaf] = branches[branch].leaves
            if branches[branch].extent == nil, leaves.count > 1 {
                let body: ByteBuffer = BoltTreeWriter.branchBody(leaves.map { ($0.key, UInt64($0.extent.first)) })
                branches[branch].extent = file.write(flags: BoltFormat.branchFlag, count: leaves.count, bodyBytes: body.count) {
                    $0.append(body.span)
                }
            }
            let top: BoltExtent = branches[branch].extent ?? leaves[0].extent
            try tree.addChild(leaves[0].key, UInt64(top.first), level: 0, to: &pages)
        }
    }

    /// Joins small branches that have changed with a neighbour, and splits large ones. bbolt panics when it rebalances an only child.
    private mutating func rebalance() {
        func isSmall(_ branch: Branch) -> Bool { branch.extent == nil && branch.leaves.count < Self.childrenMax / 4 }
        var joined: [Branch] = []
        for branch in branches {
            guard let previous = joined.last, isSmall(previous) || isSmall(branch) else {
                joined.append(branch)
                continue
            }
            for case let extent? in [previous.extent, branch.extent] { file.retire(extent) }
            joined[joined.count - 1] = Branch(leaves: previous.leaves + branch.leaves)
        }
        branches = joined.flatMap { branch -> [Branch] in
            let count: Int = branch.leaves.count
            guard branch.extent == nil, count > Self.childrenMax else { return [branch] }
            let parts: Int = (count + Self.childrenMax - 1) / Self.childrenMax
            return (0..<parts).map { Branch(leaves: Array(branch.leaves[count * $0 / parts..<count * ($0 + 1) / parts])) }
        }
        firstOutdated = 0
    }
}
