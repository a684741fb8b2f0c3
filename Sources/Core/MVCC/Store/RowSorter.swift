import EtcdBase
import EtcdWire

/// Puts the rows of an answer into another order than that of the keys, and leaves out what filters exclude; piece by piece, since there may
/// be millions.
///
/// The keys come in runs. Each run is sorted by itself, and then the runs are merged. Rows with equal criteria stay in the order of their keys.
final class RowSorter {
    /// A row of the answer with its sort criterion.
    struct Item {
        var revision: Revision
        /// Version, create or mod revision, or the key's place.
        var number: Int64
        /// The value in the run's values, if the order is by value.
        var value = ByteRange()
    }

    private struct Run {
        var items: [Item]
        var values: Bytes
        var next = 0
    }

    let request: Etcdserverpb.RangeRequest.View
    let point: Revision
    private let limit: Int
    /// Without filters and with a sort target but no order, only the first limit + 1 keys are considered (etcd: apply_common.go; the order is
    /// then ascending). In all other cases the limit is applied last.
    private let window: Int

    /// Keys of the range, whether the answer shows them or not.
    private(set) var seen = 0
    /// Rows that the filters have let through.
    private var passed = 0
    private var runs: [Run] = []
    private(set) var hasAllKeys = false
    /// Positions in `runs`, as a heap: the run whose next row comes first is at the top. Nil until the runs are merged.
    private var heap: [Int]?
    /// In the order of the answer. Complete when `isDone`.
    private(set) var rows: [Revision] = []
    private(set) var isDone = false

    init(_ request: Etcdserverpb.RangeRequest.View, at point: Revision) {
        self.request = request
        self.point = point
        limit = request.limit > 0 ? Int(request.limit) : .max
        let isUnordered = request.sortOrder == .none && !request.hasFilters
        window = isUnordered && request.limit > 0 ? Int(saturatingSum(request.limit, 1)) : .max
    }

    /// Appends what follows the rows of a RangeResponse: whether the limit leaves rows out, and how many keys the range has.
    func appendTail(into out: inout ByteBuffer) {
        if rows.count < passed { out.appendNumber(0x18, 1) }
        out.appendNumber(0x20, UInt64(seen))
    }

    /// There is one more key in the range. Returns its place, or nil if it is not considered.
    func count() -> Int64? {
        seen += 1
        return seen <= window ? Int64(seen) : nil
    }

    /// Adds the rows of the keys that were looked at since the last time, in the order of the keys.
    func add(_ items: [Item], _ values: Bytes, isLast: Bool) {
        hasAllKeys = isLast
        passed += items.count
        if !items.isEmpty { runs.append(sorted(items, values)) }
    }

    private func sorted(_ found: [Item], _ values: Bytes) -> Run {
        var items = found
        order(&items, values.span)
        guard items.count > limit else { return Run(items: items, values: values) }
        // The others cannot be in the answer. Their values need not stay in memory.
        items.removeLast(items.count - limit)
        var kept = ByteBuffer()
        for place in items.indices {
            let range = items[place].value
            items[place].value = ByteRange(offset: kept.count, count: range.count)
            kept.append(values.span.subscripted(range))
        }
        return Run(items: items, values: Bytes(kept.freeze()))
    }

    private func order(_ items: inout [Item], _ values: RawSpan) {
        let isDescending = request.sortOrder == .descend
        switch request.sortTarget {
        case .value:
            // The standard library's sort is stable. This is not documented, but a test relies on it too.
            items.sort { a, b in
                let order = values.subscripted(a.value).compare(values.subscripted(b.value))
                return isDescending ? order > 0 : order < 0
            }
        // Whoever waits for a lock or leads asks for one key of many, whenever another has left.
        case _ where limit == 1 && !items.isEmpty:
            var first = 0
            for place in items.indices where isDescending ? items[place].number > items[first].number : items[place].number < items[first].number {
                first = place
            }
            items.swapAt(0, first)
        default:
            if isDescending { items.sort { $0.number > $1.number } } else { items.sort { $0.number < $1.number } }
        }
    }

    // MARK: Merging

    /// Finds up to `rowsMax` more rows of the answer. Requires that all keys were looked at.
    func merge(rowsMax: Int) {
        precondition(hasAllKeys && !isDone)
        if runs.count == 1 {
            rows = runs[0].items.prefix(limit).map(\.revision)
            return finish()
        }
        var heap = self.heap.take() ?? madeHeap()
        var left = rowsMax
        while left > 0, rows.count < limit, let run = heap.first {
            left -= 1
            rows.append(runs[run].items[runs[run].next].revision)
            runs[run].next += 1
            if runs[run].next == runs[run].items.count {
                let last = heap.removeLast()
                if !heap.isEmpty { heap[0] = last }
            }
            sink(0, in: &heap)
        }
        if heap.isEmpty || rows.count == limit { finish() } else { self.heap = heap }
    }

    private func finish() {
        runs = []
        isDone = true
    }

    private func madeHeap() -> [Int] {
        var heap = Array(runs.indices)
        for place in (0..<heap.count / 2).reversed() { sink(place, in: &heap) }
        return heap
    }

    private func sink(_ start: Int, in heap: inout [Int]) {
        var place = start
        while true {
            var first = place
            for child in [2 * place + 1, 2 * place + 2] where child < heap.count && isEarlier(heap[child], heap[first]) { first = child }
            guard first != place else { return }
            heap.swapAt(place, first)
            place = first
        }
    }

    /// Whether the next row of run `a` comes before that of run `b`.
    private func isEarlier(_ a: Int, _ b: Int) -> Bool {
        let (first, second) = (runs[a].items[runs[a].next], runs[b].items[runs[b].next])
        var order = first.number < second.number ? -1 : first.number > second.number ? 1 : 0
        if request.sortTarget == .value {
            let (values, others) = (runs[a].values, runs[b].values)
            order = values.span.subscripted(first.value).compare(others.span.subscripted(second.value))
        }
        guard order != 0 else { return a < b }
        return request.sortOrder == .descend ? order > 0 : order < 0
    }
}
