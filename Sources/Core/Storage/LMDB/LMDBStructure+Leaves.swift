import EtcdBase

/// The leaves of the buckets, which are nearly all of the file. They are taken in the order of the file.
extension LMDBStructure {
    /// Checks all leaves, and with that completes the check. Two threads share a long file, each with its own copy of what is known.
    ///
    /// `pages`: so many are taken at a time. Returns the pages that nothing refers to.
    @discardableResult
    @_lifetime(self: copy self)
    mutating func checkLeaves(pages: Int) throws(BackendError) -> [Range<Int>] {
        isCheckingLeaves = true
        var second = self
        for tree in trees.indices { second.trees[tree].found = LMDBTreeRecord.Counts() }
        let middle = pageCount / 2 / pages * pages
        var (fault, secondFault): (BackendError?, BackendError?)
        HelperThread.run(
            { fault = checkLeaves(parts: Self.parts(0..<middle, pages)) },
            beside: { secondFault = second.checkLeaves(parts: Self.parts(middle..<pageCount, pages)) }, isLong: middle > 0)
        if let fault = fault ?? secondFault { throw fault }
        var (unused, start) = ([Range<Int>](), 2)
        for page in 2..<pageCount where states[page] | second.states[page] != 0 {
            if states[page] == Self.value, second.states[page] == Self.value { throw damage(page, "is referred to twice") }
            if start < page { unused.append(start..<page) }
            start = page + 1
        }
        if start < pageCount { unused.append(start..<pageCount) }
        for tree in trees.indices {
            trees[tree].found.add(second.trees[tree].found)
            guard trees[tree].found == trees[tree].record.counts else {
                throw damage("\(name(tree)) has \(trees[tree].found), and its record says \(trees[tree].record.counts)")
            }
        }
        guard foundRowPages + second.foundRowPages == statedRowPages else {
            throw damage("its long rows have \(foundRowPages + second.foundRowPages) pages, and its record says \(statedRowPages)")
        }
        hasHandedOverAll = hasHandedOverAll && second.hasHandedOverAll
        rowOverheadBytes += second.rowOverheadBytes
        return unused
    }

    private static func parts(_ range: Range<Int>, _ pages: Int) -> [Range<Int>] {
        stride(from: range.lowerBound, to: range.upperBound, by: pages).map { $0..<min($0 + pages, range.upperBound) }
    }

    /// Returns what is wrong.
    @_lifetime(self: copy self)
    private mutating func checkLeaves(parts: [Range<Int>]) -> BackendError? {
        guard let receiver else { return checkLeaves(parts: parts) { _, _, _, _ in false } }
        var fault: BackendError?
        receiver.receive { take in fault = checkLeaves(parts: parts, take) }
        return fault
    }

    @_lifetime(self: copy self)
    private mutating func checkLeaves(parts: [Range<Int>], _ take: RowReceiver.Take) -> BackendError? {
        let rowTree = rowTree
        // How many leaves were asked for in each part so far, and in those that are still to be checked.
        var (expected, expectedAhead) = ([Int](), 0)
        let reader = map.flatMap { $0.makeReader(leafCount: leafCount, partPages: parts.first?.count ?? 0) }
        for (index, part) in parts.enumerated() {
            while statedRowPages > 0, expected.count < parts.count, expected.count <= index || expectedAhead < Self.leavesAhead {
                let ahead = parts[expected.count]
                expected.append(reader != nil && isMostlyLeaves(ahead) ? ahead.count : expectLeaves(in: ahead))
                expectedAhead += expected[expected.count - 1]
            }
            if statedRowPages > 0 { expectedAhead -= expected[index] }
            let next = index + 1 < parts.count && reader != nil && isMostlyLeaves(parts[index + 1]) ? parts[index + 1] : nil
            do throws(BackendError) {
                if let reader, let copy = reader.advance(to: part, next: next) {
                    try checkLeaves(part, in: copy, first: part.lowerBound, rowTree, take)
                } else {
                    let file = file
                    try checkLeaves(part, in: file, first: 0, rowTree, take)
                }
            } catch { return error }
            map?.release(part)
        }
        return nil
    }

    private static let leavesAhead = 4096
    /// To read so many pages for nothing costs less than another request to the disk.
    private static let gapPagesMax = 8

    /// Has the system load the leaves among these pages, and not the long rows between them. Returns their number.
    private func expectLeaves(in part: Range<Int>) -> Int {
        var (count, run) = (0, 0..<0)
        for page in part where states[page] > Self.value {
            count += 1
            if run.isEmpty || page - run.upperBound > Self.gapPagesMax {
                map?.expect(run)
                run = page..<page
            }
            run = run.lowerBound..<page + 1
        }
        map?.expect(run)
        return count
    }

    /// Long values are read through the map in any case, so that a copy of their pages would be read for nothing.
    private func isMostlyLeaves(_ part: Range<Int>) -> Bool { states[part].count { $0 == 0 || $0 == Self.value } * 8 < part.count }

    /// `rowTree`: the tree whose rows `take` gets.
    @_lifetime(self: copy self)
    private mutating func checkLeaves(
        _ part: Range<Int>, in pages: RawSpan, first: Int, _ rowTree: Int?, _ take: RowReceiver.Take
    ) throws(BackendError) {
        for number in part where states[number] > Self.value {
            let (tree, range) = place(ofLeaf: number)
            states[number] = Self.inUse
            let page = LMDBPage(number, in: pages, first: first)
            let count = try checkLeaf(page, tree, range)
            if tree == rowTree { try visit(count, rowsOf: page, tree, take) }
            // Long values may lie in parts that were released before.
            guard residentValues.count > Self.residentValuePagesMax else { continue }
            map?.release(residentValues.start..<residentValues.end)
            residentValues = (0, .max, 0)
        }
    }

    private static let residentValuePagesMax = 1 << 14

    /// Claims the pages of long rows, and hands rows over until one is damaged or not wanted. Requires that the page was checked.
    @_lifetime(self: copy self)
    private mutating func visit(_ count: Int, rowsOf page: LMDBPage, _ tree: Int, _ take: RowReceiver.Take) throws(BackendError) {
        let file = file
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
            let long = isLong ? nil : LongRow.head(key, stored: stored)
            if let long { try claim(long, by: tree) }
            guard hasHandedOverAll else { continue }
            hasHandedOverAll = false
            guard let (revision, isTombstone) = RevisionKey.decode(key) else { continue }
            if let long {
                if isIntact(long, key) { hasHandedOverAll = take(revision, isTombstone, LongRow.outline(ofHead: stored), long) }
            } else if LMDBSum.isRight(.key, key, stored: stored) {
                hasHandedOverAll = take(revision, isTombstone, stored._extracting(unchecked: 0, count: byteCount - LMDBSum.byteCount), nil)
            }
        }
    }

    @_lifetime(self: copy self)
    private mutating func claim(_ row: LongRow, by tree: Int) throws(BackendError) {
        for page in row.pages { try claim(inUse: UInt64(page), by: tree) }
        foundRowPages += row.pages.count
        rowOverheadBytes += row.overheadBytes
    }

    /// Requires that its pages were claimed.
    @_lifetime(self: copy self)
    private mutating func isIntact(_ row: LongRow, _ key: RawSpan) -> Bool {
        guard longRowReading != .never else { return true }
        if longRowReading == .oneByOne { map?.expect(row.pages) }
        noteResident(row.pages)
        return LongRow.sum(key, file._extracting(unchecked: row.offset, count: row.byteCount)) == row.sum
    }

    @_lifetime(self: copy self)
    mutating func noteResident(_ pages: Range<Int>) {
        residentValues = (residentValues.count + pages.count, min(residentValues.start, pages.lowerBound), max(residentValues.end, pages.upperBound))
    }
}
