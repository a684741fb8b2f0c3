import EtcdBase

/// The content of single pages. These functions see every key of the store, so that they allocate nothing.
extension LMDBStructure {
    /// A key, by its place in the file.
    struct KeyPlace {
        let place: Int
        let count: Int
    }

    /// The keys from `start` before `end`, where there are such bounds.
    struct KeyRange {
        var start: KeyPlace?
        var end: KeyPlace?
    }

    private func word(_ place: Int) -> UInt64 { unsafe file.unsafeLoadUnaligned(fromUncheckedByteOffset: place, as: UInt64.self) }

    @_lifetime(copy self)
    func bytes(_ key: KeyPlace) -> RawSpan { file._extracting(unchecked: key.place, count: key.count) }

    /// Checks a page of a tree, and returns the number of its nodes. Their keys must ascend within `range`, and the nodes must fill the page's
    /// end without gaps: LMDB moves them when it writes.
    @_lifetime(self: copy self)
    mutating func checkNodes(of page: LMDBPage, _ kind: LMDBFormat.PageKind, _ tree: Int, _ range: KeyRange) throws(BackendError) -> Int {
        let (number, listEnd, nodesStart) = (page.number, page.half(12), page.half(14))
        guard page.word(0) == UInt64(number), page.half(10) == Int(kind.rawValue) else {
            throw damage(number, "is in \(name(tree)) as a \(kind), and says that it is page \(page.word(0)) of kind \(page.half(10))")
        }
        let count = (listEnd - LMDBFormat.headerBytes) / 2
        guard listEnd & 1 == 0, listEnd <= nodesStart, nodesStart <= LMDBFormat.pageBytes, count >= (kind == .leaf ? 1 : 2) else {
            throw damage(number, "has a list of nodes up to byte \(listEnd), and nodes from byte \(nodesStart)")
        }
        // The processor loads the keys of all nodes at once, instead of one after the other. The next page is usually the next one to be checked.
        for index in 0..<count { page.prefetch(page.node(index), count: 25) }
        page.prefetch(LMDBFormat.pageBytes, count: 1)
        // Nodes that were added in the order of their keys lie behind each other, from the page's end backwards.
        var (isInOrder, lastStart, sum) = (true, LMDBFormat.pageBytes, 0)
        let firstKey = kind == .leaf ? 0 : 1
        for index in 0..<count {
            let place = page.node(index)
            guard place >= nodesStart, place & 1 == 0, place <= LMDBFormat.pageBytes - LMDBFormat.nodeHeaderBytes else {
                throw damage(number, "has node \(index) at byte \(place)")
            }
            let header = page.word(place)
            let (keyBytes, size) = (Int(header >> 48), nodeBytes(header, kind))
            guard keyBytes <= LMDBFormat.keyBytesMax, size <= LMDBFormat.nodeBytesMax, place + size <= LMDBFormat.pageBytes else {
                throw damage(number, "has node \(index) at byte \(place) with \(size) bytes, \(keyBytes) of them for the key")
            }
            if index >= firstKey {
                guard keyBytes > 0 else { throw damage(number, "has node \(index) without a key") }
                var order = -1
                if index > firstKey {
                    order = try compare(page.key(at: lastStart), page.key(at: place), number, tree)
                } else if let start = range.start {
                    order = try compare(bytes(start), page.key(at: place), number, tree)
                }
                guard order < 0 || (order == 0 && index == 0) else { throw damage(number, "has node \(index) out of order") }
            }
            if kind == .leaf, header & 0xFFFF_0000_0000 != 0 || tree == Self.freeList { try checkData(of: page, index, header, tree) }
            if place + size != lastStart { isInOrder = false }
            lastStart = place
            sum += size
        }
        guard sum == LMDBFormat.pageBytes - nodesStart, isInOrder || isFilled(page, kind, count) else {
            throw damage(number, "has nodes that overlap")
        }
        if let end = range.end, try compare(page.key(at: lastStart), bytes(end), number, tree) >= 0 {
            throw damage(number, "has keys that belong into the next page")
        }
        return count
    }

    /// With its header and key, rounded up to an even number.
    private func nodeBytes(_ header: UInt64, _ kind: LMDBFormat.PageKind) -> Int {
        var bytes = LMDBFormat.nodeHeaderBytes + Int(header >> 48)
        if kind == .leaf { bytes += header & 0x1_0000_0000 != 0 ? 8 : Int(header & 0xFFFF_FFFF) }
        return (bytes + 1) & ~1
    }

    /// The free list has numbers as keys.
    private func compare(_ a: RawSpan, _ b: RawSpan, _ page: Int, _ tree: Int) throws(BackendError) -> Int {
        guard tree == Self.freeList else { return a.compare(b) }
        guard a.byteCount == 8, b.byteCount == 8 else { throw damage(page, "of the free list has keys of \(a.byteCount) and \(b.byteCount) bytes") }
        let (a, b) = (a.loadLittleEndian64(at: 0), b.loadLittleEndian64(at: 0))
        return a < b ? -1 : a == b ? 0 : 1
    }

    /// Whether each node ends where another one begins, or with the page. Together with the sum of their sizes this means that none overlap.
    @_lifetime(self: copy self)
    private mutating func isFilled(_ page: LMDBPage, _ kind: LMDBFormat.PageKind, _ count: Int) -> Bool {
        for index in nodeStarts.indices { nodeStarts[index] = 0 }
        for index in 0..<count {
            let half = page.node(index) / 2
            nodeStarts[half >> 6] |= 1 << UInt64(half & 63)
        }
        for index in 0..<count {
            let place = page.node(index)
            let half = (place + nodeBytes(page.word(place), kind)) / 2
            guard half == LMDBFormat.pageBytes / 2 || nodeStarts[half >> 6] & (1 << UInt64(half & 63)) != 0 else { return false }
        }
        return true
    }

    // MARK: Data

    /// Data that refers to other pages.
    @_lifetime(self: copy self)
    private mutating func checkData(of page: LMDBPage, _ index: Int, _ header: UInt64, _ tree: Int) throws(BackendError) {
        let node = page.node(index)
        let key = page.keyPlace(at: node)
        var place = key.place + key.count
        let byteCount = Int(header & 0xFFFF_FFFF)
        switch LMDBFormat.DataKind(rawValue: UInt16(truncatingIfNeeded: header >> 32)) {
        case .inNode: break
        case .longValue: place = try checkLongValue(page.word(page.data(at: node)), byteCount, tree)
        case .treeRecord where tree == Self.main && byteCount == LMDBTreeRecord.byteCount: try addBucket(key, recordAt: place)
        case .treeRecord, nil: throw damage(page.number, "has node \(index) with data of kind \(header >> 32 & 0xFFFF) and \(byteCount) bytes")
        }
        if tree == Self.freeList { try checkFreePages(key, at: place, byteCount) }
    }

    /// Returns the place of the value.
    @_lifetime(self: copy self)
    private mutating func checkLongValue(_ first: UInt64, _ byteCount: Int, _ tree: Int) throws(BackendError) -> Int {
        try claim(inUse: first, by: tree)
        let start = Int(first) * LMDBFormat.pageBytes
        let header = word(start + 8)
        let pages = header >> 32
        // It may have more than it needs.
        let needed = (LMDBFormat.headerBytes + byteCount + LMDBFormat.pageBytes - 1) / LMDBFormat.pageBytes
        guard word(start) == first, UInt16(truncatingIfNeeded: header >> 16) == LMDBFormat.PageKind.longValue.rawValue, pages >= needed else {
            throw damage(Int(first), "does not begin a value of \(byteCount) bytes, as \(name(tree)) says")
        }
        for page in first + 1..<first + pages {
            try claim(inUse: page, by: tree)
            if page < first + UInt64(needed) { touch(Int(page)) }
        }
        trees[tree].found.longValuePages += pages
        noteResident(Int(first)..<Int(first) + needed)
        return start + LMDBFormat.headerBytes
    }

    /// The number of pages, then the pages, descending. The record may be longer than that.
    @_lifetime(self: copy self)
    private mutating func checkFreePages(_ transaction: KeyPlace, at place: Int, _ byteCount: Int) throws(BackendError) {
        // `checkNodes` has only compared the key if there are others.
        guard transaction.count == 8, word(transaction.place) > 0, word(transaction.place) <= meta.transaction, byteCount >= 8,
            word(place) < UInt64(byteCount / 8)
        else { throw damage("the free list has a record of \(byteCount) bytes that is malformed") }
        var previous = meta.lastPage + 1
        for index in 0..<Int(word(place)) {
            let page = word(place + 8 + 8 * index)
            guard page < previous else { throw damage("the free list has page \(page) after page \(previous)") }
            previous = page
            if page < UInt64(pageCount) { try claim(free: page) } else { freeBeyondEnd.append(page) }
        }
    }

    /// Only free pages may lie behind the file's end.
    mutating func checkFreeBeyondEnd() throws(BackendError) {
        freeBeyondEnd.sort()
        guard freeBeyondEnd.elementsEqual(UInt64(pageCount)..<meta.lastPage + 1) else {
            throw damage("it has \(file.byteCount) bytes, and its last page is \(meta.lastPage)")
        }
    }
}
