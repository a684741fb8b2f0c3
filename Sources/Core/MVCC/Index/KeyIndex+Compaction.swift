import EtcdBase

extension KeyIndex {
    func startCompaction(to revision: Int64, previous: Int64, remembersHash: Bool) -> CompactionWalk {
        CompactionWalk(revision: revision, previous: previous, remembersHash: remembersHash, end: dirty.count)
    }

    /// Visits up to `budget` records, and fewer if they have long histories. Returns true when the walk is complete. `walk` then has the
    /// revisions that were dropped.
    ///
    /// Each key keeps the revision that a reader at the compacted revision sees, and all later ones. A tombstone is dropped, unless its
    /// revision is exactly the compacted one.
    mutating func advance(_ walk: inout CompactionWalk, budget: Int) -> Bool {
        var left = budget
        while left > 0, walk.read < walk.end {
            guard let ref = KeyRef(address: dirty[walk.read]) else { preconditionFailure("an empty place in the dirty list") }
            precondition(ref.isDirty, "a record in the dirty list without its mark")
            KeyRef(address: dirty[min(walk.read + KeyRef.fetchDistance, walk.end - 1)])?.prefetch()
            left -= 1
            guard dropHistory(of: ref, &walk, &left) else { return false }
            // `skipped` may read the list between two slices, and this record may be removed by then.
            dirty[walk.read] = 0
            walk.read += 1
            if staysDirty(ref, &walk) {
                dirty[walk.write] = ref.address
                walk.write += 1
            }
        }
        guard walk.read == walk.end else { return false }
        dirty.removeSubrange(walk.write..<walk.end)
        (walk.read, walk.write, walk.end) = (0, 0, 0)
        if dirty.capacity > 8 * keyCount + 1024 { dirty = dirty.map(\.self) }
        return arena.releaseFreeChunks(budget: budget) && findKept(&walk, budget: left)
    }

    /// To drop so many revisions takes about as long as to visit a record.
    private static let revisionsPerVisit = 16

    /// Returns false if the history is too long for what is left of the slice. Then the next one goes on with it.
    private mutating func dropHistory(of ref: KeyRef, _ walk: inout CompactionWalk, _ left: inout Int) -> Bool {
        guard let history = KeyHistory(of: ref) else { return true }
        var dropCount = history.count(through: walk.revision)
        // A reader at the revision sees the last of them, unless the key's latest revision is old enough.
        if ref.mod > walk.revision, dropCount > 0, !isForgotten(history[dropCount - 1], walk.revision) { dropCount -= 1 }
        let rest = dropCount - walk.taken
        let end = rest / KeyIndex.revisionsPerVisit <= left ? dropCount : walk.taken + (left + 1) * KeyIndex.revisionsPerVisit
        for index in walk.taken..<end { walk.dropped.append(history[index].revision) }
        left -= (end - walk.taken) / KeyIndex.revisionsPerVisit
        guard end == dropCount else {
            walk.taken = end
            return false
        }
        walk.taken = 0
        KeyHistory.drop(dropCount, of: ref, &arena)
        supersededCount -= dropCount
        return true
    }

    /// Returns false if the next compaction need not visit the record: it was removed, or its only revision is alive.
    private mutating func staysDirty(_ ref: KeyRef, _ walk: inout CompactionWalk) -> Bool {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.tombstoneLost), !ref.isAlive, ref.mod == walk.revision {
                walk.dropped.append(ref.latest)
                remove(ref)
                return false
            }
        #endif
        if !ref.isAlive, ref.mod < walk.revision {
            walk.dropped.append(ref.latest)
            remove(ref)
            return false
        }
        guard ref.isAlive, KeyHistory(of: ref) == nil else { return true }
        clearDirty(ref)
        return false
    }

    private func isForgotten(_ entry: KeyHistory.Entry, _ revision: Int64) -> Bool { entry.isTombstone && entry.main < revision }

    /// Looks at up to `budget` keys for one of which a row up to the compacted revision is left. Returns false if it has to go on with the next
    /// ones. Rows that are written meanwhile have later revisions, and make no difference.
    private func findKept(_ compaction: inout CompactionWalk, budget: Int) -> Bool {
        let (start, end) = (Bytes(compaction.nextKey), Bytes([0]))
        var keys = walk(BorrowedKeyRange(start.span, end.span))
        var left = budget
        while let ref = keys.next() {
            guard left > 0 else {
                compaction.nextKey = ref.key.array
                return false
            }
            left -= 1
            if keepsRow(of: ref, at: compaction.revision) { return true }
        }
        compaction.keepsNothing = true
        return true
    }

    /// The key was alive at the revision, or deleted by it.
    private func keepsRow(of ref: KeyRef, at revision: Int64) -> Bool {
        if ref.revision(at: revision) != nil || (!ref.isAlive && ref.mod == revision) { return true }
        guard ref.mod > revision, let history = KeyHistory(of: ref) else { return false }
        let count = history.count(through: revision)
        return count > 0 && history[count - 1].main == revision
    }

    /// The rows up to `compacted` that the index still has but that HashKV(`revision`) omits: tombstones, and rows that were
    /// overwritten or deleted by then. Unsorted. If no key was alive at the revision, only tombstones at the compacted revision
    /// are omitted (formats.md §5.1).
    func skipped(at revision: Int64, compacted: Int64) -> [Revision] {
        #if PLANTED_BUGS
            if PlantedBug.isActive(.hashDiffers) { return [] }
        #endif
        let keepsNothing = !hasLive(at: revision)
        var skipped: [Revision] = []
        for address in dirty {
            guard let ref = KeyRef(address: address) else { continue }
            if ref.mod <= compacted, !ref.isAlive { skipped.append(ref.latest) }
            guard let history = KeyHistory(of: ref) else { continue }
            let kept = ref.revision(at: revision)
            let count = history.count(through: compacted)
            for index in 0..<count {
                let entry = history[index]
                // The compaction drops this row, but may not have visited the key yet.
                let isSuperseded = index < count - 1 || ref.mod <= compacted
                if isSuperseded || entry.isTombstone || (!keepsNothing && entry.revision != kept) { skipped.append(entry.revision) }
            }
        }
        return skipped
    }

    func hasLive(at revision: Int64) -> Bool {
        var walk = walkAll()
        while let ref = walk.next() { if ref.revision(at: revision) != nil { return true } }
        return false
    }
}
