import EtcdBase

/// Measures for how long members have refused a channel's calls because they have no leader.
///
/// Without it, every new call would begin with rapid retries, and a client that makes many calls would never back off.
struct LeaderOutage {
    private var refusals: ClosedRange<Instant>?

    /// After this time without a refusal, the next refusal belongs to a new outage.
    private static let gapMax: Interval = .seconds(2)

    /// Returns the duration of the outage so far.
    mutating func noteRefusal(now: Instant) -> Interval {
        guard let earlier = refusals, now - earlier.upperBound < Self.gapMax else {
            refusals = now...now
            return .zero
        }
        refusals = earlier.lowerBound...now
        return now - earlier.lowerBound
    }

    mutating func end() { refusals = nil }
}
