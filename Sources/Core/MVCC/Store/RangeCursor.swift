import EtcdBase
import EtcdWire
import Storage

/// How much memory it takes to put the rows of an answer in order.
package enum SortSize: Int {
    /// For each of a few keys.
    case short
    /// For each of very many keys, or for values.
    case long

    static let keysOfShort = 10_000
}

/// Rows that are read in parts, all as of one point in time.
///
/// Remembers where the next part begins, so that nothing has to be kept between two parts but the range itself. Writes meanwhile do not
/// change what is read. Only a compaction ends it: `Store.advance` then reports that the revision is gone.
package struct RangeCursor {
    /// What follows the rows in an answer.
    private enum Tail {
        /// Of a write, which returns the rows that it has replaced.
        case nothing
        case count
        /// Also whether the range has more keys than the limit let through.
        case moreAndCount
    }

    /// The last change that is seen. Inside a transaction, some changes of its revision come after it.
    let point: Revision
    /// The tag of the rows' field.
    let field: UInt8
    private let tail: Tail
    private(set) var start: Bytes
    let end: Bytes
    let keysOnly: Bool
    /// Rows that may still follow.
    private(set) var left: Int
    /// Rows so far.
    package private(set) var count: Int
    /// Keys of the range. Nil: yet to be counted, which a request needs only if its limit leaves rows out.
    private(set) var total: Int?
    /// Keys from `start` on that were counted so far, and where the counting goes on. Nil: none was looked at.
    private(set) var countedRest: (keys: Int, next: Bytes)?
    private var isRangeOver = false
    /// The time that all this has taken, in rows.
    package private(set) var cost = 0
    /// Nil in the order of the keys, which needs no list.
    let sorter: RowSorter?
    /// The next piece, which `Store.measure` or `appendRows` takes up.
    fileprivate(set) var job: RowJob?
    /// Rows that count as taken, and are read before any others.
    fileprivate var unread: ArraySlice<Revision> = []

    /// Goes on with a range whose first `count` rows are written, up to the key `last`.
    init(
        _ request: Etcdserverpb.RangeRequest.View, in message: RawSpan, at point: Revision, after last: KeyRef? = nil, count: Int = 0, total: Int?,
        sorter: RowSorter? = nil
    ) {
        self.point = point
        field = 0x12
        tail = request.countOnly ? .count : .moreAndCount
        start = if let last { Bytes(last.key.array + [0]) } else { Bytes(copying: message.subscripted(request.key)) }
        end = Bytes(copying: message.subscripted(request.rangeEnd))
        keysOnly = request.keysOnly
        let limit = request.limit > 0 ? Int(request.limit) : Int.max
        left = request.countOnly ? 0 : limit - count
        self.count = count
        self.total = total
        self.sorter = sorter
    }

    /// The rows that a write replaces, for field `field` of its answer. `point` is before the write.
    init(replacedIn range: BorrowedKeyRange, at point: Revision, after last: KeyRef? = nil, field: UInt8) {
        self.point = point
        self.field = field
        tail = .nothing
        start = if let last { Bytes(last.key.array + [0]) } else { Bytes(copying: range.start) }
        end = Bytes(copying: range.end)
        keysOnly = false
        sorter = nil
        (left, count, total) = (.max, 0, 0)
    }

    /// The oldest revision that the index must still know.
    package var revision: Int64 { point.sub == .max ? point.main : point.main - 1 }

    /// All rows were read. Keys behind the limit may still have to be counted.
    var hasAllRows: Bool {
        guard job == nil, unread.isEmpty else { return false }
        guard let sorter else { return left == 0 || isRangeOver }
        return sorter.isDone && count == sorter.rows.count
    }

    var readCount: Int { count - unread.count }

    /// Nothing is left to be read.
    package var isAtEnd: Bool { hasAllRows && (sorter != nil || total != nil) }

    /// Needs memory for each key of the range, until the rows are in order.
    var isSorting: Bool { sorter.map { !$0.isDone } ?? false }

    var sortSize: SortSize? {
        guard isSorting, let sorter else { return nil }
        return sorter.request.sortTarget != .value && (total ?? .max) <= SortSize.keysOfShort ? .short : .long
    }

    mutating func took() {
        left -= 1
        count += 1
    }

    /// The next part begins behind `key`.
    mutating func pause(after key: RawSpan) { start = Bytes(key.array + [0]) }

    /// There are no more keys in the range.
    mutating func finish() {
        isRangeOver = true
        total = total ?? count
    }

    mutating func spent(_ rows: Int) { cost += max(1, rows) }

    /// `next`: where the counting goes on; nil at the end of the range.
    mutating func counted(_ keys: Int, next: Bytes?) {
        let rest: Int = (countedRest?.keys ?? 0) + keys
        if let next {
            countedRest = (rest, next)
        } else {
            total = count + rest
            left = min(left, rest)
        }
    }

    /// Appends what follows the rows.
    package func appendTail(into out: inout ByteBuffer) {
        if let sorter { return sorter.appendTail(into: &out) }
        let total = total ?? count
        switch tail {
        case .nothing: return
        case .count: break
        case .moreAndCount: if total > count { out.appendNumber(0x18, 1) }
        }
        out.appendNumber(0x20, UInt64(total))
    }
}

extension Store {
    /// Begins to read a range in parts.
    package func cursor(_ request: Etcdserverpb.RangeRequest.View, in message: RawSpan) throws(StoreError) -> RangeCursor {
        if request.revision > currentRevision { throw .futureRevision }
        let revision = request.revision <= 0 ? currentRevision : request.revision
        if revision < compactRevision { throw .compacted }
        let point = Revision(main: revision, sub: .max)
        guard request.isInKeyOrder || request.countOnly else {
            return RangeCursor(request, in: message, at: point, total: nil, sorter: RowSorter(request, at: point))
        }
        let range = BorrowedKeyRange(message.subscripted(request.key), message.subscripted(request.rangeEnd))
        var cursor = RangeCursor(request, in: message, at: point, total: nil)
        if revision == currentRevision { cursor.counted(index.liveCount(range), next: nil) }
        return cursor
    }

    /// Counts some of the range's keys before its first row is read, and returns whether all are counted. Such a cursor is at its end with its last row,
    /// even if keys behind the limit or keys of other revisions follow.
    package func countAhead(_ cursor: inout RangeCursor, rowsMax: Int) throws(StoreError) -> Bool {
        guard cursor.sorter == nil, cursor.total == nil else { return true }
        guard cursor.revision >= prunedRevision else { throw .compacted }
        countRest(&cursor, keysMax: rowsMax * Self.keysPerRow)
        return cursor.total != nil
    }

    /// Visiting a key takes a small part of the time that reading its row takes.
    private static let keysPerRow = 16

    /// Looks at up to `rowsMax` more rows, and returns how many bytes they take in a response.
    package func measure(_ cursor: inout RangeCursor, rowsMax: Int) throws(StoreError) -> Int {
        if let job = try finishJob(of: &cursor) { return job.length }
        var bytes = 0
        let keysOnly = cursor.keysOnly
        try advance(&cursor, rowsMax: rowsMax) { revision, ref throws(StoreError) in
            bytes += try rowLength(revision, of: ref, keysOnly: keysOnly)
            return true
        }
        return bytes
    }

    /// Appends rows as fields of a response until they have `bytesMax` bytes or more, or `rowsMax` rows are read.
    package func appendRows(of cursor: inout RangeCursor, bytesMax: Int, rowsMax: Int, into out: inout ByteBuffer) throws(StoreError) {
        if let job = try finishJob(of: &cursor) { return out.take(&job.bytes) }
        let end = out.count + bytesMax
        let (field, keysOnly) = (cursor.field, cursor.keysOnly)
        var budget = AnswerBudget.message
        if !keysOnly, cursor.sorter == nil, cursor.revision >= prunedRevision, backend.isReadingFromDisk {
            let (start, end) = (cursor.start, cursor.end)
            expectRows(index.walk(BorrowedKeyRange(start.span, end.span)), at: cursor.point, count: cursor.left)
        }
        try advance(&cursor, rowsMax: rowsMax) { revision, ref throws(StoreError) in
            try appendRow(field, revision, of: ref, keysOnly: keysOnly, &budget, into: &out)
            return out.count < end
        }
    }

    /// Finds the next rows, and leaves them to a job: it sorts them, or reads `bytesMax` bytes, or without that only measures them. Nil if the next piece
    /// needs only the index, or is not worth a job.
    package func beginJob(_ cursor: inout RangeCursor, bytesMax: Int?, rowsMax: Int) throws(StoreError) -> RowJob? {
        guard cursor.job == nil, !cursor.hasAllRows else { return nil }
        if let sorter = cursor.sorter, !sorter.isDone {
            guard sorter.hasAllKeys else { return nil }
            cursor.job = RowJob(.sort(sorter), sorter.request.sortTarget == .value ? sorter.items.map(\.revision)[...] : [], of: backend)
        } else if !cursor.keysOnly, !cursor.end.isEmpty {
            var rows: [Revision] = []
            try advance(&cursor, rowsMax: rowsMax) { revision, _ in
                rows.append(revision)
                return true
            }
            if rows.count <= 8, bytesMax == nil || rows.reduce(0, { $0 + (backend.rowLength(at: $1) ?? 0) }) <= 64 << 10 {
                cursor.unread = rows[...] + cursor.unread
                return nil
            }
            cursor.job = RowJob(bytesMax.map { .append(field: cursor.field, bytesMax: $0) } ?? .measure, rows[...], of: backend)
        }
        return cursor.job
    }

    private func finishJob(of cursor: inout RangeCursor) throws(StoreError) -> RowJob? {
        guard let job = cursor.job.take() else { return nil }
        guard cursor.revision >= prunedRevision else { throw .compacted }
        try job.finish(with: backend)
        cursor.unread = job.rows + cursor.unread
        return job
    }

    /// Calls `take` for each row until it returns false, `rowsMax` rows were read, or the range or its limit is at its end. Before the first
    /// row it may only sort, and after the last one only count: then it does some of that.
    private func advance(
        _ cursor: inout RangeCursor, rowsMax: Int, _ take: (Revision, KeyRef?) throws(StoreError) -> Bool
    ) throws(StoreError) {
        guard cursor.revision >= prunedRevision else { throw .compacted }
        guard !cursor.isAtEnd else { return }
        guard cursor.unread.isEmpty else {
            for row in cursor.unread.prefix(rowsMax) {
                cursor.unread.removeFirst()
                cursor.spent(1)
                guard try take(row, nil) else { break }
            }
            return
        }
        if let sorter = cursor.sorter { return try advance(&cursor, sorter, rowsMax: rowsMax, take) }
        if cursor.hasAllRows { return countRest(&cursor, keysMax: rowsMax * Self.keysPerRow) }
        var point = cursor.point
        #if PLANTED_BUGS
            if PlantedBug.isActive(.rangeMixesRevisions) { point = Revision(main: currentRevision, sub: .max) }
        #endif
        let (start, end) = (cursor.start, cursor.end)
        var walk = index.walk(BorrowedKeyRange(start.span, end.span))
        var last: KeyRef?
        var (rows, keys) = (0, 0)
        var goesOn = true
        while goesOn, cursor.left > 0, rows < rowsMax, keys < rowsMax * Self.keysPerRow, let ref = walk.next() {
            (last, keys) = (ref, keys + 1)
            guard let found = ref.revision(at: point) else { continue }
            cursor.took()
            rows += 1
            goesOn = try take(found, ref)
        }
        if let last { cursor.pause(after: last.key) }
        if walk.position == walk.end { cursor.finish() }
        cursor.spent(rows + keys / Self.keysPerRow)
    }

    private func advance(
        _ cursor: inout RangeCursor, _ sorter: RowSorter, rowsMax: Int, _ take: (Revision, KeyRef?) throws(StoreError) -> Bool
    ) throws(StoreError) {
        guard sorter.isDone else {
            cursor.spent(rowsMax)
            if sorter.hasAllKeys { return try sorter.sort(from: backend) }
            let (start, end) = (cursor.start, cursor.end)
            var budget = AnswerBudget.atOnce(bytes: rowsMax << 10)
            var walk = index.walk(BorrowedKeyRange(start.span, end.span))
            if let last = try collect(sorter, &walk, &budget) { cursor.pause(after: last.key) }
            return
        }
        var goesOn = true
        for row in sorter.rows[cursor.count...].prefix(rowsMax) where goesOn {
            cursor.took()
            cursor.spent(1)
            goesOn = try take(row, nil)
        }
    }

    /// Counts the keys whose rows have not been taken.
    private func countRest(_ cursor: inout RangeCursor, keysMax: Int) {
        let (start, end) = (cursor.countedRest?.next ?? cursor.start, cursor.end)
        let range = BorrowedKeyRange(start.span, end.span)
        cursor.spent(keysMax / Self.keysPerRow)
        guard cursor.countedRest != nil else {
            var budget = AnswerBudget(bytes: .max, keys: keysMax)
            let rest = countBack(range, to: cursor.point.main, from: currentRevision, &budget)
            return cursor.counted(rest ?? 0, next: rest == nil ? start : nil)
        }
        var walk = index.walk(range)
        var last: KeyRef?
        var (count, keys) = (0, 0)
        while keys < keysMax, let ref = walk.next() {
            (last, keys) = (ref, keys + 1)
            if ref.revision(at: cursor.point) != nil { count += 1 }
        }
        guard let last, walk.position != walk.end else { return cursor.counted(count, next: nil) }
        cursor.counted(count, next: Bytes(last.key.array + [0]))
    }
}
