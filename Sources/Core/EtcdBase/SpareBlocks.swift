import CEtcdSystem
import Synchronization

/// Large blocks of memory that buffers are done with, kept for the next ones. The C library would return them to the system, which has to clear and map
/// each page again: that takes several times as long as filling it.
///
/// Every block comes from malloc, so its holder may also resize or free it. Nothing is kept until a process sets `bytesMax`. Any thread.
@usableFromInline
package enum SpareBlocks {
    /// The C library reuses smaller blocks well.
    @inlinable package static var blockBytesMin: Int { 16 << 10 }
    private static let blockBytesMax = 8 << 20

    private struct Shelf {
        var addresses: [UInt] = []
        /// The fewest that it had since the last `freeUnused`. So many were not needed.
        var unused = 0
        /// `State.takes` when a block was last asked of it.
        var lastTake = 0
    }

    private struct State {
        var shelves = [Shelf](repeating: Shelf(), count: SpareBlocks.shelf(ofAtMost: SpareBlocks.blockBytesMax) + 2)
        var byteCount = 0
        var takes = 0

        mutating func pop(_ number: Int) -> UInt? {
            guard let address = shelves[number].addresses.popLast() else { return nil }
            shelves[number].unused = min(shelves[number].unused, shelves[number].addresses.count)
            byteCount -= SpareBlocks.size(of: number)
            return address
        }

        /// A block of the size that has not been asked for for the longest time.
        mutating func popStalest() -> UInt? {
            var stalest: Int?
            for number in shelves.indices where !shelves[number].addresses.isEmpty {
                if shelves[number].lastTake <= shelves[stalest ?? number].lastTake { stalest = number }
            }
            guard let stalest else { return nil }
            return pop(stalest)
        }
    }

    private static let state = Mutex(State())
    private static let limit = Atomic(0)

    /// Of all blocks that are kept.
    package static var bytesMax: Int {
        get { limit.load(ordering: .relaxed) }
        set { limit.store(newValue, ordering: .relaxed) }
    }

    package static var byteCount: Int { state.withLock(\.byteCount) }

    /// Four sizes for each power of two.
    private static func size(of shelf: Int) -> Int { (blockBytesMin / 4 * (4 + shelf % 4)) << (shelf / 4) }

    private static func shelf(ofAtMost bytes: Int) -> Int {
        let doublings = blockBytesMin.leadingZeroBitCount - bytes.leadingZeroBitCount
        return 4 * doublings + (bytes >> doublings) / (blockBytesMin / 4) - 4
    }

    static func keeps(_ bytes: Int) -> Bool { bytes >= blockBytesMin && bytes <= blockBytesMax && bytes <= bytesMax / 4 }

    /// A block of at least `bytes`, and at most three fifths more. Requires `keeps`. Nil: there is no memory.
    static func take(_ bytes: Int) -> (memory: UnsafeMutableRawPointer, capacity: Int)? {
        var first = shelf(ofAtMost: bytes)
        if size(of: first) < bytes { first += 1 }
        let found = state.withLock { state -> (address: UInt, capacity: Int)? in
            state.takes += 1
            for number in first...first + 1 {
                state.shelves[number].lastTake = state.takes
                if let address = state.pop(number) { return (address, size(of: number)) }
            }
            return nil
        }
        let capacity = found?.capacity ?? size(of: first)
        guard let memory = unsafe UnsafeMutableRawPointer(bitPattern: found?.address ?? 0) ?? malloc(capacity) else { return nil }
        return unsafe (memory, capacity)
    }

    /// In place of `free`.
    @inlinable
    static func release(_ memory: UnsafeMutableRawPointer?, capacity: Int) {
        if capacity < blockBytesMin { unsafe free(memory) } else { unsafe keep(memory, capacity: capacity) }
    }

    @usableFromInline
    static func keep(_ memory: UnsafeMutableRawPointer?, capacity: Int) {
        guard keeps(capacity) else { return unsafe free(memory) }
        let (number, address) = (shelf(ofAtMost: capacity), UInt(bitPattern: memory))
        let surplus = state.withLock { state in
            state.shelves[number].addresses.append(address)
            state.byteCount += size(of: number)
            var surplus: [UInt] = []
            while state.byteCount > bytesMax, let stale = state.popStalest() { surplus.append(stale) }
            return surplus
        }
        for address in surplus { unsafe free(UnsafeMutableRawPointer(bitPattern: address)) }
    }

    /// Frees the blocks that nobody has taken since the last call, or all of them.
    package static func freeUnused(all: Bool = false) {
        let addresses = state.withLock { state in
            var addresses: [UInt] = []
            for number in state.shelves.indices {
                let count = all ? state.shelves[number].addresses.count : state.shelves[number].unused
                addresses += state.shelves[number].addresses.prefix(count)
                state.shelves[number].addresses.removeFirst(count)
                state.shelves[number].unused = state.shelves[number].addresses.count
                state.byteCount -= count * size(of: number)
            }
            return addresses
        }
        for address in addresses { unsafe free(UnsafeMutableRawPointer(bitPattern: address)) }
    }
}
