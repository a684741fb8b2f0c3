import EtcdBase
import EtcdSystem

/// Decides whether a socket that accepts no more output is still draining.
///
/// The kernel reports a full socket as writable only after a third of its buffer has been sent, which can take minutes on a slow link. A reader
/// that takes less than `HTTPLimits.progressBytesMin` per `HTTPLimits.requestTimeout` is treated as stalled.
package struct OutputDrain: Sendable {
    private var progress = TCPProgress()
    /// The acknowledged bytes when the reader was last seen to have taken the minimum.
    private var milestone: (bytes: UInt64, at: Instant)?
    /// The output is not stalled before this time.
    package private(set) var deadline = Instant(nanoseconds: .min)

    package init() {}

    /// Asks the kernel if `deadline` has passed, and extends it after progress.
    package mutating func isMoving(_ descriptor: Int32, _ limits: HTTPLimits, now: Instant) -> Bool {
        guard deadline <= now else { return true }
        guard let statistics = TCPStatistics(descriptor), statistics.hasUndeliveredData else { return false }
        progress.update(statistics, now: now)
        var reached: (bytes: UInt64, at: Instant) = milestone ?? (statistics.acknowledgedBytes, now)
        if statistics.acknowledgedBytes >= reached.bytes + UInt64(HTTPLimits.progressBytesMin) { reached = (statistics.acknowledgedBytes, now) }
        milestone = reached
        deadline = min(progress.deliveredAt + limits.writeStallTimeout + statistics.allowance, reached.at + limits.requestTimeout)
        return now < deadline
    }
}
