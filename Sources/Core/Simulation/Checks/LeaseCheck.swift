import EtcdBase

/// How far the members' monotonic clocks may be from true time.
package struct ClockRules: Sendable {
    /// A clock's seconds per true second, at most.
    package var maxRate: Double
    /// All forward jumps of one clock together.
    package var maxJump: Interval

    package init(maxRate: Double = 1, maxJump: Interval = .zero) {
        self.maxRate = maxRate
        self.maxJump = maxJump
    }

    /// True time that passes at least while some member's clock counts `interval`.
    func shortest(_ interval: Interval) -> Interval {
        let nanoseconds = Double(interval.nanoseconds - maxJump.nanoseconds) / maxRate
        return Interval(nanoseconds: max(0, Int64(nanoseconds)))
    }
}

/// Checks leases: none ends before its time unless a client revokes it.
package struct LeaseCheck: Sendable {
    let clocks: ClockRules
    /// The earliest permitted end of each lease, by id.
    private var earliestEnds: [Int64: Instant] = [:]
    private var requestedRevocations: Set<Int64> = []

    package init(clocks: ClockRules) { self.clocks = clocks }

    package mutating func granted(_ id: Int64, ttl: Int64, at now: Instant) {
        earliestEnds[id] = now + clocks.shortest(.seconds(ttl))
    }

    /// A renewal that was requested at `invoked` was acknowledged.
    package mutating func renewed(_ id: Int64, ttl: Int64, invoked: Instant) {
        guard let end = earliestEnds[id] else { return }
        earliestEnds[id] = max(end, invoked + clocks.shortest(.seconds(ttl)))
    }

    /// That time does not count for the leases that were alive at its start.
    package mutating func stoodStill(from start: Instant, for time: Interval) {
        for (id, end) in earliestEnds where end > start { earliestEnds[id] = end + time }
    }

    package mutating func revocationRequested(_ id: Int64) { requestedRevocations.insert(id) }

    /// The revocation was applied.
    package mutating func ended(_ id: Int64, at now: Instant) throws(Violation) {
        guard let end = earliestEnds.removeValue(forKey: id) else { return }
        if requestedRevocations.contains(id) || now >= end { return }
        throw Violation(.lease, "lease \(id) was ended before \(end.inSeconds), the earliest permitted time", at: now)
    }
}
