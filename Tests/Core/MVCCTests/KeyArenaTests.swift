import EtcdBase
import Testing

@testable import MVCC

@Suite struct KeyArenaTests {
    @Test func `unused chunks are returned, and blocks in use keep their bytes`() {
        var arena = KeyArena()
        var random = RandomSource(seed: 1)
        var blocks: [(address: UInt, bytes: Int)] = []
        func add() {
            let bytes = 8 + Int(random.next() % 1000)
            let block = unsafe arena.allocate(bytes)
            unsafe block.initializeMemory(as: UInt8.self, repeating: UInt8(truncatingIfNeeded: bytes), count: bytes)
            blocks.append((UInt(bitPattern: block), bytes))
        }
        for _ in 0..<20_000 { add() }
        for (number, (address, bytes)) in exchange(&blocks, with: []).enumerated() {
            if number < 2000, number % 3 == 0 {
                blocks.append((address, bytes))
            } else if let block = unsafe UnsafeMutableRawPointer(bitPattern: address) {
                unsafe arena.release(block, bytes)
            }
        }
        let before = arena.freeBytes
        while !arena.releaseFreeChunks(budget: 100) { add() }
        let after = arena.freeBytes
        #expect(before > 9_000_000 && (500_000..<3_000_000).contains(after))
        for _ in 0..<10_000 { add() }
        let damaged = blocks.count { address, bytes in
            let block = unsafe UnsafeRawBufferPointer(start: UnsafeRawPointer(bitPattern: address), count: bytes)
            return unsafe block.first != UInt8(truncatingIfNeeded: bytes) || block.last != block.first
        }
        #expect(damaged == 0)
    }
}
