import EtcdBase

/// Counts each block of long output once, however many streams have queued it. Loop's thread.
final class SharedOutput {
    /// Keeps a block counted until the last piece that refers to it has been sent or dropped.
    final class Charge {
        private let owner: SharedOutput
        private let block: ByteBlock

        fileprivate init(_ block: ByteBlock, _ owner: SharedOutput) {
            self.owner = owner
            self.block = block
        }

        deinit { owner.release(block) }
    }

    /// Shorter pieces are counted in full, which is cheaper than looking up their blocks.
    static var pieceBytesMin: Int { 8 << 10 }

    private var references: [ObjectIdentifier: Int] = [:]
    // Every turn reads it. Accesses never overlap, and checking that costs more than the access.
    @exclusivity(unchecked) private var uncheckedRepeatedBytes: Int = 0

    /// To be subtracted from the sum of all queues, to get the memory that they take: the unsent bytes of the charged pieces, less their blocks.
    var repeatedBytes: Int { unsafe uncheckedRepeatedBytes }

    /// The pieces that have a charge have so many more unsent bytes, or fewer if negative.
    func addQueued(_ bytes: Int) { unsafe uncheckedRepeatedBytes += bytes }

    func charge(_ block: ByteBlock) -> Charge {
        let earlier: Int = references[ObjectIdentifier(block)] ?? 0
        references[ObjectIdentifier(block)] = earlier + 1
        if earlier == 0 { unsafe uncheckedRepeatedBytes -= block.count }
        return Charge(block, self)
    }

    private func release(_ block: ByteBlock) {
        let left: Int = references[ObjectIdentifier(block), default: 1] - 1
        references[ObjectIdentifier(block)] = left > 0 ? left : nil
        if left == 0 { unsafe uncheckedRepeatedBytes += block.count }
    }
}
