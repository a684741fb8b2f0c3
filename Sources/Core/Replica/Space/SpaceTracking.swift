import EtcdBase

/// What a member does by itself so that space does not stay short. `Replica+Space.swift` connects these parts. Replica's thread.
struct SpaceTracking {
    var writes = WritesWithoutRoom()
    var early = EarlyCompaction()
    var claims = ClaimRate()
    var shrinking = AutoDefragmenter()
    var report = SpaceReport()
    /// The cost of the largest write for which this member has raised or kept the present alarm.
    var refusedBytes: Int64?
}

/// Writes that exceed the quota, and wait for a compaction that may make room.
struct WritesWithoutRoom {
    typealias Write = (request: WaitingRequest, since: Instant)

    /// Oldest first.
    private var waiting: [Write] = []
    private var bytes = 0
    /// While a write is admitted again: since when it has waited.
    var retriedSince: Instant?

    var isEmpty: Bool { waiting.isEmpty }

    /// False if too many wait.
    mutating func add(_ request: WaitingRequest, now: Instant) -> Bool {
        guard bytes < EarlyRequests.bytesMax else { return false }
        waiting.append((request, retriedSince ?? now))
        bytes += Self.bytes(of: request)
        return true
    }

    /// Removes those that have waited since `time` or longer.
    mutating func take(since time: Instant) -> [Write] {
        let taken = Array(waiting.prefix { $0.since <= time })
        waiting.removeFirst(taken.count)
        for write in taken { bytes -= Self.bytes(of: write.request) }
        return taken
    }

    private static func bytes(of request: WaitingRequest) -> Int { request.block.count + EarlyRequests.overheadBytes }
}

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

/// Bounds the transactions that pass without room (`Quota.isCompactionClaim`): a hundred at once, and then about a megabyte of them a day.
struct ClaimRate {
    private var paidUntil = Instant(nanoseconds: 0)

    private static let price = Interval.seconds(10)
    private static let burst: Int64 = 100

    mutating func take(now: Instant) -> Bool {
        let next = max(paidUntil, now) + Self.price
        guard next <= now + Self.price.scaled(by: Self.burst) else { return false }
        paidUntil = next
        return true
    }
}
