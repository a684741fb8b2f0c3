import Base
import CSystem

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

    private func half(_ place: Int) -> Int { Int(unsafe file.unsafeLoadUnaligned(fromUncheckedByteOffset: place, as: UInt16.self)) }

    private func word(_ place: Int) -> UInt64 { unsafe file.unsafeLoadUnaligned(fromUncheckedByteOffset: place, as: UInt64.self) }

    @_lifetime(copy self)
    func bytes(_ key: KeyPlace) -> RawSpan { file._extracting(unchecked: key.place, count: key.count) }

    /// The place of a node in the file. Requires that the page's nodes were checked, as do the two functions below.
    private func node(of page: Int, _ index: Int) -> Int {
        let start = page * LMDBFormat.pageBytes
        return start + half(start + LMDBFormat.headerBytes + 2 * index)
    }

    func key(of page: Int, _ index: Int) -> KeyPlace {
        let node = node(of: page, index)
        return KeyPlace(place: node + LMDBFormat.nodeHeaderBytes, count: half(node + 6))
    }

    func child(of page: Int, _ index: Int) -> UInt64 { word(node(of: page, index)) & 0xFFFF_FFFF_FFFF }

    /// Checks a page of a tree, and returns the number of its nodes. Their keys must ascend within `range`, and the nodes must fill the page's
    /// end without gaps: LMDB moves them when it writes.
    mutating func checkNodes(of page: Int, _ kind: LMDBFormat.PageKind, _ tree: Int, _ range: KeyRange) throws(BackendError) -> Int {
        let start = page * LMDBFormat.pageBytes
        let (listEnd, nodesStart) = (half(start + 12), half(start + 14))
        guard word(start) == UInt64(page), half(start + 10) == Int(kind.rawValue) else {
            throw damage(page, "is in \(name(tree)) as a \(kind), and says that it is page \(word(start)) of kind \(half(start + 10))")
        }
        let count = (listEnd - LMDBFormat.headerBytes) / 2
        guard listEnd & 1 == 0, listEnd <= nodesStart, nodesStart <= LMDBFormat.pageBytes, count >= (kind == .leaf ? 1 : 2) else {
            throw damage(page, "has a list of nodes up to byte \(listEnd), and nodes from byte \(nodesStart)")
        }
        prefetch(page, count)
        var previous = range.start
        // Nodes that were added in the order of their keys lie behind each other, from the page's end backwards.
        var (isInOrder, lastStart, sum) = (true, LMDBFormat.pageBytes, 0)
        for index in 0..<count {
            let place = half(start + LMDBFormat.headerBytes + 2 * index)
            guard place >= nodesStart, place & 1 == 0, place <= LMDBFormat.pageBytes - LMDBFormat.nodeHeaderBytes else {
                throw damage(page, "has node \(index) at byte \(place)")
            }
            let header = word(start + place)
            let key = KeyPlace(place: start + place + LMDBFormat.nodeHeaderBytes, count: Int(header >> 48))
            let size = nodeBytes(header, kind)
            guard key.count <= LMDBFormat.keyBytesMax, size <= LMDBFormat.nodeBytesMax, place + size <= LMDBFormat.pageBytes else {
                throw damage(page, "has node \(index) at byte \(place) with \(size) bytes, \(key.count) of them for the key")
            }
            if index > 0 || kind == .leaf {
                guard key.count > 0 else { throw damage(page, "has node \(index) without a key") }
                if let previous {
                    let order = try compare(previous, key, page, tree)
                    guard order < 0 || (order == 0 && index == 0) else { throw damage(page, "has node \(index) out of order") }
                }
                previous = key
            }
            if kind == .leaf, header & 0xFFFF_0000_0000 != 0 || tree == Self.freeList { try checkData(of: page, index, key, header, tree) }
            if place + size != lastStart { isInOrder = false }
            lastStart = place
            sum += size
        }
        guard sum == LMDBFormat.pageBytes - nodesStart, isInOrder || isFilled(page, kind, count) else {
            throw damage(page, "has nodes that overlap")
        }
        if let end = range.end, let previous, try compare(previous, end, page, tree) >= 0 {
            throw damage(page, "has keys that belong into the next page")
        }
        return count
    }

    /// Has the processor load the keys of all nodes at once, instead of one after the other.
    private func prefetch(_ page: Int, _ count: Int) {
        unsafe file.withUnsafeBytes { bytes in
            let start = unsafe bytes.baseAddress! + page * LMDBFormat.pageBytes
            for index in 0..<count {
                let node = unsafe start + half(page * LMDBFormat.pageBytes + LMDBFormat.headerBytes + 2 * index)
                unsafe csystem_prefetch(node)
                unsafe csystem_prefetch(node + 24)
            }
            // The next page is usually the next one to be checked.
            unsafe csystem_prefetch(start + LMDBFormat.pageBytes)
        }
    }

    /// With its header and key, rounded up to an even number.
    private func nodeBytes(_ header: UInt64, _ kind: LMDBFormat.PageKind) -> Int {
        var bytes = LMDBFormat.nodeHeaderBytes + Int(header >> 48)
        if kind == .leaf { bytes += header & 0x1_0000_0000 != 0 ? 8 : Int(header & 0xFFFF_FFFF) }
        return (bytes + 1) & ~1
    }

    /// The free list has numbers as keys.
    private func compare(_ a: KeyPlace, _ b: KeyPlace, _ page: Int, _ tree: Int) throws(BackendError) -> Int {
        guard tree == Self.freeList else { return bytes(a).compare(bytes(b)) }
        guard a.count == 8, b.count == 8 else { throw damage(page, "of the free list has keys of \(a.count) and \(b.count) bytes") }
        let (a, b) = (word(a.place), word(b.place))
        return a < b ? -1 : a == b ? 0 : 1
    }

    /// Whether each node ends where another one begins, or with the page. Together with the sum of their sizes this means that none overlap.
    private mutating func isFilled(_ page: Int, _ kind: LMDBFormat.PageKind, _ count: Int) -> Bool {
        let start = page * LMDBFormat.pageBytes
        for index in nodeStarts.indices { nodeStarts[index] = 0 }
        for index in 0..<count {
            let half = (node(of: page, index) - start) / 2
            nodeStarts[half >> 6] |= 1 << UInt64(half & 63)
        }
        for index in 0..<count {
            let place = node(of: page, index)
            let half = (place - start + nodeBytes(word(place), kind)) / 2
            guard half == LMDBFormat.pageBytes / 2 || nodeStarts[half >> 6] & (1 << UInt64(half & 63)) != 0 else { return false }
        }
        return true
    }

    // MARK: Data

    /// Data that refers to other pages.
    private mutating func checkData(of page: Int, _ index: Int, _ key: KeyPlace, _ header: UInt64, _ tree: Int) throws(BackendError) {
        var place = key.place + key.count
        let byteCount = Int(header & 0xFFFF_FFFF)
        switch LMDBFormat.DataKind(rawValue: UInt16(truncatingIfNeeded: header >> 32)) {
        case .inNode: break
        case .longValue: place = try checkLongValue(word(place), byteCount, tree)
        case .treeRecord where tree == Self.main && byteCount == LMDBTreeRecord.byteCount: try addBucket(key, recordAt: place)
        case .treeRecord, nil: throw damage(page, "has node \(index) with data of kind \(header >> 32 & 0xFFFF) and \(byteCount) bytes")
        }
        if tree == Self.freeList { try checkFreePages(key, at: place, byteCount) }
    }

    /// Returns the place of the value.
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
        return start + LMDBFormat.headerBytes
    }

    /// The number of pages, then the pages, descending. The record may be longer than that.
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
