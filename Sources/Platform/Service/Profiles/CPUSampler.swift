import CStacks
import EtcdBase
import EtcdSystem

/// Finds out where the process uses CPU time. For one caller at a time.
package enum CPUSampler {
    /// The CPU time that one sample stands for, as in Go.
    static let period: Interval = .milliseconds(10)

    /// Blocks for `duration`, or until `isCancelled`. Returns how often each stack was seen.
    static func sample(for duration: Interval, isCancelled: () -> Bool) throws(SystemError) -> [ThreadStack: Int64] {
        guard stacks_start_sampling(Int32(period.nanoseconds / 1000)) else { throw .last("start sampling") }
        defer { stop() }
        let end: Instant = Clock.now + duration
        var counts: [ThreadStack: Int64] = [:]
        var trace = stacks_trace()
        while Clock.now < end, !isCancelled() {
            if unsafe stacks_next_sample(&trace, Int32(period.milliseconds)) { counts[ThreadStack(trace), default: 0] += 1 }
        }
        return counts
    }

    /// Call this before `exec`. The sampling signal would otherwise terminate the new program.
    package static func stop() { stacks_stop_sampling() }
}
