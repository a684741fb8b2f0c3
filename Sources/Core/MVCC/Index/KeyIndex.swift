import CEtcdSystem
import EtcdBase

/// All keys with their revisions, in memory. It tells which row of the backend a reader at a revision sees.
///
/// Owned by the replica's thread. A key costs 40 bytes for its record, about 11 in the table and about 18 in the tree. Each older
/// revision costs 12 to 18 bytes until a compaction drops it.
///
/// A deleted key stays until a later revision is compacted: watchers that start at the compacted revision still see a tombstone of
/// that revision (etcd 3.5.16).
struct KeyIndex: ~Copyable {
    var arena = KeyArena()
    private var table = KeyTable()
    var tree = KeyTree()
    private let seed: UInt64

    /// Addresses of the records with a history or a tombstone, which a compaction has to visit. Zero in place of a removed one. A record
    /// is in the list exactly once while its dirty bit is set.
    var dirty: [UInt] = []
    /// Revisions in all histories.
    var supersededCount = 0
    private(set) var keyCount = 0
    /// The lengths of all keys, deleted ones too.
    private(set) var keyBytes: Int = 0
    /// During a restore: records that are not in the tree yet.
    var unordered: [KeySorter.Item] = []
    /// During a restore: a row has come after a later one of its key.
    var hasUnorderedHistories = false
    /// It stands in for an index that was freed. A lookup would give a wrong answer.
    var isUnloaded: Bool = false

    init(hashSeed: UInt64) { seed = hashSeed }

    deinit {
        func free(_ ref: KeyRef) {
            KeyHistory(of: ref)?.freeIfLarge()
            unsafe KeyArena.freeIfLarge(UnsafeMutableRawPointer(ref.record), ref.blockBytes)
        }
        var position = tree.start
        let end = tree.end
        while position != end {
            let ref = position.ref
            position.advance()
            free(ref)
        }
        for item in unordered { free(item.ref) }
    }

    var liveCount: Int { tree.liveTotal }

    @inline(__always) func hash(_ key: RawSpan) -> UInt64 { keyHash(key, seed: seed) }
    @inline(__always) func prefetch(_ hash: UInt64) { table.prefetch(hash) }
    @inline(__always) func prefetchRecord(_ hash: UInt64) { table.prefetchRecord(hash) }
    @inline(__always) func find(_ key: RawSpan, _ hash: UInt64) -> KeyRef? { table.find(key, hash) }

    @inline(__always) func find(_ key: RawSpan) -> KeyRef? {
        precondition(!isUnloaded)
        return table.find(key, hash(key))
    }

    /// The revision that a reader at `main` sees.
    @inline(__always)
    func revision(of key: RawSpan, at main: Int64) -> Revision? { find(key)?.revision(at: main) }

    // MARK: changes

    /// Adds a put. `found` is the result of `find` for the key. Requires that `revision` is the greatest so far.
    @inline(__always)
    mutating func put(_ found: KeyRef?, _ key: RawSpan, _ hash: UInt64, _ revision: Revision, hasLease: Bool, valueBytes: Int) {
        guard let ref = found else {
            let ref = make(key)
            ref.set(revision, create: revision.main, version: 1, hasLease: hasLease, valueBytes: valueBytes)
            table.insert(ref, hash)
            tree.insert(ref)
            keyCount += 1
            return
        }
        let wasAlive = ref.isAlive
        supersede(ref)
        ref.set(revision, create: wasAlive ? ref.create : revision.main, version: ref.version + 1, hasLease: hasLease, valueBytes: valueBytes)
        if !wasAlive { tree.adjustLive(ref, by: 1) }
    }

    /// Adds a deletion. Requires that the key is alive and that `revision` is the greatest so far. The tree's counts are wrong until
    /// `countDeleted` is called.
    mutating func deleteUncounted(_ ref: KeyRef, _ revision: Revision) {
        precondition(ref.isAlive)
        supersede(ref)
        ref.set(revision, create: ref.create, version: 0, hasLease: false, valueBytes: 0)
    }

    /// To be called after `count` keys of the leaf of `ref` were deleted.
    mutating func countDeleted(_ count: Int, beside ref: KeyRef) { tree.adjustLive(ref, by: -count) }

    /// Moves the latest revision into the history.
    mutating func supersede(_ ref: KeyRef) { addToHistory(KeyHistory.Entry(latestOf: ref), of: ref) }

    mutating func addToHistory(_ entry: KeyHistory.Entry, of ref: KeyRef) {
        KeyHistory.push(entry, ref, &arena)
        supersededCount += 1
        markDirty(ref)
    }

    mutating func markDirty(_ ref: KeyRef) {
        guard !ref.isDirty else { return }
        unsafe ref.record.pointee.bits |= KeyRecord.dirtyBit
        // Growing step by step would copy millions of places at one go. Memory that is not written costs nothing.
        if dirty.count == dirty.capacity { dirty.reserveCapacity(2 * keyCount) }
        dirty.append(ref.address)
    }

    func clearDirty(_ ref: KeyRef) { unsafe ref.record.pointee.bits &= ~KeyRecord.dirtyBit }

    /// During a restore: adds a record, but not to the tree yet.
    mutating func add(_ ref: KeyRef, _ hash: UInt64) {
        table.insert(ref, hash)
        unordered.append(KeySorter.Item(ref))
        keyCount += 1
    }

    /// Before a restore of so many keys at most.
    mutating func reserve(_ keysMax: Int) {
        table.reserve(keysMax)
        unordered.reserveCapacity(keysMax)
        unsafe unordered.withUnsafeMutableBufferPointer { items in
            if let start = items.baseAddress { unsafe csystem_advise_huge_pages(start, keysMax * MemoryLayout<KeySorter.Item>.stride) }
        }
    }

    /// After a restore.
    mutating func fitTable() { table.fit() }

    /// The caller has to set the revision.
    mutating func make(_ key: RawSpan) -> KeyRef {
        keyBytes += key.byteCount
        let memory = unsafe arena.allocate(KeyRecord.headerBytes + key.byteCount)
        let record = unsafe memory.bindMemory(to: KeyRecord.self, capacity: 1)
        unsafe record.initialize(
            to: KeyRecord(create: 0, mod: 0, version: 0, history: nil, bits: 0, lengths: KeyRecord.lengths(keyBytes: key.byteCount)))
        unsafe key.withUnsafeBytes { bytes in
            if let start = bytes.baseAddress { unsafe _ = memcpy(memory + KeyRecord.headerBytes, start, key.byteCount) }
        }
        return unsafe KeyRef(record)
    }

    /// Removes a key. Requires that it has no history.
    mutating func remove(_ ref: KeyRef) {
        table.remove(ref, hash(ref.key))
        tree.remove(ref)
        keyCount -= 1
        keyBytes -= ref.key.byteCount
        free(ref)
    }

    mutating func free(_ ref: KeyRef) { unsafe arena.release(UnsafeMutableRawPointer(ref.record), ref.blockBytes) }

    // MARK: ranges

    /// Keys in order from `position` to before `end`. Valid until a key is added or dropped.
    struct Walk {
        var position: KeyTree.Position
        let end: KeyTree.Position

        /// The leaf of the key that comes next.
        var leaf: KeyTreeNode { position.leaf }

        @inline(__always)
        mutating func next() -> KeyRef? {
            guard position != end else { return nil }
            let ref = position.ref
            position.advance()
            return ref
        }
    }

    func walkAll() -> Walk { Walk(position: tree.start, end: tree.end) }

    /// All keys of the range, deleted ones too.
    func walk(_ range: BorrowedKeyRange) -> Walk {
        precondition(!isUnloaded)
        let start = tree.position(of: range.start)
        switch range.bound {
        case .unbounded: return Walk(position: start, end: tree.end)
        case .before: return Walk(position: start, end: range.isEmpty ? start : tree.position(of: range.end))
        case .single:
            var end = start
            if start != tree.end, start.ref.key.equals(range.start) { end.advance() }
            return Walk(position: start, end: end)
        }
    }

    /// Keys of the range that are alive now. O(log n).
    func liveCount(_ range: BorrowedKeyRange) -> Int {
        precondition(!isUnloaded)
        switch range.bound {
        case .single: return find(range.start).map { $0.isAlive ? 1 : 0 } ?? 0
        case .unbounded: return tree.liveTotal - tree.liveCount(before: range.start)
        case .before: return range.isEmpty ? 0 : tree.liveCount(before: range.end) - tree.liveCount(before: range.start)
        }
    }
}
