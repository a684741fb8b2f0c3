extension Interval {
    /// Exponential backoff: this pause, doubled so many times, and at most `limit`. No number of times overflows.
    package func backedOff(times: Int = 1, upTo limit: Interval) -> Interval { min(scaled(by: 1 << Int64(min(max(times, 0), 62))), limit) }
}
