import EtcdBase

/// A time limit that doubles when it expires, so that a repeated attempt succeeds at members that are steadily slow. It returns to its first value
/// a minute after the last expiry.
package struct GrowingLimit {
    private let first: Interval
    private var grown: (value: Interval, until: Instant)?

    private static let factorMax: Int64 = 8
    private static let memory: Interval = .seconds(60)

    package init(_ first: Interval) { self.first = first }

    package func value(now: Instant) -> Interval {
        guard let grown, now < grown.until else { return first }
        return grown.value
    }

    package mutating func noteExpiry(now: Instant) {
        let next: Interval = value(now: now).backedOff(upTo: first.scaled(by: Self.factorMax))
        grown = (next, now + next + Self.memory)
    }
}
