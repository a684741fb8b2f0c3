import EtcdBase
import EtcdWire
import Storage

extension Store {
    /// Writes a RangeResponse. `now` is the present for the reader, which includes the changes of its own transaction. The response's `count`
    /// is the number of keys in the range, without regard to limit and filters.
    ///
    /// Returns what is still to be read when the budget was too small and leaves gaps. It belongs at the end of what was written.
    func appendRange(
        _ request: Etcdserverpb.RangeRequest.View, in message: RawSpan, at now: Revision, stamp: ResponseStamp?,
        _ budget: inout AnswerBudget, into out: inout ByteBuffer
    ) throws(StoreError) -> RangeCursor? {
        if request.revision > now.main { throw .futureRevision }
        let point = request.revision <= 0 ? now : Revision(main: request.revision, sub: .max)
        if request.revision > 0, point.main < compactRevision { throw .compacted }

        let start = out.count
        out.appendResponseHeader(stamp, revision: now.main)
        let range = BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))
        do {
            if request.countOnly {
                let count = count(range, at: point.main, visible: max(now.main, currentRevision), &budget)
                if let count { out.appendNumber(0x20, UInt64(count)) }
                return count == nil && budget.leavesGaps ? RangeCursor(request, in: message, at: point, total: nil) : nil
            }
            guard request.isInKeyOrder else { return try appendSorted(request, range, in: message, at: point, &budget, into: &out) }
            guard range.isSingle, !budget.isExceeded || budget.leavesGaps else {
                return try appendPlain(request, range, in: message, at: point, visible: max(now.main, currentRevision), &budget, into: &out)
            }
            guard let found = index.revision(of: range.start, at: point.main) else { return nil }
            guard try appendSingleRow(0x12, found, keysOnly: request.keysOnly, &budget, into: &out) else {
                return RangeCursor(request, in: message, at: point, total: 1)
            }
            out.appendNumber(0x20, 1)
            return nil
        } catch {
            out.truncate(to: start)
            throw error
        }
    }

    /// Keys of the range that exist at `revision`. Nil if the budget does not suffice to count them.
    private func count(_ range: BorrowedKeyRange, at revision: Int64, visible: Int64, _ budget: inout AnswerBudget) -> Int? {
        if revision == visible { return index.liveCount(range) }
        if range.isSingle { return index.revision(of: range.start, at: revision) == nil ? 0 : 1 }
        if let count = countBack(range, to: revision, from: visible, &budget) { return count }
        let keysMax = budget.keysLeft
        var walk = index.walk(range)
        var (count, seen) = (0, 0)
        while seen <= keysMax, let ref = walk.next() {
            seen += 1
            if ref.revision(at: revision) != nil { count += 1 }
        }
        budget.spend(keys: seen)
        return seen > keysMax ? nil : count
    }

    /// Counts at a past revision by undoing the changes since then. Nil if it is cheaper to visit all keys of the range, or the budget does not
    /// suffice. Clients that read a large range in pages need this count for each page, at the revision of the first page.
    func countBack(_ range: BorrowedKeyRange, to revision: Int64, from visible: Int64, _ budget: inout AnswerBudget) -> Int? {
        let live = index.liveCount(range)
        let changesMax = min(live, budget.keysLeft) / keysPerChange
        guard visible - revision <= changesMax else { return nil }
        var total = live
        var seen = 0
        var isComplete = true
        backend.scanOutlines(from: Revision(main: revision + 1, sub: 0)) { changed, _, row, _ in
            seen += 1
            guard seen <= changesMax, let view = try? Mvccpb.KeyValue.View(decoding: row) else {
                isComplete = false
                return false
            }
            let key = row.subscripted(view.key)
            // Each key counts once, at its latest change.
            guard range.contains(key), let ref = index.find(key), ref.latest == changed else { return true }
            total += (ref.revision(at: revision) == nil ? 0 : 1) - (ref.isAlive ? 1 : 0)
            return true
        }
        budget.spend(keys: min(seen, changesMax) * keysPerChange)
        return isComplete ? total : nil
    }

    /// The disk reads so much side by side, and at most so many keys are looked at for that.
    private static let (expectedBytesMax, expectedKeysMax) = (2 << 20, 32)

    /// If rows come from the disk, has it begin with the next ones. Otherwise each would wait for the one before.
    func expectRows(_ walk: KeyIndex.Walk, at point: Revision, count: Int) {
        guard count > 1, backend.isReadingFromDisk else { return }
        var (walk, bytes, left) = (walk, 0, min(count, Self.expectedKeysMax))
        while left > 0, bytes < Self.expectedBytesMax, let ref = walk.next() {
            left -= 1
            if let found = ref.revision(at: point) { bytes += backend.expectRow(at: found) }
        }
    }

    /// Rows in key order up to the limit.
    private func appendPlain(
        _ request: Etcdserverpb.RangeRequest.View, _ range: BorrowedKeyRange, in message: RawSpan, at point: Revision, visible: Int64,
        _ budget: inout AnswerBudget, into out: inout ByteBuffer
    ) throws(StoreError) -> RangeCursor? {
        let limit = request.limit > 0 ? Int(request.limit) : Int.max
        if budget.rowsMax > 0, limit > budget.rowsMax, !request.keysOnly, case let live = index.liveCount(range), live > budget.rowsMax {
            return RangeCursor(request, in: message, at: point, total: point.main == visible ? live : nil)
        }
        let keysMax = budget.keysLeft
        var walk = index.walk(range)
        var (count, seen) = (0, 0)
        var last: KeyRef?
        if !request.keysOnly { expectRows(walk, at: point, count: limit) }
        while count < limit, !budget.isExceeded, seen <= keysMax, let ref = walk.next() {
            seen += 1
            if let found = ref.revision(at: point.main) {
                guard try appendRow(0x12, found, of: ref, keysOnly: request.keysOnly, &budget, into: &out) else { break }
                count += 1
            }
            last = ref
        }
        budget.spend(keys: seen)
        var total: Int? = count
        if count == limit, !budget.isExceeded { total = self.count(range, at: point.main, visible: visible, &budget) }
        if let total, !budget.isExceeded {
            if total > count { out.appendNumber(0x18, 1) }
            out.appendNumber(0x20, UInt64(total))
            return nil
        }
        guard budget.leavesGaps else { return nil }
        let live = point.main == visible ? index.liveCount(range) : nil
        return RangeCursor(request, in: message, at: point, after: last, count: count, total: live)
    }
}

extension Etcdserverpb.RangeRequest.View {
    /// There are no filters, and the order is that of the keys.
    @inline(__always)
    var isInKeyOrder: Bool {
        sortTarget.rawValue == 0 && sortOrder.rawValue <= 1 && !hasFilters
    }

    @inline(__always)
    var hasFilters: Bool { (minModRevision | maxModRevision | minCreateRevision | maxCreateRevision) != 0 }
}
