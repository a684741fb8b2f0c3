import EtcdBase
import EtcdWire

/// Where a pass over some ranges of keys goes on. All slices read one revision; only a compaction ends the pass early.
///
/// A slice is measured in *effort*, whose unit is the visit of one key in the index: about 20 ns.
package struct UsageCursor {
    /// As in a range request, but never a single key.
    package typealias Part = (start: [UInt8], end: [UInt8])

    /// What is left, in descending order.
    fileprivate var parts: [Part]
    /// So many bytes at the beginning of each key are not shown.
    fileprivate let namespaceBytes: Int
    package let revision: Int64
    /// Of all slices so far.
    package fileprivate(set) var effort = 0

    package var isAtEnd: Bool { parts.isEmpty }
    /// The first key that is left, without the namespace; empty at the end.
    package var next: [UInt8] { parts.last.map { Array($0.start.dropFirst(namespaceBytes)) } ?? [] }
}

extension Store {
    /// `parts`: in ascending order. `revision`: as in a range request.
    package func cursor(over parts: [UsageCursor.Part], namespaceBytes: Int, revision: Int64) throws(StoreError) -> UsageCursor {
        if revision > currentRevision { throw .futureRevision }
        let revision = revision <= 0 ? currentRevision : revision
        if revision < compactRevision { throw .compacted }
        return UsageCursor(parts: parts.reversed(), namespaceBytes: namespaceBytes, revision: revision)
    }

    /// Keys that exist at present in what the cursor has left.
    package func keyCount(leftTo cursor: UsageCursor) -> Int {
        var count = 0
        for (start, end) in cursor.parts { count += index.liveCount(BorrowedKeyRange(start.rawSpan, end.rawSpan)) }
        return count
    }

    private static let rowEffort = 48

    /// Only the rows of keys that have changed since the cursor's revision are read, and those whose lengths are too large for their records.
    package func advance(_ cursor: inout UsageCursor, effort: Int, into tally: inout ChildTally) throws(StoreError) {
        let (hidden, main) = (cursor.namespaceBytes, cursor.revision)
        try visit(&cursor, effort: effort) { ref, revision throws(StoreError) in
            let key = ref.key.extracting(droppingFirst: hidden)
            if ref.mod <= main, let valueBytes = ref.valueBytes { return (tally.add(key, valueBytes: valueBytes), true) }
            let valueBytes = try rowView(revision).value.count
            return (tally.add(key, valueBytes: valueBytes) + Self.rowEffort + valueBytes >> 7, true)
        }
    }

    /// Also ends the slice when the search's page is full.
    package func advance(_ cursor: inout UsageCursor, effort: Int, into search: inout KeySearch) throws(StoreError) {
        let hidden = cursor.namespaceBytes
        try visit(&cursor, effort: effort) { ref, revision throws(StoreError) in
            let key = ref.key.extracting(droppingFirst: hidden)
            guard search.readsValues else {
                search.add(key, RawSpan(), modRevision: revision.main)
                return (4 + key.byteCount >> 6, !search.isFull)
            }
            let row = try rowBytes(revision)
            search.add(key, row.subscripted(try rowView(of: row, at: revision).value), modRevision: revision.main)
            return (Self.rowEffort + row.byteCount >> 6, !search.isFull)
        }
    }

    /// One slice: calls `take` for the keys of the next part that exist at the cursor's revision.
    @inline(__always)
    private func visit(
        _ cursor: inout UsageCursor, effort effortMax: Int, _ take: (KeyRef, Revision) throws(StoreError) -> (effort: Int, goesOn: Bool)
    ) throws(StoreError) {
        guard cursor.revision >= prunedRevision else { throw .compacted }
        guard let (start, end) = cursor.parts.last else { return }
        var walk = index.walk(BorrowedKeyRange(start.rawSpan, end.rawSpan))
        var ahead = walk
        for _ in 0..<KeyRef.fetchDistance { ahead.next()?.prefetch() }
        var (effort, goesOn) = (0, true)
        var last: KeyRef?
        while goesOn, effort < effortMax, let ref = walk.next() {
            ahead.next()?.prefetch()
            last = ref
            let step = if let revision = ref.revision(at: cursor.revision) { try take(ref, revision) } else { (effort: 1, goesOn: true) }
            effort += step.effort
            goesOn = step.goesOn
        }
        cursor.effort += effort
        if walk.position == walk.end {
            cursor.parts.removeLast()
        } else if let last {
            cursor.parts[cursor.parts.count - 1].start = last.key.array + [0]
        }
    }
}
