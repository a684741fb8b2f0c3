import EtcdBase

extension Interval {
    /// Saturates at about 292 years.
    init(_ duration: Duration) { self.init(nanoseconds: Int64(clamping: duration.attoseconds / 1_000_000_000)) }

    var duration: Duration { .nanoseconds(nanoseconds) }
}
