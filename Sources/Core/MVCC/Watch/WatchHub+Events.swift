import EtcdBase
import EtcdWire
import Storage

/// Makes responses out of changes that selectors match.
///
/// An event is encoded once with and once without the previous value, and responses share these bytes. Only if the events of a response
/// are not adjacent in the buffer, they are encoded again.
extension WatchHub {
    typealias EventSet = WatchScratch.EventSet

    /// Adds the change to those that the selector matches. Changes have to come in ascending order.
    mutating func note(_ change: Int, for selector: UInt32) {
        let match = UInt32(scratch.matches.count)
        scratch.matches.append(WatchScratch.Match(change: UInt32(change), next: Self.none))
        let last = selectors.records[Int(selector)].lastMatch
        if last == Self.none {
            selectors.records[Int(selector)].firstMatch = match
            scratch.touched.append(selector)
        } else {
            scratch.matches[Int(last)].next = match
        }
        selectors.records[Int(selector)].lastMatch = match
    }

    /// To be called for each touched selector when it has been served.
    mutating func forgetMatches(of selector: UInt32) {
        selectors.records[Int(selector)].firstMatch = Self.none
        selectors.records[Int(selector)].lastMatch = Self.none
        scratch.marks.removeAll(keepingCapacity: true)
    }

    /// The events of one variant for the selector's matches. `historyStart` is the first revision to read from the history, or nil for
    /// new events.
    mutating func makeSet(
        _ selector: UInt32, variant: Int, historyStart: Int64?, _ changes: borrowing ChangeSet, _ store: borrowing Store,
        into outputs: inout WatchOutputs
    ) -> EventSet {
        let isFull = variant & 4 != 0
        var set = EventSet(isMade: true, firstMark: scratch.marks.count)
        scratch.chosen.removeAll(keepingCapacity: true)
        var (isAdjacent, expectedBytes) = (true, 0)
        var match = selectors.records[Int(selector)].firstMatch
        while match != Self.none {
            let change = scratch.matches[Int(match)].change
            match = scratch.matches[Int(match)].next
            guard variant & (changes.changes[Int(change)].isDelete ? 2 : 1) == 0 else { continue }
            if let historyStart, changes.changes[Int(change)].revision.main < historyStart { continue }
            if isFull, Self.isPreviousCompacted(changes.changes[Int(change)], store) { set.lacksPrevious = true }
            let known = isFull ? scratch.fullEvents[Int(change)] : scratch.plainEvents[Int(change)]
            if known.isEmpty || (!scratch.chosen.isEmpty && Int(known.offset) != set.end) { isAdjacent = false }
            set.end = Int(known.offset) + known.count
            scratch.chosen.append(change)
            // A previous value is usually as long as the new one.
            expectedBytes += (changes.changes[Int(change)].kv.count + 16) * (isFull && changes.changes[Int(change)].previous != nil ? 2 : 1)
        }
        set.count = scratch.chosen.count
        var checkedBytes: Int = outputs.events.count + limits.eventBytesPerCall
        if !isAdjacent { outputs.events.reserve(min(expectedBytes, limits.eventBytesPerCall)) }
        var place: Int = 0
        while place < set.count {
            if outputs.events.count > checkedBytes, !isAdjacent {
                checkedBytes = .max
                shorten(&set, encoded: place, isFull: isFull, isLive: historyStart == nil, changes, store)
                continue
            }
            let change = Int(scratch.chosen[place])
            place += 1
            if !isAdjacent { encode(change, isFull: isFull, changes, store, into: &outputs.events) }
            let event = isFull ? scratch.fullEvents[change] : scratch.plainEvents[change]
            scratch.marks.append(.init(main: changes.changes[change].revision.main, offset: Int(event.offset)))
            set.end = Int(event.offset) + event.count
        }
        return set
    }

    /// Leaves revisions out if the events that are not encoded yet do not fit into the memory. The events of one revision stay together, so the set
    /// becomes empty if its first revision does not fit. Events from the history are always split, because a proxy may have less memory.
    @inline(never)
    private mutating func shorten(
        _ set: inout EventSet, encoded: Int, isFull: Bool, isLive: Bool, _ changes: borrowing ChangeSet, _ store: borrowing Store
    ) {
        if isLive, limits.freeMemory.fitsResponse(eventBytes(encoded..<set.count, isFull: isFull, changes, store)) { return }
        let main: Int64 = changes.changes[Int(scratch.chosen[encoded])].revision.main
        var (start, end): (Int, Int) = (encoded, encoded)
        while start > 0, changes.changes[Int(scratch.chosen[start - 1])].revision.main == main { start -= 1 }
        while end < set.count, changes.changes[Int(scratch.chosen[end])].revision.main == main { end += 1 }
        let keepsRevision: Bool = start == 0 && limits.freeMemory.fitsResponse(eventBytes(encoded..<end, isFull: isFull, changes, store))
        let kept: Int = keepsRevision ? end : start
        guard kept < set.count else { return }
        set.omittedFrom = changes.changes[Int(scratch.chosen[kept])].revision.main
        set.count = kept
        guard kept < encoded else { return }
        set.end = scratch.marks[set.firstMark + kept].offset
        scratch.marks.removeLast(encoded - kept)
    }

    /// The approximate size of the events at these places of `scratch.chosen`.
    private func eventBytes(_ places: Range<Int>, isFull: Bool, _ changes: borrowing ChangeSet, _ store: borrowing Store) -> Int {
        var bytes: Int = 0
        for place in places {
            let change: ChangeSet.Change = changes.changes[Int(scratch.chosen[place])]
            bytes += change.kv.count + 16
            if isFull, let previous = previousRevision(of: change, in: changes, store) { bytes += store.backend.rowLength(at: previous) ?? 0 }
        }
        return bytes
    }

    /// Sends a watcher the events of `set` from mark `first` on. They are in one response, unless the watcher accepts fragments.
    mutating func deliver(_ watcher: UInt32, _ set: EventSet, from first: Int, revision: Int64, into outputs: inout WatchOutputs) {
        let record = watchers[Int(watcher)]
        watchers[Int(watcher)].options.remove(.progressIsDue)
        watchers[Int(watcher)].resumesAt = scratch.marks[set.firstMark + set.count - 1].main &+ 1
        let start = scratch.marks[first].offset
        let events = ByteRange(offset: start, count: set.end - start)
        let count = set.firstMark + set.count - first
        noteEvents(count, on: record.stream)
        if record.options.contains(.fragment), count >= 2, events.count + 64 >= limits.fragmentBytes {
            return deliverFragments(watcher, set, from: first, revision: revision, into: &outputs)
        }
        send(record.stream, .init(watchID: record.id, revision: revision), events: events, into: &outputs)
    }

    /// Each fragment is smaller than the limit or has only one event. All except the last are marked as incomplete. A head counts as 64
    /// bytes.
    private mutating func deliverFragments(
        _ watcher: UInt32, _ set: EventSet, from first: Int, revision: Int64, into outputs: inout WatchOutputs
    ) {
        let record = watchers[Int(watcher)]
        let last = set.firstMark + set.count
        var mark = first
        while mark < last {
            let start = scratch.marks[mark].offset
            var end = start
            repeat {
                end = mark + 1 < last ? scratch.marks[mark + 1].offset : set.end
                mark += 1
            } while mark < last && (mark + 1 < last ? scratch.marks[mark + 1].offset : set.end) - start + 64 < limits.fragmentBytes
            let head = WatchOutputs.Head(watchID: record.id, revision: revision, isFragment: mark < last)
            send(record.stream, head, events: ByteRange(offset: start, count: end - start), into: &outputs)
        }
    }

    /// Appends the event as element of WatchResponse.events.
    private mutating func encode(
        _ index: Int, isFull: Bool, _ changes: borrowing ChangeSet, _ store: borrowing Store, into events: inout ByteBuffer
    ) {
        let change = changes.changes[index]
        let row = changes.bytes.span.subscripted(change.kv)
        // The row of a deletion has only the key, but the event also needs the revision.
        let rowSize = row.byteCount + (change.isDelete ? FieldSize.of(0x18, int64: change.revision.main) : 0)
        var size = (change.isDelete ? 2 : 0) + FieldSize.of(0x12, byteCount: rowSize)
        let start = events.count
        if isFull, let previous = previousRow(of: change, in: changes, store) {
            size += FieldSize.of(0x1A, byteCount: previous.byteCount)
            appendStart(change, row, rowSize, size, to: &events)
            events.field(0x1A, always: previous)
        } else {
            appendStart(change, row, rowSize, size, to: &events)
        }
        let range = ByteRange(offset: start, count: events.count - start)
        if isFull { scratch.fullEvents[index] = range } else { scratch.plainEvents[index] = range }
    }

    private func appendStart(_ change: ChangeSet.Change, _ row: RawSpan, _ rowSize: Int, _ size: Int, to events: inout ByteBuffer) {
        events.reserve(size + 16)
        events.append(varint: 0x5A)
        events.append(varint: UInt64(size))
        events.field(0x08, bool: change.isDelete)
        events.append(varint: 0x12)
        events.append(varint: UInt64(rowSize))
        events.append(row)
        if change.isDelete { events.field(0x18, int64: change.revision.main) }
    }

    /// Whether the key had a value before the change that can no longer be looked up.
    ///
    /// A change that was just applied names its previous row. That row is still there even if a compaction was applied in the same turn, because
    /// rows are deleted only after the turn.
    private static func isPreviousCompacted(_ change: ChangeSet.Change, _ store: borrowing Store) -> Bool {
        change.revision.main <= store.compactRevision && needsLookUp(change)
    }

    /// As in etcd, the previous value is the one before the transaction, also for a key that the transaction itself changes twice.
    private static func needsLookUp(_ change: ChangeSet.Change) -> Bool {
        change.previous == unknownRevision || change.previous?.main == change.revision.main
    }

    /// The live row at the revision before the change. Nil if there was none or if it was compacted.
    @_lifetime(borrow store)
    private func previousRow(of change: ChangeSet.Change, in changes: borrowing ChangeSet, _ store: borrowing Store) -> RawSpan? {
        guard let previous = previousRevision(of: change, in: changes, store) else { return nil }
        // Without it the event would say that the key is new. But the backend's fault ends the member before the event leaves.
        return try? store.rowBytes(previous)
    }

    private func previousRevision(of change: ChangeSet.Change, in changes: borrowing ChangeSet, _ store: borrowing Store) -> Revision? {
        guard !Self.isPreviousCompacted(change, store) else { return nil }
        guard Self.needsLookUp(change) else { return change.previous }
        return store.revision(of: changes.bytes.span.subscripted(change.key), at: change.revision.main - 1)
    }

    /// Marks a change from the history whose previous row is looked up only if a watcher needs it.
    static var unknownRevision: Revision { Revision(main: -1, sub: 0) }
}
