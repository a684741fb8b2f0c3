import CEtcdSystem
import EtcdBase

/// Checks a store's file before LMDB uses it. LMDB trusts every number in the file: with a wrong one it ends the process, reads outside of the
/// file, never comes to an end, or writes over pages that are in use.
///
/// Every page of every tree is looked at once, and every number is checked before it is followed. What the values say does not decide anything here.
/// Branch pages come first, about one in a hundred; they tell the places of the leaves, which `checkLeaves` then takes in the order of the
/// file. Pages that are neither in use nor in the free list are free for long rows.
struct LMDBStructure: ~Escapable {
    let file: RawSpan
    let path: String
    let meta: LMDBMeta
    let map: LMDBMap?
    let receiver: (any RowReceiver)?
    /// Pages of the file up to the last one that LMDB has used.
    let pageCount: Int

    /// A tree, and what was found of it.
    struct Tree {
        let record: LMDBTreeRecord
        /// Where its name is. Nil: the free list or the main tree.
        let name: KeyPlace?
        var found = LMDBTreeRecord.Counts()
    }

    /// The free list, the main tree and the buckets.
    var trees: [Tree]
    static let freeList = 0
    static let main = 1
    private static let treesMax = 1 << 16

    /// A branch page whose children are leaves that are still to be checked.
    private struct Parent {
        /// Nil: the leaf is the root.
        let page: Int?
        let childCount: Int
        let tree: Int
        let range: KeyRange
    }

    private var parents: [Parent] = []
    /// How many leaves they have.
    private(set) var leafCount = 0

    /// What is known of each page: 0, `free`, `inUse`, `value`, or more than that for a leaf that is still to be checked (`claim(leaf:)`).
    var states: [UInt64]
    private static let free: UInt64 = 1
    static let inUse: UInt64 = 2
    /// In use by a long value of a leaf that `checkLeaves` has found.
    static let value: UInt64 = 3
    var isCheckingLeaves = false
    /// Pages of long rows: what the main tree says, and what was found.
    private(set) var statedRowPages = 0
    var foundRowPages = 0
    var rowOverheadBytes: Int = 0

    /// How long rows are verified before `receiver` gets their outlines.
    enum LongRowReading {
        case never
        /// The system reads ahead, and its cache keeps what is needed later.
        case inOrder
        case oneByOne
    }

    var longRowReading = LongRowReading.inOrder
    /// `receiver` has got every row.
    var hasHandedOverAll: Bool
    /// Pages of long values that are in this process's memory: how many, and between which numbers.
    var residentValues = (count: 0, start: Int.max, end: 0)
    /// Free pages that the file is too short for.
    var freeBeyondEnd: [UInt64] = []
    /// One bit for each place in a page where a node can begin.
    var nodeStarts = [UInt64](repeating: 0, count: LMDBFormat.pageBytes / 2 / 64)

    /// `meta`: the state to check. `hasTrees`: false for the free list alone. `map`: what `file` is of; nil if it is in memory. `receiver`: gets
    /// the rows from `checkLeaves`.
    @_lifetime(copy file)
    init(
        _ file: RawSpan, _ meta: LMDBMeta, path: String, hasTrees: Bool = true, of map: LMDBMap? = nil, receiver: (any RowReceiver)? = nil
    ) throws(BackendError) {
        try meta.checkLastPage(fileBytes: file.byteCount, path: path)
        self.file = file
        self.path = path
        self.meta = meta
        self.map = map
        self.receiver = receiver
        hasHandedOverAll = receiver != nil
        pageCount = min(file.byteCount / LMDBFormat.pageBytes, Int(meta.lastPage) + 1)
        trees = [Tree(record: meta.freeList, name: nil), Tree(record: meta.main, name: nil)]
        states = [UInt64](repeating: 0, count: pageCount)
        try walk(Self.freeList)
        guard hasTrees else { return }
        try checkFreeBeyondEnd()
        // The main tree adds the buckets.
        try walk(Self.main)
        var fault: BackendError?
        let rowCount = statedRowCount
        HelperThread.run({ fault = walkBuckets() }, beside: { receiver?.expect(rowCount: rowCount) }, isLong: receiver != nil && rowCount > 1 << 16)
        if let fault { throw fault }
    }

    /// A node has its place in the list of nodes, a header, a key and a checksum.
    private static let rowsInLeafMax = LMDBFormat.pageBytes / (2 + LMDBFormat.nodeHeaderBytes + RevisionKey.byteCount + LMDBSum.byteCount)

    /// What the record of bucket `key` says, before the leaves have confirmed it. 0 if that cannot be true: a receiver takes memory for so many.
    private var statedRowCount: Int {
        guard let counts = rowTree.map({ trees[$0].record.counts }) else { return 0 }
        return counts.entries <= min(counts.leafPages, UInt64(pageCount)) * UInt64(Self.rowsInLeafMax) ? Int(counts.entries) : 0
    }

    /// The tree of bucket `key`.
    var rowTree: Int? { trees.indices.first { trees[$0].name.map { bytes($0).array.elementsEqual(Bucket.key.name.utf8) } == true } }

    /// Returns what is wrong.
    private mutating func walkBuckets() -> BackendError? {
        do throws(BackendError) { for tree in Self.main + 1..<trees.count { try walk(tree) } } catch { return error }
        return nil
    }

    /// For each page whether it is free, or belongs to the free list itself. Looks at nothing else.
    static func pagesOfFreeList(_ file: RawSpan, _ meta: LMDBMeta, path: String) throws(BackendError) -> [Bool] {
        let structure = try LMDBStructure(file, meta, path: path, hasTrees: false)
        return structure.states.map { $0 != 0 }
    }

    func damage(_ reason: String) -> BackendError { .corrupt(path: path, reason: reason) }

    func damage(_ page: Int, _ reason: String) -> BackendError { .corrupt(path: path, reason: "page \(page) \(reason)") }

    /// For messages.
    func name(_ tree: Int) -> String {
        switch tree {
        case Self.freeList: return "the free list"
        case Self.main: return "the list of buckets"
        default:
            guard let name = trees[tree].name else { return "a bucket" }
            return "bucket \(String(decoding: bytes(name).array, as: UTF8.self))"
        }
    }

    // MARK: Pages

    /// Notes that something refers to a page, which nothing else may do.
    @_lifetime(self: copy self)
    private mutating func claim(_ page: UInt64, as state: UInt64, by tree: Int) throws(BackendError) {
        guard page >= 2, page < UInt64(pageCount) else {
            throw damage("it has \(file.byteCount) bytes, and \(name(tree)) refers to page \(page) of \(meta.lastPage)")
        }
        let before = states[Int(page)]
        guard before == 0 else {
            throw damage(Int(page), before == Self.free || state == Self.free ? "is in use, and also free" : "is referred to twice")
        }
        states[Int(page)] = state
    }

    /// A page that the disk cannot read has to show now, and not when its value is used.
    func touch(_ page: Int) {
        unsafe file.withUnsafeBytes { unsafe csystem_touch($0.baseAddress! + page * LMDBFormat.pageBytes) }
    }

    @_lifetime(self: copy self)
    mutating func claim(free page: UInt64) throws(BackendError) { try claim(page, as: Self.free, by: Self.freeList) }

    @_lifetime(self: copy self)
    mutating func claim(inUse page: UInt64, by tree: Int) throws(BackendError) {
        try claim(page, as: isCheckingLeaves ? Self.value : Self.inUse, by: tree)
    }

    // MARK: Trees

    @_lifetime(self: copy self)
    private mutating func walk(_ tree: Int) throws(BackendError) {
        let record = trees[tree].record
        // In a meta page the higher bits are settings of the environment.
        let options = tree == Self.freeList ? record.options & 0x7F : record.options
        guard options == (tree == Self.freeList ? LMDBFormat.freeListOptions : 0) else { throw damage("\(name(tree)) has options \(record.options)") }
        guard record.depth <= LMDBFormat.depthMax, (record.depth == 0) == (record.root == nil) else {
            throw damage("\(name(tree)) has a depth of \(record.depth) and \(record.root == nil ? "no pages" : "pages")")
        }
        guard let root = record.root else { return }
        guard record.depth == 1, tree > Self.main else { return try walk(root, levels: record.depth, tree, KeyRange()) }
        parents.append(Parent(page: nil, childCount: 1, tree: tree, range: KeyRange()))
        try claim(leaf: root, 0, by: tree)
    }

    /// `levels`: so many levels begin with this page, the last of them with leaves.
    @_lifetime(self: copy self)
    private mutating func walk(_ number: UInt64, levels: Int, _ tree: Int, _ range: KeyRange) throws(BackendError) {
        try claim(number, as: Self.inUse, by: tree)
        let file = file
        let page = LMDBPage(Int(number), in: file)
        guard levels > 1 else {
            let count = try checkLeaf(page, tree, range)
            if tree == Self.main { for index in 0..<count { noteSetting(page, page.node(index)) } }
            return
        }
        let count = try checkNodes(of: page, .branch, tree, range)
        trees[tree].found.branchPages += 1
        // The leaves of the main tree and of the free list are needed at once.
        if levels == 2, tree > Self.main {
            parents.append(Parent(page: page.number, childCount: count, tree: tree, range: range))
            for index in 0..<count { try claim(leaf: page.child(index), index, by: tree) }
            return
        }
        for index in 0..<count where page.child(index) < UInt64(pageCount) { map?.expect(Int(page.child(index))) }
        for index in 0..<count { try walk(page.child(index), levels: levels - 1, tree, self.range(of: page, index, count, in: range)) }
    }

    @_lifetime(self: copy self)
    private mutating func noteSetting(_ page: LMDBPage, _ node: Int) {
        guard page.word(node) & 0xFFFF_FFFF_FFFF == 8, page.key(at: node).array.elementsEqual(LMDBEnvironment.rowPagesKey.utf8) else { return }
        statedRowPages = Int(clamping: page.word(page.data(at: node)))
    }

    /// Notes a child of the last parent. A page has fewer than 4,096 nodes.
    @_lifetime(self: copy self)
    private mutating func claim(leaf page: UInt64, _ index: Int, by tree: Int) throws(BackendError) {
        try claim(page, as: UInt64(parents.count) << 12 | UInt64(index), by: tree)
        leafCount += 1
    }

    /// The tree of a leaf that is still to be checked, and the keys that belong into it.
    func place(ofLeaf page: Int) -> (tree: Int, range: KeyRange) {
        let (parent, index) = (parents[Int(states[page] >> 12) - 1], Int(states[page] & 0xFFF))
        guard let number = parent.page else { return (parent.tree, parent.range) }
        return (parent.tree, range(of: LMDBPage(number, in: file), index, parent.childCount, in: parent.range))
    }

    /// The keys that belong below a child. The key of the first child means nothing.
    private func range(of page: LMDBPage, _ index: Int, _ count: Int, in range: KeyRange) -> KeyRange {
        KeyRange(
            start: index == 0 ? range.start : page.keyPlace(at: page.node(index)),
            end: index == count - 1 ? range.end : page.keyPlace(at: page.node(index + 1)))
    }

    /// Returns the number of its nodes.
    @_lifetime(self: copy self)
    mutating func checkLeaf(_ page: LMDBPage, _ tree: Int, _ range: KeyRange) throws(BackendError) -> Int {
        let count = try checkNodes(of: page, .leaf, tree, range)
        trees[tree].found.leafPages += 1
        trees[tree].found.entries += UInt64(count)
        return count
    }

    /// Adds the tree of a bucket, whose record is in the main tree.
    @_lifetime(self: copy self)
    mutating func addBucket(_ name: KeyPlace, recordAt place: Int) throws(BackendError) {
        guard trees.count < Self.treesMax else { throw damage("it has more than \(Self.treesMax - 2) buckets") }
        trees.append(Tree(record: LMDBTreeRecord(file, at: place), name: name))
    }
}
