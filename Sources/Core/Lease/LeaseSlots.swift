import EtcdBase

/// The slot of each lease, by its id.
///
/// A dictionary that grows hashes all its keys anew, and no client is served meanwhile: with 400,000 leases for tens of milliseconds. So the ids are
/// divided among many dictionaries, each of which grows by itself.
struct LeaseSlots {
    private var parts = [[LeaseID: UInt32]](repeating: [:], count: 256)
    private(set) var count = 0

    /// The highest byte of the product depends on all bits of the id (Fibonacci hashing).
    static func part(of id: LeaseID) -> Int { Int((UInt64(bitPattern: id.rawValue) &* 0x9E37_79B9_7F4A_7C15) >> 56) }

    subscript(id: LeaseID) -> UInt32? { parts[Self.part(of: id)][id] }

    mutating func insert(_ slot: UInt32, for id: LeaseID) {
        if parts[Self.part(of: id)].updateValue(slot, forKey: id) == nil { count += 1 }
    }

    mutating func remove(_ id: LeaseID) -> UInt32? {
        guard let slot = parts[Self.part(of: id)].removeValue(forKey: id) else { return nil }
        count -= 1
        return slot
    }
}
