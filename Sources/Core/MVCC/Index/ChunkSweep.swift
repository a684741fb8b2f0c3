/// Finds the chunks of a `KeyArena` in which all blocks are free. It has the arena's free blocks to itself, and goes through them twice: to add up
/// their sizes for each chunk, and to give back those whose chunk stays.
struct ChunkSweep {
    /// In the order of their addresses.
    private let chunks: [Range<UInt>]
    private var freeBytes: [Int]
    /// The addresses of the first free blocks, by size / 8. A block's first word is the next one's address, or 0.
    private let lists: [UInt]
    private var hasCounted: Bool = false
    private var list: Int = 0
    private var next: UInt = 0

    init(chunks: [Range<UInt>], lists: [UInt]) {
        self.chunks = chunks.sorted { $0.lowerBound < $1.lowerBound }
        freeBytes = Array(repeating: 0, count: chunks.count)
        self.lists = lists
    }

    /// Visits up to `budget` blocks. At the end, returns the addresses of the unused chunks. `keep` gets each block of the others, with its size.
    mutating func advance(budget: Int, keep: (UnsafeMutableRawPointer, Int) -> Void) -> Set<UInt>? {
        var left: Int = budget
        while left > 0 {
            guard let block = unsafe UnsafeMutableRawPointer(bitPattern: next) else {
                if list == lists.count - 1, hasCounted { return Set(chunks.indices.filter(isUnused).map { chunks[$0].lowerBound }) }
                if list == lists.count - 1 { (list, hasCounted) = (0, true) }
                list += 1
                next = lists[list]
                continue
            }
            let chunk: Int? = place(of: next)
            next = unsafe block.load(as: UInt.self)
            left -= 1
            if !hasCounted, let chunk { freeBytes[chunk] += 8 * list }
            if hasCounted, chunk.map(isUnused) != true { unsafe keep(block, 8 * list) }
        }
        return nil
    }

    private func isUnused(_ chunk: Int) -> Bool { freeBytes[chunk] == chunks[chunk].count }

    private func place(of address: UInt) -> Int? {
        var (low, high): (Int, Int) = (0, chunks.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if chunks[middle].upperBound <= address { low = middle + 1 } else { high = middle }
        }
        return low < chunks.count && chunks[low].contains(address) ? low : nil
    }
}
