import CEtcdSystem
import EtcdBase

/// The revisions of a key except its latest, ascending, in one block of the arena: count, capacity, and 12 bytes for each revision.
///
/// Appending is amortised O(1), and lookups are binary searches. Blocks grow by half, so that a revision of a long history takes at
/// most 18 bytes.
@safe
struct KeyHistory {
    let base: UnsafeMutableRawPointer

    struct Entry {
        var mainLow: UInt32
        var mainHigh: UInt32
        /// 31 bits of sub revision; the top bit marks a tombstone.
        var bits: UInt32

        init(_ revision: Revision, isTombstone: Bool) {
            mainLow = UInt32(truncatingIfNeeded: revision.main)
            mainHigh = UInt32(truncatingIfNeeded: revision.main >> 32)
            bits = UInt32(truncatingIfNeeded: revision.sub) | (isTombstone ? 1 << 31 : 0)
        }

        init(latestOf ref: KeyRef) { self.init(ref.latest, isTombstone: !ref.isAlive) }

        /// In the order of the backend's rows.
        func isBefore(_ other: Entry) -> Bool { revision != other.revision ? revision < other.revision : !isTombstone && other.isTombstone }

        var main: Int64 { Int64(mainHigh) << 32 | Int64(mainLow) }
        var isTombstone: Bool { bits >> 31 != 0 }
        var revision: Revision { Revision(main: main, sub: Int64(bits & (1 << 31 - 1))) }
    }

    private static let headerBytes = 8

    init?(of ref: KeyRef) {
        guard let base = unsafe ref.record.pointee.history else { return nil }
        unsafe self.base = base
    }

    private init(_ base: UnsafeMutableRawPointer) { unsafe self.base = base }

    var count: Int { unsafe Int(base.load(as: UInt32.self)) }
    private var capacity: Int { unsafe Int(base.load(fromByteOffset: 4, as: UInt32.self)) }
    private var blockBytes: Int { KeyHistory.headerBytes + 12 * capacity }
    private var entries: UnsafeMutablePointer<Entry> { unsafe (base + KeyHistory.headerBytes).assumingMemoryBound(to: Entry.self) }

    subscript(_ index: Int) -> Entry {
        assert(index >= 0 && index < count)
        return unsafe entries[index]
    }

    /// How many entries have a main revision ≤ `main`.
    func count(through main: Int64) -> Int {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if self[middle].main <= main { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func revision(at main: Int64) -> Revision? {
        let index = count(through: main) - 1
        guard index >= 0, !self[index].isTombstone else { return nil }
        return self[index].revision
    }

    func revision(at point: Revision) -> Revision? {
        var index = count(through: point.main) - 1
        // A transaction rarely changes a key more than once.
        while index >= 0, self[index].revision > point { index -= 1 }
        guard index >= 0, !self[index].isTombstone else { return nil }
        return self[index].revision
    }

    func prefetch() { unsafe csystem_prefetch(base) }

    /// After a restore, which adds entries in any order.
    func order() {
        guard (1..<max(count, 1)).contains(where: { self[$0].isBefore(self[$0 - 1]) }) else { return }
        var entries = unsafe UnsafeMutableBufferPointer(start: entries, count: count)
        unsafe entries.sort { $0.isBefore($1) }
    }

    /// Adds an entry at the end of the record's history.
    static func push(_ entry: Entry, _ ref: KeyRef, _ arena: inout KeyArena) {
        var history = KeyHistory(of: ref) ?? make(capacity: 1, &arena)
        if history.count == history.capacity {
            let bytes = bytes(for: history.capacity < 4 ? history.capacity * 2 : history.capacity * 3 / 2)
            history = unsafe KeyHistory(arena.grow(history.base, from: history.blockBytes, to: bytes))
            history.setCapacity(bytes)
        }
        let count = history.count
        unsafe history.entries[count] = entry
        history.setCount(count + 1)
        unsafe ref.record.pointee.history = history.base
    }

    /// Removes the oldest `dropped` entries of the record.
    static func drop(_ dropped: Int, of ref: KeyRef, _ arena: inout KeyArena) {
        guard dropped > 0, let history = KeyHistory(of: ref) else { return }
        let left = history.count - dropped
        assert(left >= 0)
        if left == 0 {
            history.free(&arena)
            unsafe ref.record.pointee.history = nil
        } else if left * 2 > history.capacity || history.capacity <= 4 {
            unsafe _ = memmove(history.entries, history.entries + dropped, left * 12)
            history.setCount(left)
        } else {
            let narrower = make(capacity: left, &arena)
            unsafe narrower.fill(from: history.entries + dropped, count: left)
            history.free(&arena)
            unsafe ref.record.pointee.history = narrower.base
        }
    }

    func free(_ arena: inout KeyArena) { unsafe arena.release(base, blockBytes) }

    /// The arena does not know the blocks that came from malloc.
    func freeIfLarge() { unsafe KeyArena.freeIfLarge(base, blockBytes) }

    private static func make(capacity: Int, _ arena: inout KeyArena) -> KeyHistory {
        let bytes = bytes(for: capacity)
        let history = unsafe KeyHistory(arena.allocate(bytes))
        history.setCount(0)
        history.setCapacity(bytes)
        return history
    }

    /// The arena rounds up to 8 bytes, and the history can use them.
    private static func bytes(for capacity: Int) -> Int { (headerBytes + 12 * capacity + 7) & ~7 }

    private func fill(from source: UnsafeMutablePointer<Entry>, count: Int) {
        assert(count <= capacity)
        unsafe _ = memcpy(entries, source, count * 12)
        setCount(count)
    }

    private func setCapacity(_ bytes: Int) {
        unsafe base.storeBytes(of: UInt32((bytes - KeyHistory.headerBytes) / 12), toByteOffset: 4, as: UInt32.self)
    }

    private func setCount(_ count: Int) { unsafe base.storeBytes(of: UInt32(count), as: UInt32.self) }
}
