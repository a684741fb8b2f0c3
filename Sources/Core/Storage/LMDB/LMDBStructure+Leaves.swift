import EtcdBase

/// The leaves of the buckets, which are nearly all of the file. They are taken in the order of the file.
extension LMDBStructure {
    /// Checks all leaves, and with that completes the check. Two threads share a long file, each with its own copy of what is known.
    ///
    /// `pages`: so many are taken at a time.
    @_lifetime(self: copy self)
    mutating func checkLeaves(pages: Int) throws(BackendError) {
        isCheckingLeaves = true
        var second = self
        for tree in trees.indices { second.trees[tree].found = LMDBTreeRecord.Counts() }
        let middle = pageCount / 2 / pages * pages
        var (fault, secondFault): (BackendError?, BackendError?)
        HelperThread.run(
            { fault = checkLeaves(parts: Self.parts(0..<middle, pages)) },
            beside: { secondFault = second.checkLeaves(parts: Self.parts(middle..<pageCount, pages)) }, isLong: middle > 0)
        if let fault = fault ?? secondFault { throw fault }
        for page in 0..<pageCount where states[page] == Self.value && second.states[page] == Self.value {
            throw damage(page, "is referred to twice")
        }
        for tree in trees.indices {
            trees[tree].found.add(second.trees[tree].found)
            guard trees[tree].found == trees[tree].record.counts else {
                throw damage("\(name(tree)) has \(trees[tree].found), and its record says \(trees[tree].record.counts)")
            }
        }
    }

    private static func parts(_ range: Range<Int>, _ pages: Int) -> [Range<Int>] {
        stride(from: range.lowerBound, to: range.upperBound, by: pages).map { $0..<min($0 + pages, range.upperBound) }
    }

    /// Returns what is wrong.
    @_lifetime(self: copy self)
    private mutating func checkLeaves(parts: [Range<Int>]) -> BackendError? {
        guard let receiver else { return checkLeaves(parts: parts, rowTree: nil) { _, _, _ in false } }
        var fault: BackendError?
        receiver.receive { take in fault = checkLeaves(parts: parts, rowTree: rowTree, take) }
        return fault
    }

    @_lifetime(self: copy self)
    private mutating func checkLeaves(parts: [Range<Int>], rowTree: Int?, _ take: RowReceiver.Take) -> BackendError? {
        var rowTree = rowTree
        let reader = map.flatMap { $0.makeReader(leafCount: leafCount, partPages: parts.first?.count ?? 0) }
        for (index, part) in parts.enumerated() {
            let next = index + 1 < parts.count && reader != nil && isMostlyLeaves(parts[index + 1]) ? parts[index + 1] : nil
            do throws(BackendError) {
                if let reader, let copy = reader.advance(to: part, next: next) {
                    try checkLeaves(part, in: copy, first: part.lowerBound, &rowTree, take)
                } else {
                    let file = file
                    try checkLeaves(part, in: file, first: 0, &rowTree, take)
                }
            } catch { return error }
            map?.release(part)
        }
        return nil
    }

    /// Long values are read through the map in any case, so that a copy of their pages would be read for nothing.
    private func isMostlyLeaves(_ part: Range<Int>) -> Bool { states[part].count { $0 == 0 || $0 == Self.value } * 8 < part.count }

    /// `rowTree`: the tree whose rows `take` gets; it becomes nil when they end early.
    @_lifetime(self: copy self)
    private mutating func checkLeaves(
        _ part: Range<Int>, in pages: RawSpan, first: Int, _ rowTree: inout Int?, _ take: RowReceiver.Take
    ) throws(BackendError) {
        for number in part where states[number] > Self.value {
            let (tree, range) = place(ofLeaf: number)
            states[number] = Self.inUse
            let page = LMDBPage(number, in: pages, first: first)
            let count = try checkLeaf(page, tree, range)
            if tree == rowTree, !handOver(count, rowsOf: page, take) { rowTree = nil }
            // Long values may lie in parts that were released before.
            guard residentValues.count > Self.residentValuePagesMax else { continue }
            map?.release(residentValues.start..<residentValues.end)
            residentValues = (0, .max, 0)
        }
    }

    private static let residentValuePagesMax = 1 << 14

    /// Requires that the page was checked. False at the first row that is damaged or not wanted.
    private func handOver(_ count: Int, rowsOf page: LMDBPage, _ take: RowReceiver.Take) -> Bool {
        for index in 0..<count {
            let node = page.node(index)
            let (header, data) = (page.word(node), page.data(at: node))
            let byteCount = Int(header & 0xFFFF_FFFF)
            let isLong = header & 0x1_0000_0000 != 0
            // The next page is usually the next leaf. The processor does not look beyond a page by itself.
            page.prefetch(node + LMDBFormat.pageBytes, count: data - node + (isLong ? 8 : byteCount))
            let stored =
                isLong
                ? file._extracting(unchecked: Int(page.word(data)) * LMDBFormat.pageBytes + LMDBFormat.headerBytes, count: byteCount)
                : page.bytes._extracting(unchecked: data, count: byteCount)
            let key = page.key(at: node)
            guard LMDBSum.isRight(.key, key, stored: stored), let (revision, isTombstone) = RevisionKey.decode(key),
                take(revision, isTombstone, stored._extracting(unchecked: 0, count: byteCount - LMDBSum.byteCount))
            else { return false }
        }
        return true
    }
}
