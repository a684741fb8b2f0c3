import EtcdBase

/// Decides when history that the retention has given up is compacted ahead of its time: when the data has used half of the room that the last
/// compaction left. So compactions are rare while present keys fill the quota slowly, and come in time when history fills it fast.
struct EarlyCompaction {
    /// The least size of the data since the last one.
    private var leastBytes: Int64 = 0
    private var proposedRevision: Int64 = 0
    private(set) var proposedAt: Instant?
    /// `OperationCounts.putBytes` at that time.
    var putBytesBefore: UInt64 = 0

    private static let pause = Interval.seconds(1)

    mutating func isDue(dataBytes: Int64, quotaBytes: Int64, isShort: Bool, now: Instant) -> Bool {
        leastBytes = min(leastBytes, dataBytes)
        if let proposedAt, now - proposedAt < Self.pause { return false }
        return isShort || quotaBytes > 0 && dataBytes - leastBytes > (quotaBytes - leastBytes) / 2
    }

    mutating func proposed(_ revision: Int64, dataBytes: Int64, now: Instant) {
        (proposedRevision, leastBytes, proposedAt) = (revision, dataBytes, now)
    }

    /// The last one is not applied yet, and not taken for lost.
    func isOnItsWay(compactRevision: Int64, patience: Interval, now: Instant) -> Bool {
        proposedRevision > compactRevision && proposedAt.map { now - $0 < patience } == true
    }
}
