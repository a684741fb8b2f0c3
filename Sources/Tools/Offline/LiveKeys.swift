/// Counts the keys whose last row is no tombstone. Hashes stand for the keys, which may not fit into memory.
///
/// A `Set` would hash each hash again.
struct LiveKeys {
    /// An open hash table. A slot's lowest bit says that the key is live, and the next one that the slot is used.
    private var slots: [UInt] = .init(repeating: 0, count: 1024)
    private var usedCount: Int = 0

    var count: Int { slots.count { $0 & 1 == 1 } }

    mutating func note(_ key: RawSpan, isLive: Bool) {
        var hasher: Hasher = .init()
        unsafe key.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        store(UInt(bitPattern: hasher.finalize()) & ~1 | (isLive ? 3 : 2))
        guard 4 * usedCount > 3 * slots.count else { return }
        usedCount = 0
        let earlier: [UInt] = slots
        slots = .init(repeating: 0, count: 2 * earlier.count)
        for slot in earlier where slot != 0 { store(slot) }
    }

    private mutating func store(_ slot: UInt) {
        var place: Int = Int(slot >> 2) & (slots.count - 1)
        while slots[place] != 0, slots[place] | 1 != slot | 1 { place = (place + 1) & (slots.count - 1) }
        if slots[place] == 0 { usedCount += 1 }
        slots[place] = slot
    }
}
