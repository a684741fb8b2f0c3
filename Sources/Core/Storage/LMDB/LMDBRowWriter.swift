import EtcdBase

/// Makes the file of a store that has rows and nothing else yet. From then on LMDB writes to it, as to any other.
///
/// Rows come in the order of their revisions, so that each page can be written when it is full, and never again. With LMDB a restore of a million keys takes
/// a quarter longer.
struct LMDBRowWriter: ~Copyable {
    private let file: NewFileWriter
    /// Two buffers of this size take turns. A running member may have little memory to spare.
    private let pendingBytesMax: Int
    /// Pages that are not in the file yet.
    private var pages = ByteBuffer()
    /// Number of the first of them. The first two pages of the file are written last.
    private var firstPending: UInt64 = 2
    private var leaf = Nodes()
    /// Of `leaf`.
    private var firstKey = RevisionKey(.least)
    /// Pages that have no parent yet, by level: first the leaves.
    private var orphans: [[Child]] = []
    private var counts = LMDBTreeRecord.Counts()
    /// Full leaves that wait for more, with their first keys. Between long rows each would cost a start a request to the disk.
    private var heldLeaves = ByteBuffer()
    private var heldKeys: [RevisionKey] = []
    private var rowPageCount = 0
    private(set) var rowOverheadBytes: Int = 0
    /// Their pages stay holes.
    var omitsLongRows = false

    private struct Child {
        /// The first one below this page.
        var key: RevisionKey
        let page: UInt64
    }

    private static let heldLeavesMax = 256
    private static let childrenMax =
        (LMDBFormat.pageBytes - LMDBFormat.headerBytes) / (2 + LMDBFormat.nodeHeaderBytes + RevisionKey.byteCount + 1)

    init(_ path: String, _ pace: WritingPace = .full) throws(BackendError) {
        self.init(try NewFileWriter(path, pace), pendingBytesMax: pace == .polite ? 1 << 20 : 4 << 20)
    }

    private init(_ file: consuming NewFileWriter, pendingBytesMax: Int) {
        self.file = file
        self.pendingBytesMax = pendingBytesMax
    }

    private var nextPage: UInt64 { firstPending + UInt64(pages.count / LMDBFormat.pageBytes) }

    /// Of the file so far.
    var byteCount: Int { Int(nextPage) * LMDBFormat.pageBytes }

    /// Requires a revision above all earlier ones.
    mutating func append(_ revision: Revision, tombstone: Bool, _ row: RawSpan) throws(BackendError) {
        var key = RevisionKey(revision, tombstone: tombstone)
        if let value = LongRow.value(of: row), !LongRow.imitatesLeaf(row, at: Int(nextPage)) { return try appendLongRow(key, row, value: value) }
        let sum = key.withSpan { LMDBSum.of(.key, $0, row) }
        let byteCount = row.byteCount + LMDBSum.byteCount
        let isLong = LMDBFormat.nodeHeaderBytes + key.byteCount + byteCount > LMDBFormat.nodeBytesMax
        let place = isLong ? try appendLongValue(row, sum) : 0
        try beginNode(key, isLong ? .longValue : .inNode, byteCount: byteCount)
        if isLong {
            leaf.bytes.append(littleEndian: place)
        } else {
            leaf.bytes.append(row)
            leaf.bytes.append(bigEndian: sum)
        }
        leaf.end()
    }

    private mutating func appendLongRow(_ key: RevisionKey, _ row: RawSpan, value: ByteRange) throws(BackendError) {
        if pages.count >= (omitsLongRows ? 1 : pendingBytesMax) { try flush() }
        var key = key
        var head = ByteBuffer(capacity: 256)
        let (first, count) = (Int(nextPage), LongRow.pageCount(ofBytes: row.byteCount))
        key.withSpan { LongRow.makeHead($0, row, value: value, firstPage: first, in: &head) }
        if omitsLongRows {
            firstPending += UInt64(count)
        } else {
            pages.append(row)
            pages.append(zeros: count * LMDBFormat.pageBytes - row.byteCount)
        }
        rowPageCount += count
        rowOverheadBytes += LongRow.overheadBytes(ofRow: row.byteCount, value: value.count)
        try beginNode(key, .inNode, byteCount: head.count)
        leaf.bytes.append(head.span)
        leaf.end()
    }

    /// The data has to follow.
    @inline(__always)
    private mutating func beginNode(_ key: RevisionKey, _ kind: LMDBFormat.DataKind, byteCount: Int) throws(BackendError) {
        var key = key
        if !leaf.hasRoom(for: LMDBFormat.nodeHeaderBytes + key.byteCount + (kind == .longValue ? 8 : byteCount)) { try writeLeaf() }
        if leaf.isEmpty { firstKey = key }
        leaf.begin(kind, key: key.byteCount, data: byteCount)
        key.withSpan { leaf.bytes.append($0) }
        counts.entries += 1
    }

    /// Completes the file without a sync.
    consuming func finish() throws(BackendError) {
        let rows = try finishTree()
        var list = Bucket.allCases.map { bucket in
            let record = bucket == .key ? rows : LMDBTreeRecord(options: 0, depth: 0, counts: .init(), root: nil)
            return (name: bucket.name, kind: LMDBFormat.DataKind.treeRecord, data: record.words.flatMap(Self.bytes))
        }
        for (key, value) in LMDBEnvironment.settings(rowPageCount: rowPageCount) { list.append((key, .inNode, value)) }
        list = list.ordered { Array($0.name.utf8).lexicographicallyPrecedes(Array($1.name.utf8)) }
        var main = Nodes()
        for (name, kind, data) in list {
            main.begin(kind, key: name.utf8.count, data: data.count)
            main.bytes.append(name)
            main.bytes.append(data)
            main.end()
        }
        let root = nextPage
        main.append(to: &pages, as: root, .leaf)
        try flush()
        let record = LMDBTreeRecord(options: 0, depth: 1, counts: .init(leafPages: 1, entries: UInt64(list.count)), root: root)
        for words in [LMDBMeta.words(page: 0), LMDBMeta.words(page: 1, main: record, lastPage: root, transaction: 1)] {
            pages.append(words.flatMap(Self.bytes))
        }
        try file.write(pages.span, at: 0)
    }

    private static func bytes(_ word: UInt64) -> [UInt8] { (0..<8).map { UInt8(truncatingIfNeeded: word >> UInt64(8 * $0)) } }

    // MARK: Pages

    /// Returns the number of its first page.
    private mutating func appendLongValue(_ row: RawSpan, _ sum: UInt32) throws(BackendError) -> UInt64 {
        if pages.count >= pendingBytesMax { try flush() }
        let page = nextPage
        let byteCount = LMDBFormat.headerBytes + row.byteCount + LMDBSum.byteCount
        let count = (byteCount + LMDBFormat.pageBytes - 1) / LMDBFormat.pageBytes
        pages.append(littleEndian: page)
        pages.append(littleEndian: UInt64(LMDBFormat.PageKind.longValue.rawValue) << 16 | UInt64(count) << 32)
        pages.append(row)
        pages.append(bigEndian: sum)
        pages.append(zeros: count * LMDBFormat.pageBytes - byteCount)
        counts.longValuePages += UInt64(count)
        return page
    }

    private mutating func writeLeaf() throws(BackendError) {
        if rowPageCount == 0 {
            let page = nextPage
            leaf.append(to: &pages, as: page, .leaf)
            addChild(Child(key: firstKey, page: page), level: 0)
        } else {
            leaf.append(to: &heldLeaves, as: 0, .leaf)
            heldKeys.append(firstKey)
            if heldKeys.count == Self.heldLeavesMax { writeHeldLeaves() }
        }
        leaf.removeAll()
        counts.leafPages += 1
        if pages.count >= pendingBytesMax { try flush() }
    }

    private mutating func writeHeldLeaves() {
        var leaves = exchange(&heldLeaves, with: ByteBuffer())
        for (index, key) in heldKeys.enumerated() {
            let page = nextPage
            pages.append(littleEndian: page)
            pages.append(leaves.span._extracting(unchecked: index * LMDBFormat.pageBytes + 8, count: LMDBFormat.pageBytes - 8))
            addChild(Child(key: key, page: page), level: 0)
        }
        leaves.removeAll()
        heldLeaves = leaves
        heldKeys.removeAll(keepingCapacity: true)
    }

    private mutating func flush() throws(BackendError) {
        let offset = Int(firstPending) * LMDBFormat.pageBytes
        firstPending = nextPage
        try file.begin(writing: &pages, at: offset)
        pages.removeAll(keepingCapacity: pages.capacity <= 4 * pendingBytesMax)
    }

    // MARK: The tree

    private mutating func addChild(_ child: Child, level: Int) {
        if level == orphans.count { orphans.append([]) }
        if orphans[level].count == Self.childrenMax {
            // LMDB wants at least two children on each page, so that one stays for the next.
            let last = orphans[level].removeLast()
            writeBranch(level)
            orphans[level].append(last)
        }
        orphans[level].append(child)
    }

    /// Makes a page for all orphans of a level.
    private mutating func writeBranch(_ level: Int) {
        var nodes = Nodes()
        for (index, child) in orphans[level].enumerated() {
            var key = child.key
            // The key of the first child means nothing.
            nodes.begin(child: child.page, key: index == 0 ? 0 : key.byteCount)
            if index > 0 { key.withSpan { nodes.bytes.append($0) } }
            nodes.end()
        }
        let branch = Child(key: orphans[level][0].key, page: nextPage)
        nodes.append(to: &pages, as: branch.page, .branch)
        counts.branchPages += 1
        orphans[level] = []
        addChild(branch, level: level + 1)
    }

    private mutating func finishTree() throws(BackendError) -> LMDBTreeRecord {
        guard counts.entries > 0 else { return LMDBTreeRecord(options: 0, depth: 0, counts: counts, root: nil) }
        try writeLeaf()
        writeHeldLeaves()
        var level = 0
        while level < orphans.count - 1 || orphans[level].count > 1 {
            writeBranch(level)
            level += 1
        }
        return LMDBTreeRecord(options: 0, depth: level + 1, counts: counts, root: orphans[level][0].page)
    }
}

/// The nodes of a page, in the order of their keys.
private struct Nodes: ~Copyable {
    var bytes = ByteBuffer(capacity: LMDBFormat.pageBytes)
    /// Where each node ends.
    private var ends: [Int] = []

    var isEmpty: Bool { ends.isEmpty }

    func hasRoom(for byteCount: Int) -> Bool {
        LMDBFormat.headerBytes + 2 * (ends.count + 1) + bytes.count + byteCount <= LMDBFormat.pageBytes
    }

    /// The key and the data have to follow.
    mutating func begin(_ kind: LMDBFormat.DataKind, key: Int, data: Int) {
        bytes.append(littleEndian: UInt64(data) | UInt64(kind.rawValue) << 32 | UInt64(key) << 48)
    }

    mutating func begin(child page: UInt64, key: Int) { bytes.append(littleEndian: page | UInt64(key) << 48) }

    /// A node has an even length.
    mutating func end() {
        if bytes.count & 1 == 1 { bytes.append(0) }
        ends.append(bytes.count)
    }

    mutating func removeAll() {
        bytes.removeAll()
        ends.removeAll(keepingCapacity: true)
    }

    /// The first node comes last, as LMDB adds them.
    func append(to pages: inout ByteBuffer, as page: UInt64, _ kind: LMDBFormat.PageKind) {
        let listEnd = LMDBFormat.headerBytes + 2 * ends.count
        let start = LMDBFormat.pageBytes - bytes.count
        pages.append(littleEndian: page)
        pages.append(littleEndian: UInt64(kind.rawValue) << 16 | UInt64(listEnd) << 32 | UInt64(start) << 48)
        for end in ends { pages.append(littleEndian: UInt16(LMDBFormat.pageBytes - end)) }
        pages.append(zeros: start - listEnd)
        for index in ends.indices.reversed() {
            let start = index == 0 ? 0 : ends[index - 1]
            pages.append(bytes.span._extracting(unchecked: start, count: ends[index] - start))
        }
    }
}
