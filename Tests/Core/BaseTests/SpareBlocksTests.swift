import Testing

@testable import EtcdBase

@Suite struct SpareBlocksTests {
    /// Other tests of this process use the blocks meanwhile, so this asserts only what holds whatever they do.
    @Test func `buffers keep their bytes while blocks are reused, and no more than the limit is kept`() {
        SpareBlocks.bytesMax = 8 << 20
        defer { SpareBlocks.bytesMax = 0 }
        var random = RandomSource(seed: 1)
        var held: [(block: ByteBlock, byte: UInt8, count: Int)] = []
        var mostKept = 0
        for round in 0..<300 {
            let (byte, count) = (UInt8(round % 256), Int.random(in: 1...(1 << Int.random(in: 8...22, using: &random)), using: &random))
            var buffer = ByteBuffer(capacity: Int.random(in: 0...4 * count, using: &random))
            for part in [count / 3, count - count / 3] { buffer.append([UInt8](repeating: byte, count: part)) }
            held.append((buffer.freeze(), byte, count))
            guard held.count > 10 else { continue }
            let old = held.remove(at: Int.random(in: held.indices, using: &random))
            let isIntact = old.block.span.equals([UInt8](repeating: old.byte, count: old.count).rawSpan)
            #expect(isIntact)
            mostKept = max(mostKept, SpareBlocks.byteCount)
            if round % 50 == 0 { SpareBlocks.freeUnused() }
        }
        #expect(mostKept > 0 && mostKept <= 8 << 20)
        SpareBlocks.bytesMax = 0
        SpareBlocks.freeUnused(all: true)
        #expect(SpareBlocks.byteCount == 0)
    }

    @Test(arguments: [0, 1, 255, 256, 257, 65_536, 70_001, 1 << 24 + 5])
    func `a checksum goes on over bytes of which only the checksum and the number are known`(count: Int) {
        let bytes = [UInt8](repeating: 0xA7, count: count)
        let part = CRC32C.Part(sum: CRC32C.checksum(bytes.rawSpan), byteCount: count)
        for before in [0, 1, 0xDEAD_BEEF] as [UInt32] {
            let whole = CRC32C.checksum(continuing: before, bytes.rawSpan)
            #expect(part.checksum(continuing: before) == whole)
        }
    }
}
