import EtcdBase
import EtcdWire
import Storage

/// Puts the rows of an answer into another order than that of the keys, and leaves out what filters exclude. Rows with equal criteria stay in the order
/// of their keys.
///
/// The keys come piece by piece, since there may be millions. A long sort is a `RowJob`.
final class RowSorter {
    /// A row of the answer with its sort criterion.
    struct Item {
        var revision: Revision
        /// Version, create or mod revision, or the key's place.
        var number: Int64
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
    private(set) var items: [Item] = []
    private(set) var hasAllKeys = false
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

    /// What sorting the items takes in addition to them: the sort's own buffer and the rows, and for values two lists more.
    var sortingBytes: Int { items.count * (request.sortTarget == .value ? 128 : 48) }

    /// There is one more key in the range. Returns its place, or nil if it is not considered.
    func count() -> Int64? {
        seen += 1
        return seen <= window ? Int64(seen) : nil
    }

    /// Adds the rows of the keys that were looked at since the last time, in the order of the keys.
    func add(_ found: [Item], isLast: Bool) {
        hasAllKeys = isLast
        passed += found.count
        items += found
    }

    /// Requires that all keys were looked at.
    func sort(from backend: borrowing Backend) throws(StoreError) {
        precondition(hasAllKeys && !isDone)
        let isDescending: Bool = request.sortOrder == .descend
        if request.sortTarget == .value {
            rows = try sortedByValue(backend, isDescending: isDescending)
        } else {
            items.keepFirst(limit) { isDescending ? $0.number > $1.number : $0.number < $1.number }
            rows = items.map(\.revision)
        }
        (items, isDone) = ([], true)
    }

    /// A value where the backend has it.
    @unsafe
    private struct Value {
        let revision: Revision
        /// Its first bytes, which decide most comparisons.
        let head: UInt64
        let bytes: UnsafeRawBufferPointer
    }

    /// No value is copied: they stay in their places for as long as the backend is borrowed.
    private func sortedByValue(_ backend: borrowing Backend, isDescending: Bool) throws(StoreError) -> [Revision] {
        var values: [Value] = unsafe Array(repeating: Value(revision: .least, head: 0, bytes: .init(start: nil, count: 0)), count: items.count)
        // In the order of the database, where the next row is mostly on the same page.
        for (position, item) in items.enumerated().sorted(by: { $0.element.revision < $1.element.revision }) {
            guard let row = backend.row(at: item.revision), let view = try? Mvccpb.KeyValue.View(decoding: row) else {
                throw backend.damaged(item.revision)
            }
            let value: RawSpan = row.subscripted(view.value)
            var head: UInt64 = 0
            for place in 0..<min(8, value.byteCount) { head |= UInt64(value.byte(at: place)) << (56 - 8 * place) }
            unsafe value.withUnsafeBytes { unsafe values[position] = Value(revision: item.revision, head: head, bytes: $0) }
        }
        unsafe values.keepFirst(limit) { a, b in
            guard unsafe a.head == b.head else { return unsafe (a.head > b.head) == isDescending }
            let order: Int = unsafe RawSpan(_unsafeBytes: a.bytes).compare(RawSpan(_unsafeBytes: b.bytes))
            return isDescending ? order > 0 : order < 0
        }
        return unsafe values.map { unsafe $0.revision }
    }
}

extension Array {
    /// Leaves the first `limit` elements in this order. The standard library's sort is stable.
    fileprivate mutating func keepFirst(_ limit: Int, by isEarlier: (Element, Element) -> Bool) {
        // Whoever waits for a lock or leads asks for one key of many, whenever another has left.
        if limit == 1, let first = self.min(by: isEarlier) { return self = [first] }
        if limit < count / 8 {
            // At least `limit` elements do not come after the bound.
            let bound: Element = stride(from: 0, to: count, by: 8).map { self[$0] }.sorted(by: isEarlier)[limit]
            removeAll { isEarlier(bound, $0) }
        }
        sort(by: isEarlier)
        if count > limit { removeLast(count - limit) }
    }
}
