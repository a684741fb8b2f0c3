import CEtcdSystem

/// Memory for key records and their histories: blocks of any size, without a header.
///
/// Small blocks (≤ 1024 bytes, in steps of 8) are cut from chunks and, once freed, kept in a list per size; larger ones come
/// from malloc. Memory of deleted keys is reused for new ones, and `releaseFreeChunks` returns what is wholly unused. The owner of a block
/// knows its size and has to release it with the same size.
@safe
struct KeyArena: ~Copyable {
    /// Each has the addresses that were cut from it, or can still be.
    private var chunks: [Range<UInt>] = []
    /// Of the newest chunk: first unused byte, and how many follow.
    private var next: UnsafeMutableRawPointer?
    private var left = 0
    /// Heads of the lists of free blocks, by size / 8; a free block's first word is the next one's address.
    private let freeBlocks: UnsafeMutablePointer<UnsafeMutableRawPointer?>

    /// Of the blocks in those lists.
    private(set) var freeBytes: Int = 0
    /// The least of that since the last sweep.
    private var freeBytesKept: Int = 0
    private var sweep: ChunkSweep?

    static let smallBytesMax = 1024
    private static let classes = smallBytesMax / 8 + 1

    /// Very many blocks are wanted. Then chunks are larger, and the system is asked for pages of 2 MiB: it takes as long to provide each small one
    /// as to fill it.
    var isRestoring = false {
        didSet { prepared = nil }
    }
    private var prepared: PreparedChunk?

    init() {
        unsafe next = nil
        unsafe freeBlocks = .allocate(capacity: KeyArena.classes)
        unsafe freeBlocks.initialize(repeating: nil, count: KeyArena.classes)
    }

    deinit {
        for chunk in chunks { unsafe free(UnsafeMutableRawPointer(bitPattern: chunk.lowerBound)) }
        unsafe freeBlocks.deallocate()
    }

    /// Uninitialised memory, aligned to 8.
    @inline(__always)
    mutating func allocate(_ bytes: Int) -> UnsafeMutableRawPointer {
        let size = (bytes + 7) & ~7
        assert(bytes > 0)
        guard size <= KeyArena.smallBytesMax else { return unsafe KeyArena.fromSystem(size) }
        if let block = unsafe freeBlocks[size / 8] {
            unsafe freeBlocks[size / 8] = block.load(as: UnsafeMutableRawPointer?.self)
            freeBytes &-= size
            return unsafe block
        }
        if left < size { addChunk() }
        let block = unsafe next.unsafelyUnwrapped
        unsafe next = block + size
        left -= size
        return unsafe block
    }

    /// Returns a larger block with the same bytes in place of this one. The system gives the pages of a large one another address, and copies
    /// nothing.
    mutating func grow(_ block: UnsafeMutableRawPointer, from bytes: Int, to wanted: Int) -> UnsafeMutableRawPointer {
        guard (bytes + 7) & ~7 > KeyArena.smallBytesMax else {
            let larger = unsafe allocate(wanted)
            unsafe _ = memcpy(larger, block, bytes)
            unsafe release(block, bytes)
            return unsafe larger
        }
        guard let larger = unsafe realloc(block, (wanted + 7) & ~7) else {
            fatalError("out of memory: could not allocate \(wanted) bytes for the key index")
        }
        return unsafe larger
    }

    mutating func release(_ block: UnsafeMutableRawPointer, _ bytes: Int) {
        let size = (bytes + 7) & ~7
        guard size <= KeyArena.smallBytesMax else { return unsafe free(block) }
        unsafe block.storeBytes(of: freeBlocks[size / 8], as: UnsafeMutableRawPointer?.self)
        unsafe freeBlocks[size / 8] = block
        freeBytes &+= size
    }

    /// For blocks that are still in use when the arena is freed.
    static func freeIfLarge(_ block: UnsafeMutableRawPointer, _ bytes: Int) {
        if (bytes + 7) & ~7 > smallBytesMax { unsafe free(block) }
    }

    /// Frees the chunks in which no block is in use, once a further quarter of the arena is free. Visits up to `budget` blocks, and returns false
    /// if it has to be called again.
    mutating func releaseFreeChunks(budget: Int) -> Bool {
        if sweep == nil {
            freeBytesKept = min(freeBytesKept, freeBytes)
            guard freeBytes - freeBytesKept >= max(1 << 20, chunks.reduce(0) { $0 + $1.count } / 4) else { return true }
            // Blocks are still cut from the last chunk.
            sweep = ChunkSweep(chunks: Array(chunks.dropLast()), lists: (0..<Self.classes).map { unsafe UInt(bitPattern: freeBlocks[$0]) })
            unsafe freeBlocks.update(repeating: nil, count: Self.classes)
            freeBytes = 0
        }
        guard var running = sweep.take() else { return true }
        guard let unused = unsafe running.advance(budget: budget, keep: { unsafe release($0, $1) }) else {
            sweep = running
            return false
        }
        chunks.removeAll { unused.contains($0.lowerBound) }
        for start in unused { unsafe free(UnsafeMutableRawPointer(bitPattern: start)) }
        freeBytesKept = freeBytes
        return true
    }

    /// Chunks grow with the arena, so that a small store stays small and a large one has few chunks.
    private mutating func addChunk() {
        let isHuge = isRestoring && chunks.count >= 32
        let bytes = chunks.count < 16 ? 64 << 10 : isHuge ? 16 * Int(CSYSTEM_HUGE_PAGE_BYTES) : 1 << 20
        func allocate() -> UnsafeMutableRawPointer {
            let chunk = unsafe KeyArena.fromSystem(bytes)
            if isHuge { unsafe csystem_advise_huge_pages(chunk, bytes) }
            return unsafe chunk
        }
        let chunk = unsafe prepared?.take() ?? allocate()
        if let full = chunks.popLast() { chunks.append(full.dropLast(left)) }
        chunks.append(UInt(bitPattern: chunk)..<UInt(bitPattern: chunk) + UInt(bytes))
        // A prepared chunk takes its memory also where it stays unused. In a small index that would be a large part.
        if isRestoring, chunks.count >= 36 { prepared = unsafe PreparedChunk(allocate(), bytes: bytes) }
        unsafe next = chunk
        left = bytes
    }

    private static func fromSystem(_ bytes: Int) -> UnsafeMutableRawPointer {
        guard let memory = unsafe malloc(bytes) else { fatalError("out of memory: could not allocate \(bytes) bytes for the key index") }
        return unsafe memory
    }
}
