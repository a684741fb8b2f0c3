import EtcdBase
import Replica

/// Decides how much a turn of the replica may have and still be taken by the thread that brings it. Belongs to the thread that has the replica.
///
/// At a high rate the replica's own thread should take nearly all turns, since it works beside the others and forms large batches. At a lower rate
/// it would be woken for each request. A slow disk or a long link makes dozens of requests finish at once even there, which is no sign of load.
struct ShortTurnLimit {
    /// In `Replica.Input.weight`, like all sizes here.
    private(set) var sizeMax = Self.sizeMaxAtLowRate
    private var periodEnd = Instant(nanoseconds: 0)
    private var sizeInPeriod = 0

    static var sizeMaxAtLowRate: Int { 64 }
    static var period: Interval { .milliseconds(10) }
    /// 60,000 reads a second, or half as many writes, which count again when they are durable.
    static var highRate: Int { 600 }

    /// For each turn.
    mutating func note(_ size: Int, now: Instant) {
        if now >= periodEnd {
            if sizeInPeriod <= Self.highRate || now >= periodEnd + Self.period { sizeMax = Self.sizeMaxAtLowRate }
            (periodEnd, sizeInPeriod) = (now + Self.period, 0)
        }
        sizeInPeriod += size
        if sizeInPeriod > Self.highRate { sizeMax = Replica.Input.lightWeight }
    }
}
