import EtcdBase
import EtcdSystem
import Synchronization

/// Memory for a part of a snapshot that its reader will soon take. All snapshots of the process share a budget of such blocks.
///
/// One thread appends while another reads.
final class SnapshotBlock: Sendable {
    /// Blocks of all snapshots together.
    final class Budget: Sendable {
        static let ofProcess = Budget(blocks: MemoryLimit.ofProcess.bound(48, part: 16 * bytesMax))

        fileprivate let left: Atomic<Int>

        init(blocks: Int) { left = Atomic(blocks) }
    }

    static let bytesMax = 1 << 20

    private let budget: Budget
    private let bytes = Mutex(ByteBuffer())

    /// Nil: the budget is used up.
    init?(from budget: Budget) {
        guard budget.left.wrappingSubtract(1, ordering: .relaxed).newValue >= 0 else {
            budget.left.wrappingAdd(1, ordering: .relaxed)
            return nil
        }
        self.budget = budget
        bytes.withLock { $0.reserve(Self.bytesMax) }
    }

    deinit { budget.left.wrappingAdd(1, ordering: .relaxed) }

    /// Takes as much as fits, in place of what it has from `offset` on. Returns the number of bytes taken.
    func write(_ more: RawSpan, at offset: Int) -> Int {
        let count = min(more.byteCount, Self.bytesMax - offset)
        bytes.withLock { bytes in
            bytes.truncate(to: offset)
            bytes.append(more.extracting(first: count))
        }
        return count
    }

    /// Requires that these bytes were written.
    func read(_ count: Int, at offset: Int, into buffer: inout ByteBuffer) {
        bytes.withLock { buffer.append($0.span.extracting(offset..<offset + count)) }
    }
}
