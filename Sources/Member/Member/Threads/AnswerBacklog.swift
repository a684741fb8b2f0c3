import EtcdBase
import EtcdPlatform
import Replica
import Synchronization

/// Counts the answers that the replica has made and no client loop has taken yet. A loop that gets no processor for a tenth of a second, as under a
/// quota, would otherwise find hundreds of megabytes: long answers and the history for watchers are made without a request for each piece. Any thread.
final class AnswerBacklog: Sendable {
    /// Nil: nothing is counted.
    private let bytesMax: Int?
    private let bytes = Atomic(0)
    /// There are no more short batches than requests, and counting them would cost each request something.
    private static let shortBytes = 16 << 10

    init(_ memory: MemoryLimit) { bytesMax = memory.isAmple ? nil : memory.bytes / 32 }

    var isFull: Bool { bytesMax.map { bytes.load(ordering: .relaxed) > $0 } ?? false }

    @inline(__always)
    func add(_ batch: borrowing ResponseBatch) {
        guard bytesMax != nil, case let count = batch.byteCount, count > Self.shortBytes else { return }
        bytes.wrappingAdd(count, ordering: .relaxed)
    }

    /// True: it was full until now, and the replica has to be woken.
    @inline(__always)
    func remove(_ batch: borrowing ResponseBatch) -> Bool {
        guard let bytesMax, case let count = batch.byteCount, count > Self.shortBytes else { return false }
        let (before, after) = bytes.wrappingSubtract(count, ordering: .relaxed)
        return before > bytesMax && after <= bytesMax
    }
}
