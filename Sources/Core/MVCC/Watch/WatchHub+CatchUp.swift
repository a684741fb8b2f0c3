import EtcdBase
import EtcdWire
import Storage

/// Delivers events from the history, in slices.
///
/// A slice reads the rows once from the revision that its first watcher needs, for all unsynced watchers that need events from there on.
/// The first watcher is the one that has waited longest on the stream that has waited longest, so that all watchers make progress,
/// whatever their number and their revisions are. A reader's thread reads the slices of watchers that are far behind, one at a time.
extension WatchHub {
    /// Runs one slice, or returns it for a reader. To be called again between other work as long as `hasWork` is true.
    package mutating func catchUp(store: borrowing Store, into outputs: inout WatchOutputs) -> HistorySlice? {
        let returned: HistorySlice? = reading.take()?.slice
        if let returned { resumeCandidates(of: returned, store) } else { chooseCandidates(compactRevision: store.compactRevision, into: &outputs) }
        if let first = scratch.candidates.first {
            if let returned, let end = returned.end {
                match(returned.rows)
                deliverSlice(returned.rows, through: end, store, into: &outputs)
                advanceCandidates(past: end)
                if returned.rows.bytes.capacity <= 4 * limits.sliceBytes { swap(&returned.rows, &history) }
            } else {
                let start: Int64 = returned?.extent.start ?? watchers[Int(first)].next
                let extent = HistorySlice.Extent(start: start, last: published, revisions: changes(from: start, store), limits: limits)
                if returned != nil || !handOut(extent, store) { serve(extent, store, into: &outputs) }
            }
            for place in scratch.candidates.indices { endSlice(scratch.candidates[place]) }
        }
        for place in scratch.servedStreams.indices.dropFirst() { queue(scratch.servedStreams[place]) }
        if let first = scratch.servedStreams.first { queue(first) }
        scratch.candidates.removeAll(keepingCapacity: true)
        scratch.servedStreams.removeAll(keepingCapacity: true)
        // Otherwise a slice would take two turns, and watchers could fall behind the writes.
        return returned != nil && hasWork ? catchUp(store: store, into: &outputs) : reading?.slice
    }

    /// The slice that `catchUp` has returned has run, or will not.
    package mutating func sliceReturned() { reading?.hasReturned = true }

    private mutating func serve(_ extent: HistorySlice.Extent, _ store: borrowing Store, into outputs: inout WatchOutputs) {
        var rows = ChangeSet()
        swap(&rows, &history)
        rows.removeAll()
        if let end = HistorySlice.read(extent, from: store.backend, into: &rows, isWanted: { isWanted($0, asChange: $1) }) {
            deliverSlice(rows, through: end, store, into: &outputs)
            advanceCandidates(past: end)
        } else {
            for place in scratch.touched.indices { forgetMatches(of: scratch.touched[place]) }
            scratch.endDelivery()
        }
        // A large transaction may have exceeded the limit by far. Its memory is freed.
        if rows.bytes.capacity <= 4 * limits.sliceBytes { swap(&rows, &history) }
    }

    /// False if there is too little to read. The newest rows still change, and stay with this thread.
    private mutating func handOut(_ extent: HistorySlice.Extent, _ store: borrowing Store) -> Bool {
        let last: Int64 = min(extent.last, store.backend.lastSealedRevision)
        guard extent.revisions?.count(where: { $0 <= last }) ?? Int(last - extent.start + 1) > limits.revisionsAtOnce else { return false }
        let slice = HistorySlice(
            HistorySlice.Extent(start: extent.start, last: last, revisions: extent.revisions, limits: limits), watchers: scratch.candidates,
            compactRevision: store.compactRevision, from: DetachedRows([], of: store.backend), seed: random.next())
        swap(&slice.rows, &history)
        slice.rows.removeAll()
        for watcher in scratch.candidates {
            let selector: UInt32 = watchers[Int(watcher)].selector
            _ = slice.selectors.acquire(selectors.key(selector), end: selectors.end(selector), kind: selectors.records[Int(selector)].kind)
            watchers[Int(watcher)].options.insert(.awaitsReader)
        }
        reading = (slice, hasReturned: false)
        return true
    }

    /// A slot without the mark belongs to another watcher by now.
    private mutating func resumeCandidates(of slice: HistorySlice, _ store: borrowing Store) {
        for watcher in slice.watchers where watcher < watchers.count && watchers[Int(watcher)].options.remove(.awaitsReader) != nil {
            if watchers[Int(watcher)].state == .unsynced, slice.compactRevision == store.compactRevision { addCandidate(watcher) }
        }
    }

    private mutating func addCandidate(_ watcher: UInt32) {
        let selector = Int(watchers[Int(watcher)].selector)
        watchers[Int(watcher)].nextInSlice = selectors.records[selector].firstInSlice
        selectors.records[selector].firstInSlice = watcher
        scratch.candidates.append(watcher)
    }

    /// Takes unsynced watchers in their order. Cancels those whose next revision was compacted, and adds the others to their selectors.
    /// Watchers that need earlier rows than the first one keep their position.
    private mutating func chooseCandidates(compactRevision: Int64, into outputs: inout WatchOutputs) {
        var start: Int64?
        var looked = 0
        while looked < limits.sliceWatchers, let stream = nextReady() {
            scratch.servedStreams.append(stream)
            var watcher = streams[Int(stream)].firstUnsynced
            var left = streams[Int(stream)].unsyncedCount
            while left > 0, looked < limits.sliceWatchers {
                let record = watchers[Int(watcher)]
                if record.next < compactRevision {
                    cancelCompacted(watcher, compactRevision, into: &outputs)
                } else if record.next >= start ?? record.next {
                    start = start ?? record.next
                    unlinkUnsynced(watcher)
                    linkUnsynced(watcher)
                    addCandidate(watcher)
                }
                watcher = record.nextInState
                left -= 1
                looked += 1
            }
        }
    }

    /// The revisions from `start` on in which the keys of this slice have changed, ascending. Nil unless the index finds them for less than a scan costs.
    private func changes(from start: Int64, _ store: borrowing Store) -> [Int64]? {
        var budget: Int = Int(min(published - start, Int64(limits.sliceRows))) / 2
        guard start > store.compactRevision, scratch.candidates.count < budget else { return nil }
        var found: Set<Int64> = []
        for watcher in scratch.candidates {
            var walk: KeyIndex.Walk = selectors.walk(watchers[Int(watcher)].selector, in: store.index)
            while let ref = walk.next() {
                let history: KeyHistory? = KeyHistory(of: ref)
                let earlier: Range<Int> = history.map { $0.count(through: start - 1)..<$0.count } ?? 0..<0
                budget -= 1 + earlier.count
                guard budget >= 0 else { return nil }
                if let history { for place in earlier { found.insert(history[place].main) } }
                found.insert(ref.latest.main)
            }
        }
        return found.filter { start <= $0 && $0 <= published }.ordered()
    }

    private mutating func match(_ rows: borrowing ChangeSet) {
        for place in rows.changes.indices { _ = isWanted(rows.bytes.span.subscripted(rows.changes[place].key), asChange: place) }
    }

    /// Notes the change for the selectors of this slice that match its key.
    private mutating func isWanted(_ key: RawSpan, asChange change: Int) -> Bool {
        scratch.found.removeAll(keepingCapacity: true)
        selectors.match(key, into: &scratch.found)
        var isTaken = false
        for place in scratch.found.indices {
            let selector = scratch.found[place]
            guard selectors.records[Int(selector)].firstInSlice != Self.none else { continue }
            note(change, for: selector)
            isTaken = true
        }
        return isTaken
    }

    /// `end`: the last revision that was read. Clients resume after a header's revision, so it must not be ahead of the events that were sent.
    private mutating func deliverSlice(_ rows: borrowing ChangeSet, through end: Int64, _ store: borrowing Store, into outputs: inout WatchOutputs) {
        guard let lastMain = rows.changes.last?.revision.main else { return }
        scratch.beginDelivery(changes: rows.changes.count)
        let bytesMax = outputs.events.count + limits.eventBytesPerCall
        for place in scratch.touched.indices {
            let selector = scratch.touched[place]
            var sets = InlineArray<8, EventSet>(repeating: EventSet())
            var watcher = selectors.records[Int(selector)].firstInSlice
            while watcher != Self.none {
                let record = watchers[Int(watcher)]
                defer { watcher = record.nextInSlice }
                // Events that nobody gets must not use up the bytes of this call, or no watcher might ever get on.
                guard record.next <= lastMain else { continue }
                let variant = record.options.variant
                if !sets[variant].isMade, outputs.events.count < bytesMax {
                    let start: Int64 = earliestNeed(from: watcher, variant: variant)
                    sets[variant] = makeSet(selector, variant: variant, historyStart: start, rows, store, into: &outputs)
                }
                let set = sets[variant]
                var mark = set.firstMark
                while mark < set.firstMark + set.count, scratch.marks[mark].main < record.next { mark += 1 }
                let hasEvents = mark < set.firstMark + set.count
                if !set.isMade || (hasEvents && streams[Int(record.stream)].isBlocked) {
                    watchers[Int(watcher)].options.insert(.wasSkipped)
                } else if set.lacksPrevious, record.next == store.compactRevision {
                    // The answer names the first revision from which this watcher can be served, so a client that resumes there is not
                    // cancelled again (etcd #10681).
                    watchers[Int(watcher)].options.insert(.wasSkipped)
                    cancelCompacted(watcher, record.next + 1, into: &outputs)
                } else {
                    if hasEvents { deliver(watcher, set, from: mark, revision: set.omittedFrom.map { $0 - 1 } ?? end, into: &outputs) }
                    if let omitted = set.omittedFrom { postpone(watcher, from: omitted, isTooLarge: set.count == 0, into: &outputs) }
                }
            }
            forgetMatches(of: selector)
        }
        scratch.endDelivery()
    }

    /// The first revision that this watcher, or a later one of its selector and variant, needs. A set that began earlier could be cut off before
    /// any of them gets an event, in every slice.
    private func earliestNeed(from first: UInt32, variant: Int) -> Int64 {
        var (watcher, earliest): (UInt32, Int64) = (first, .max)
        while watcher != Self.none {
            let record: Watcher = watchers[Int(watcher)]
            if record.options.variant == variant { earliest = min(earliest, record.next) }
            watcher = record.nextInSlice
        }
        return earliest
    }

    /// The watcher gets the events from `revision` on in a later slice. If that revision alone does not fit into the memory, the watcher is cancelled
    /// as by a compaction, which makes its client read the keys again.
    private mutating func postpone(_ watcher: UInt32, from revision: Int64, isTooLarge: Bool, into outputs: inout WatchOutputs) {
        watchers[Int(watcher)].options.insert(.wasSkipped)
        guard watchers[Int(watcher)].next <= revision else { return }
        watchers[Int(watcher)].next = revision
        guard isTooLarge else { return }
        oversizedRevision = revision
        cancelCompacted(watcher, revision + 1, into: &outputs)
    }

    private mutating func advanceCandidates(past end: Int64) {
        for index in scratch.candidates.indices {
            let watcher = scratch.candidates[index]
            guard !watchers[Int(watcher)].options.contains(.wasSkipped), watchers[Int(watcher)].next <= end else { continue }
            watchers[Int(watcher)].next = end + 1
            guard end == published else { continue }
            leaveState(watcher)
            place(watcher)
        }
    }

    private mutating func endSlice(_ watcher: UInt32) {
        watchers[Int(watcher)].options.remove(.wasSkipped)
        watchers[Int(watcher)].nextInSlice = Self.none
        selectors.records[Int(watchers[Int(watcher)].selector)].firstInSlice = Self.none
    }
}
