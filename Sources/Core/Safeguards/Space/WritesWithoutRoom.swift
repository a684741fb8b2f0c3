import EtcdBase

/// Writes that exceed the quota, and wait for a compaction that may make room.
struct WritesWithoutRoom<Write> {
    private typealias Waiting = (write: Write, bytes: Int, since: Instant)

    /// Oldest first.
    private var waiting: [Waiting] = []
    private var bytes: Int = 0
    private let bytesMax: Int
    /// The writes that are still to be admitted again in this turn.
    private var retries: ArraySlice<Waiting> = []
    /// While a write is admitted again: since when it has waited.
    private(set) var retriedSince: Instant?

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    var isEmpty: Bool { waiting.isEmpty }

    /// False if too many wait.
    mutating func add(_ write: Write, bytes size: Int, now: Instant) -> Bool {
        guard bytes < bytesMax else { return false }
        waiting.append((write, size, retriedSince ?? now))
        bytes += size
        return true
    }

    /// Removes the writes that have waited since `time` or longer.
    mutating func take(since time: Instant) -> [Write] { remove(since: time).map(\.write) }

    mutating func beginRetries(now: Instant) { retries = remove(since: now)[...] }

    mutating func nextRetry() -> Write? {
        let next: Waiting? = retries.popFirst()
        retriedSince = next?.since
        if next == nil { retries = [] }
        return next?.write
    }

    private mutating func remove(since time: Instant) -> [Waiting] {
        let taken: [Waiting] = Array(waiting.prefix { $0.since <= time })
        waiting.removeFirst(taken.count)
        for write in taken { bytes -= write.bytes }
        return taken
    }
}
