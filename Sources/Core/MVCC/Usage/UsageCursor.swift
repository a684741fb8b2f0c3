import EtcdBase
import EtcdWire
import Storage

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
        if tally.countsHistory { return try advance(&cursor, effort: effort, historyInto: &tally) }
        try visit(&cursor, effort: effort) { ref, revision throws(StoreError) in
            let key = ref.key.extracting(droppingFirst: hidden)
            if ref.mod <= main, let valueBytes = ref.valueBytes { return (tally.add(key, valueBytes: valueBytes), true) }
            let valueBytes = try valueBytes(at: revision)
            return (tally.add(key, valueBytes: valueBytes) + Self.rowEffort + valueBytes >> 7, true)
        }
    }

    /// The history is that of the moment at which a key is visited. So it has no revision, and no compaction ends the pass.
    private func advance(_ cursor: inout UsageCursor, effort: Int, historyInto tally: inout ChildTally) throws(StoreError) {
        let hidden = cursor.namespaceBytes
        try walk(&cursor, effort: effort) { ref throws(StoreError) in
            guard let history = KeyHistory(of: ref) else { return (1, true) }
            let key = ref.key.extracting(droppingFirst: hidden)
            let rowsRead = min(history.count, Self.historyRowsMax)
            return (tally.add(key, valueBytes: max(0, bytes(of: history) - key.byteCount)) + rowsRead * Self.rowEffort, true)
        }
    }

    private static let historyRowsMax = 64

    /// That of a long history is estimated from a sample. The golden ratio spreads it evenly, without the rhythm that puts and deletions may have.
    private func bytes(of history: KeyHistory) -> Int {
        let count = history.count
        var sum = 0
        for number in 0..<min(count, Self.historyRowsMax) {
            let spread = (UInt64(number) &* 0x9E37_79B9_7F4A_7C15).multipliedFullWidth(by: UInt64(count)).high
            sum += backend.rowLength(at: history[count <= Self.historyRowsMax ? number : Int(spread)].revision) ?? 0
        }
        return count <= Self.historyRowsMax ? sum : sum * count / Self.historyRowsMax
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
        _ cursor: inout UsageCursor, effort: Int, _ take: (KeyRef, Revision) throws(StoreError) -> (effort: Int, goesOn: Bool)
    ) throws(StoreError) {
        guard cursor.revision >= prunedRevision else { throw .compacted }
        let main = cursor.revision
        try walk(&cursor, effort: effort) { ref throws(StoreError) in
            guard let revision = ref.revision(at: main) else { return (1, true) }
            return try take(ref, revision)
        }
    }

    /// The same for all keys of the index, deleted ones too.
    @inline(__always)
    private func walk(
        _ cursor: inout UsageCursor, effort effortMax: Int, _ take: (KeyRef) throws(StoreError) -> (effort: Int, goesOn: Bool)
    ) throws(StoreError) {
        guard let (start, end) = cursor.parts.last else { return }
        var walk = index.walk(BorrowedKeyRange(start.rawSpan, end.rawSpan))
        var ahead = walk
        for _ in 0..<KeyRef.fetchDistance { ahead.next()?.prefetch() }
        var (effort, goesOn) = (0, true)
        var last: KeyRef?
        while goesOn, effort < effortMax, let ref = walk.next() {
            ahead.next()?.prefetch()
            last = ref
            let step = try take(ref)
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
