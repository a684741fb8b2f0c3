import EtcdSystem
import Replica
import Synchronization

/// Counts the answers that the replica has made and no client loop has taken yet. A loop that gets no processor for a tenth of a second, as under a
/// quota, would otherwise find hundreds of megabytes: long answers and the history for watchers are made without a request for each piece. Any thread.
final class AnswerBacklog: Sendable {
    private let bytesMax: Int
    /// The client loops whose clients have too much unread.
    private let fullLoops: Atomic<Int> = .init(0)
    private let bytes = Atomic(0)
    /// There are no more short batches than requests, and counting them would cost each request something.
    private static let shortBytes = 16 << 10

    init(_ memory: MemoryLimit) { bytesMax = min(memory.bytes / 32, 256 << 20) }

    var isFull: Bool { bytes.load(ordering: .relaxed) > bytesMax || fullLoops.load(ordering: .relaxed) > 0 }

    /// A loop's `HTTPServer.holdsAnswersBack` has changed.
    func note(isLoopFull: Bool) { fullLoops.wrappingAdd(isLoopFull ? 1 : -1, ordering: .relaxed) }

    @inline(__always)
    func add(_ batch: borrowing ResponseBatch) {
        guard case let count = batch.byteCount, count > Self.shortBytes else { return }
        bytes.wrappingAdd(count, ordering: .relaxed)
    }

    /// True: it was full until now, and the replica has to be woken.
    @inline(__always)
    func remove(_ batch: borrowing ResponseBatch) -> Bool {
        guard case let count = batch.byteCount, count > Self.shortBytes else { return false }
        let (before, after) = bytes.wrappingSubtract(count, ordering: .relaxed)
        return before > bytesMax && after <= bytesMax
    }
}
