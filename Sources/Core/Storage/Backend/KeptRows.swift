import EtcdBase

/// The rows that a compaction has left in a range of revisions, as they count in a hash. The next compaction need not read them unless it removes one.
struct KeptRows: Sendable {
    var range: Range<Revision>
    private(set) var count = 0
    private var sum: UInt32 = 0
    private var byteCount = 0
    /// Whether a tombstone counts depends on the compaction.
    private(set) var hasTombstone = false

    /// To remove one row, a compaction reads at most so many.
    static let countMax = 256

    init(from start: Revision) { range = start..<start }

    var part: CRC32C.Part { CRC32C.Part(sum: sum, byteCount: byteCount) }

    mutating func add(_ row: Revision, _ isTombstone: Bool, _ bytes: RawSpan, _ long: LongRow?) {
        sum = HashRows.sum(sum, row, isTombstone, bytes, long)
        byteCount += RevisionKey.byteCount + (long?.byteCount ?? bytes.byteCount)
        count += 1
        if isTombstone { hasTombstone = true }
    }

    /// Takes in the range that follows.
    mutating func add(_ next: KeptRows) {
        sum = next.part.checksum(continuing: sum)
        byteCount += next.byteCount
        count += next.count
    }
}
