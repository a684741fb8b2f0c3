import EtcdBase
import EtcdWire
import Storage

extension Store {
    /// Writes rows with filters, or in another order than that of the keys.
    func appendSorted(
        _ request: Etcdserverpb.RangeRequest.View, _ range: BorrowedKeyRange, in message: RawSpan, at point: Revision,
        _ budget: inout AnswerBudget, into out: inout ByteBuffer
    ) throws(StoreError) -> RangeCursor? {
        let sorter = RowSorter(request, at: point)
        var walk = index.walk(range)
        let last = try collect(sorter, &walk, &budget)
        guard sorter.hasAllKeys, affordsValues(of: sorter, &budget) else {
            let live = request.revision <= 0 ? index.liveCount(range) : nil
            return budget.leavesGaps ? RangeCursor(request, in: message, at: point, after: last, total: live, sorter: sorter) : nil
        }
        try sorter.sort(from: backend)
        var count = 0
        for row in sorter.rows {
            guard !budget.isExceeded, try appendRow(0x12, row, keysOnly: request.keysOnly, &budget, into: &out) else { break }
            count += 1
        }
        guard count < sorter.rows.count else {
            sorter.appendTail(into: &out)
            return nil
        }
        return budget.leavesGaps ? RangeCursor(request, in: message, at: point, count: count, total: nil, sorter: sorter) : nil
    }

    /// False: they are too many or too long to be sorted at once.
    private func affordsValues(of sorter: RowSorter, _ budget: inout AnswerBudget) -> Bool {
        guard sorter.request.sortTarget == .value, budget.leavesGaps, sorter.items.count > 1 else { return true }
        for item in sorter.items where !budget.isExceeded { budget.spend(asideBytes: backend.rowLength(at: item.revision) ?? 0) }
        return !budget.isExceeded
    }

    /// Adds the next keys to those that are sorted, as many as the budget allows but at least one. Returns the last of them.
    func collect(_ sorter: RowSorter, _ walk: inout KeyIndex.Walk, _ budget: inout AnswerBudget) throws(StoreError) -> KeyRef? {
        // Sorting keys takes some times as long as visiting them.
        let looksPerKey = budget.leavesGaps ? 4 : 1
        let keysMax = budget.keysLeft / looksPerKey
        var items: [RowSorter.Item] = []
        var last: KeyRef?
        var keys = 0
        repeat {
            guard let ref = walk.next() else { break }
            (last, keys) = (ref, keys + 1)
            guard let found = ref.revision(at: sorter.point), let place = sorter.count() else { continue }
            if let item = try item(sorter.request, ref, found, place, &budget) { items.append(item) }
        } while !budget.isExceeded && keys <= keysMax
        budget.spend(keys: keys * looksPerKey)
        sorter.add(items, isLast: walk.position == walk.end)
        return last
    }

    /// Nil if a filter excludes the row.
    private func item(
        _ request: Etcdserverpb.RangeRequest.View, _ ref: KeyRef, _ found: Revision, _ place: Int64, _ budget: inout AnswerBudget
    ) throws(StoreError) -> RowSorter.Item? {
        if request.maxModRevision != 0, found.main > request.maxModRevision { return nil }
        if request.minModRevision != 0, found.main < request.minModRevision { return nil }
        var item = RowSorter.Item(revision: found, number: request.sortTarget == .mod ? found.main : place)
        let needsCreate = request.minCreateRevision != 0 || request.maxCreateRevision != 0 || request.sortTarget == .create
        guard needsCreate || request.sortTarget == .version else { return item }
        // The index has the numbers of the latest row. Those of an older row have to be read from it.
        var (create, version) = (ref.create, ref.version)
        if found != ref.latest {
            let row = try outlineView(found)
            (create, version) = (row.createRevision, row.version)
            budget.spend(asideBytes: 0)
        }
        if request.maxCreateRevision != 0, create > request.maxCreateRevision { return nil }
        if request.minCreateRevision != 0, create < request.minCreateRevision { return nil }
        if request.sortTarget == .create { item.number = create }
        if request.sortTarget == .version { item.number = version }
        return item
    }
}
