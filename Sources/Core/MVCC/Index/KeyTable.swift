import CEtcdSystem
import EtcdBase

/// Finds a key's record by its bytes: open addressing with linear probing, one word per key.
///
/// The hash's top 8 bits choose one of 256 parts, which grow on their own and by a quarter, so that no single insertion pays
/// for moving a million entries. The next 19 bits are kept in the entry, beside the 45 significant bits of the record's
/// address. The place of an entry depends only on them, so that growing reads no records.
///
///     entry  = 19 bits of hash | address >> 3          0 = free
///     place  = hash19 × capacity >> 19, then onwards
@safe
struct KeyTable: ~Copyable {
    @safe
    private struct Part {
        var entries: UnsafeMutablePointer<UInt64>?
        var count: UInt32
        var capacity: UInt32
    }

    @safe
    private struct Reserved {
        let start: UnsafeMutablePointer<UInt64>
        let count: Int
        /// Parts that are still there. With the last one the memory goes.
        var parts = KeyTable.partCount

        func has(_ entries: UnsafeMutablePointer<UInt64>) -> Bool { unsafe entries >= start && entries < start + count }
    }

    private let parts: UnsafeMutablePointer<Part>
    /// Where `reserve` has put the entries of all parts. One piece of memory can have pages of 2 MiB: with 40 million keys in small pages, finding out
    /// where an entry lies takes the processor longer than anything else.
    private var reserved: Reserved?
    private static let partCount = 256
    private static let tagBits: UInt64 = 19
    private static let addressMask: UInt64 = 1 << 45 - 1

    init() {
        unsafe parts = .allocate(capacity: KeyTable.partCount)
        unsafe parts.initialize(repeating: Part(entries: nil, count: 0, capacity: 0), count: KeyTable.partCount)
    }

    deinit {
        for index in 0..<KeyTable.partCount {
            if let entries = unsafe parts[index].entries, unsafe reserved?.has(entries) != true { unsafe free(entries) }
        }
        unsafe parts.deallocate()
        if let reserved { unsafe free(reserved.start) }
    }

    @inline(__always) private static func part(_ hash: UInt64) -> Int { Int(truncatingIfNeeded: hash >> 56) }
    @inline(__always) private static func tag(_ hash: UInt64) -> UInt64 { hash >> (56 - tagBits) & (1 << tagBits - 1) }

    @inline(__always)
    private static func record(_ entry: UInt64) -> KeyRef {
        unsafe KeyRef(UnsafeMutablePointer(bitPattern: UInt(truncatingIfNeeded: (entry & addressMask) << 3)).unsafelyUnwrapped)
    }

    @inline(__always)
    private static func place(_ tag: UInt64, _ capacity: UInt64) -> Int { Int(truncatingIfNeeded: (tag &* capacity) >> tagBits) }

    /// To be called some time before `find` or `insert`, which then need not wait for the memory.
    @inline(__always)
    func prefetch(_ hash: UInt64) {
        let part = unsafe parts + KeyTable.part(hash)
        guard let entries = unsafe part.pointee.entries else { return }
        unsafe csystem_prefetch(entries + KeyTable.place(KeyTable.tag(hash), UInt64(part.pointee.capacity)))
    }

    /// To be called between `prefetch` and `find`: has the processor load the first record that `find` will compare. Among 40 million keys every
    /// third new one has the same bits of its hash as another.
    @inline(__always)
    func prefetchRecord(_ hash: UInt64) {
        let part = unsafe parts + KeyTable.part(hash)
        guard let entries = unsafe part.pointee.entries else { return }
        let capacity = unsafe Int(part.pointee.capacity)
        let tag = KeyTable.tag(hash)
        let start = KeyTable.place(tag, UInt64(capacity))
        for index in start..<min(start + 16, capacity) {
            let entry = unsafe entries[index]
            if entry == 0 { return }
            if entry >> 45 == tag { return KeyTable.record(entry).prefetch() }
        }
    }

    @inline(__always)
    func find(_ key: RawSpan, _ hash: UInt64) -> KeyRef? {
        let part = unsafe parts + KeyTable.part(hash)
        guard let entries = unsafe part.pointee.entries else { return nil }
        let capacity = unsafe Int(part.pointee.capacity)
        let tag = KeyTable.tag(hash)
        var index = KeyTable.place(tag, UInt64(capacity))
        while true {
            let entry = unsafe entries[index]
            if entry == 0 { return nil }
            if entry >> 45 == tag {
                let found = KeyTable.record(entry)
                if found.key.equals(key) { return found }
            }
            index &+= 1
            if index == capacity { index = 0 }
        }
    }

    /// Requires that the key is not in the table.
    mutating func insert(_ ref: KeyRef, _ hash: UInt64) {
        let part = unsafe parts + KeyTable.part(hash)
        if unsafe Int(part.pointee.count) * 5 >= Int(part.pointee.capacity) * 4 {
            let capacity = unsafe Int(part.pointee.capacity)
            unsafe resize(part, to: max(8, capacity + capacity / 4))
        }
        let address = unsafe UInt64(UInt(bitPattern: ref.record))
        precondition(address & 7 == 0 && address >> 48 == 0)
        unsafe KeyTable.place(KeyTable.tag(hash) << 45 | address >> 3, part.pointee.entries.unsafelyUnwrapped, Int(part.pointee.capacity))
        unsafe part.pointee.count += 1
    }

    private static func place(_ entry: UInt64, _ entries: UnsafeMutablePointer<UInt64>, _ capacity: Int) {
        var index = place(entry >> 45, UInt64(capacity))
        while unsafe entries[index] != 0 {
            index &+= 1
            if index == capacity { index = 0 }
        }
        unsafe entries[index] = entry
    }

    /// Makes room for so many keys in a new table.
    mutating func reserve(_ keys: Int) {
        let capacity = KeyTable.capacity(for: keys / KeyTable.partCount)
        guard capacity > 8 else { return }
        precondition(reserved == nil)
        let count = capacity * KeyTable.partCount
        let start = unsafe KeyTable.allocate(count)
        unsafe csystem_advise_huge_pages(start, count * 8)
        // The first keys would ask the system for all of these pages, while other threads wait for the index.
        for index in stride(from: 0, to: count, by: 4096 / 8) { unsafe start[index] = 0 }
        reserved = unsafe Reserved(start: start, count: count)
        for index in 0..<KeyTable.partCount {
            unsafe parts[index] = Part(entries: start + index * capacity, count: 0, capacity: UInt32(capacity))
        }
    }

    /// Returns memory that was reserved and is not needed.
    mutating func fit() {
        guard reserved != nil else { return }
        var (count, capacity) = (0, 0)
        for index in 0..<KeyTable.partCount {
            unsafe count += Int(parts[index].count)
            unsafe capacity += Int(parts[index].capacity)
        }
        // All parts or none: what was reserved goes with the last.
        guard capacity * 4 > KeyTable.capacity(for: count) * 5 else { return }
        for index in 0..<KeyTable.partCount { unsafe resize(parts + index, to: KeyTable.capacity(for: Int(parts[index].count))) }
    }

    /// With which a part is three quarters full.
    private static func capacity(for count: Int) -> Int { max(8, count * 4 / 3) }

    private static func allocate(_ capacity: Int) -> UnsafeMutablePointer<UInt64> {
        guard let memory = unsafe calloc(capacity, 8) else { fatalError("out of memory: could not resize the key table to \(capacity) entries") }
        return unsafe memory.assumingMemoryBound(to: UInt64.self)
    }

    private mutating func resize(_ part: UnsafeMutablePointer<Part>, to capacity: Int) {
        let entries = unsafe KeyTable.allocate(capacity)
        for index in 0..<Int(unsafe part.pointee.capacity) {
            let entry = unsafe part.pointee.entries.unsafelyUnwrapped[index]
            if entry != 0 { unsafe KeyTable.place(entry, entries, capacity) }
        }
        unsafe release(part.pointee)
        unsafe part.pointee.entries = entries
        unsafe part.pointee.capacity = UInt32(capacity)
    }

    private mutating func release(_ part: Part) {
        guard let entries = unsafe part.entries else { return }
        guard let reserved, unsafe reserved.has(entries) else { return unsafe free(entries) }
        self.reserved?.parts -= 1
        guard reserved.parts == 1 else { return }
        unsafe free(reserved.start)
        self.reserved = nil
    }

    /// Requires that the record is in the table.
    mutating func remove(_ ref: KeyRef, _ hash: UInt64) {
        let part = unsafe parts + KeyTable.part(hash)
        guard let entries = unsafe part.pointee.entries else { preconditionFailure("the key table lost a key") }
        let capacity = unsafe Int(part.pointee.capacity)
        var hole = KeyTable.place(KeyTable.tag(hash), UInt64(capacity))
        while true {
            let entry = unsafe entries[hole]
            precondition(entry != 0, "the key table lost a key")
            if KeyTable.record(entry) == ref { break }
            hole = hole + 1 == capacity ? 0 : hole + 1
        }
        unsafe KeyTable.close(hole, entries, capacity)
        unsafe part.pointee.count -= 1
        if unsafe part.pointee.count == 0 {
            unsafe release(part.pointee)
            unsafe part.pointee = Part(entries: nil, count: 0, capacity: 0)
        }
    }

    /// Frees a place by moving later entries of its run back, as long as that takes none before the place it wants.
    private static func close(_ start: Int, _ entries: UnsafeMutablePointer<UInt64>, _ capacity: Int) {
        var hole = start
        var index = hole
        while true {
            index = index + 1 == capacity ? 0 : index + 1
            let entry = unsafe entries[index]
            if entry == 0 { break }
            let wanted = place(entry >> 45, UInt64(capacity))
            let fromWanted = index >= wanted ? index - wanted : index - wanted + capacity
            let fromHole = index >= hole ? index - hole : index - hole + capacity
            if fromWanted >= fromHole {
                unsafe entries[hole] = entry
                hole = index
            }
        }
        unsafe entries[hole] = 0
    }
}
