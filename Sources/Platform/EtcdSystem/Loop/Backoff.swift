import EtcdBase

/// The pauses between the retries of one operation: exponential backoff with jitter.
///
/// Each pause is a quarter longer than the one before. With such slow growth, a client notices the end of an outage after about a quarter of the outage's
/// duration at most, so a failover stays short.
package struct Backoff: Sendable {
    private let first: Interval
    private let limit: Interval
    private var current: Interval

    /// With the defaults, a client makes about 15 attempts in the first two seconds, and then two attempts a second.
    package init(first: Interval = .milliseconds(25), limit: Interval = .milliseconds(500)) {
        self.first = first
        self.limit = limit
        current = first
    }

    /// Returns the pause before the next attempt.
    package mutating func next() -> Interval {
        defer { current = min(current + Interval(nanoseconds: current.nanoseconds / 4), limit) }
        return current.jittered
    }

    /// For an operation that begins during an outage: continues with the pauses that it would have reached by now.
    package mutating func catchUp(withOutageOf duration: Interval) {
        current = min(max(current, Interval(nanoseconds: duration.nanoseconds / 4)), limit)
    }

    /// To be called after a success.
    package mutating func reset() { current = first }
}

extension Interval {
    /// A random interval from three quarters to five quarters of this one, so that clients that have failed together do not retry together.
    package var jittered: Interval {
        let quarter: Int64 = max(nanoseconds, 0) / 4
        let offset: Int64 = Int64(Entropy.number() % UInt64(2 * quarter + 1))
        return Interval(nanoseconds: saturatingSum(nanoseconds - quarter, offset))
    }
}
