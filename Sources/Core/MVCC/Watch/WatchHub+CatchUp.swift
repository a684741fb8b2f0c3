import EtcdBase
import EtcdWire
import Storage

/// Delivers events from the history, in slices.
///
/// A slice reads the rows once from the revision that its first watcher needs, for all unsynced watchers that need events from there on.
/// The first watcher is the one that has waited longest on the stream that has waited longest, so that all watchers make progress,
/// whatever their number and their revisions are.
extension WatchHub {
    /// Runs one slice. To be called again between other work as long as `hasWork` is true.
    package mutating func catchUp(store: borrowing Store, into outputs: inout WatchOutputs) {
        chooseCandidates(compactRevision: store.compactRevision, into: &outputs)
        if let first = scratch.candidates.first {
            var rows = ChangeSet()
            swap(&rows, &history)
            rows.removeAll()
            if let end = readSlice(store, from: watchers[Int(first)].next, into: &rows) {
                deliverSlice(rows, store, into: &outputs)
                advanceCandidates(past: end)
            } else {
                for place in scratch.touched.indices { forgetMatches(of: scratch.touched[place]) }
                scratch.endDelivery()
            }
            // A large transaction may have exceeded the limit by far. Its memory is freed.
            if rows.bytes.capacity <= 4 * limits.sliceBytes { swap(&rows, &history) }
            for place in scratch.candidates.indices { endSlice(scratch.candidates[place]) }
        }
        for place in scratch.servedStreams.indices.dropFirst() { queue(scratch.servedStreams[place]) }
        if let first = scratch.servedStreams.first { queue(first) }
        scratch.candidates.removeAll(keepingCapacity: true)
        scratch.servedStreams.removeAll(keepingCapacity: true)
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
                    let selector = Int(record.selector)
                    watchers[Int(watcher)].nextInSlice = selectors.records[selector].firstInSlice
                    selectors.records[selector].firstInSlice = watcher
                    scratch.candidates.append(watcher)
                }
                watcher = record.nextInState
                left -= 1
                looked += 1
            }
        }
    }

    /// Copies the rows that the watchers of the slice need, always whole transactions. Returns the last revision that was read, or nil if
    /// the backend is damaged.
    private mutating func readSlice(_ store: borrowing Store, from start: Int64, into rows: inout ChangeSet) -> Int64? {
        var seen = 0
        var end = published
        var lastMain = start
        for (first, last) in changes(from: start, store)?.map({ ($0, $0) }) ?? [(start, published)] where end == published {
            store.backend.scanOutlines(from: Revision(main: first, sub: 0), through: Revision(main: last, sub: .max)) {
                revision, isTombstone, row, long in
                if revision.main != lastMain, seen >= limits.sliceRows || rows.bytes.count >= limits.sliceBytes {
                    end = lastMain
                    return false
                }
                guard let view = try? Mvccpb.KeyValue.View(decoding: row) else {
                    store.backend.noteDamaged(revision)
                    return false
                }
                lastMain = revision.main
                seen += 1
                guard isWanted(row.subscripted(view.key), asChange: rows.changes.count) else { return true }
                guard long != nil else {
                    Self.take(revision, isTombstone, row, view, into: &rows)
                    return true
                }
                guard let whole = try? store.rowBytes(revision), let view = try? store.rowView(of: whole, at: revision) else { return false }
                Self.take(revision, isTombstone, whole, view, into: &rows)
                return true
            }
        }
        return store.backend.isDamaged ? nil : end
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
        return found.filter { start <= $0 && $0 <= published }.sorted()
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

    private static func take(_ revision: Revision, _ isTombstone: Bool, _ row: RawSpan, _ view: Mvccpb.KeyValue.View, into rows: inout ChangeSet) {
        let start = rows.bytes.count
        rows.bytes.append(row)
        let isCreate = !isTombstone && view.createRevision == view.modRevision
        rows.changes.append(
            ChangeSet.Change(
                revision: revision, isDelete: isTombstone, kv: ByteRange(offset: start, count: row.byteCount),
                key: ByteRange(offset: start + Int(view.key.offset), count: view.key.count),
                previous: isCreate ? nil : WatchHub.unknownRevision, oldLease: .zero, newLease: LeaseID(view.lease)))
    }

    private mutating func deliverSlice(_ rows: borrowing ChangeSet, _ store: borrowing Store, into outputs: inout WatchOutputs) {
        guard !scratch.touched.isEmpty else { return }
        scratch.beginDelivery(changes: rows.changes.count)
        let bytesMax = outputs.events.count + limits.eventBytesPerCall
        for place in scratch.touched.indices {
            let selector = scratch.touched[place]
            var sets = InlineArray<8, EventSet>(repeating: EventSet())
            var watcher = selectors.records[Int(selector)].firstInSlice
            while watcher != Self.none {
                let record = watchers[Int(watcher)]
                let variant = record.options.variant
                if !sets[variant].isMade, outputs.events.count < bytesMax {
                    sets[variant] = makeSet(selector, variant: variant, rows, store, into: &outputs)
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
                } else if hasEvents {
                    deliver(watcher, set, from: mark, revision: published, into: &outputs)
                }
                watcher = record.nextInSlice
            }
            forgetMatches(of: selector)
        }
        scratch.endDelivery()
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
