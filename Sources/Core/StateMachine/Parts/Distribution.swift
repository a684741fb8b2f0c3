import EtcdBase

/// Observations counted by size, for one thread: the replica's own histogram.
package struct Distribution: Sendable, Equatable {
    private let start: Double
    /// For each bound, how many were no larger, and larger than the bound before it.
    package private(set) var counts: [UInt64]
    /// Also those above all bounds.
    package private(set) var total: UInt64 = 0
    package private(set) var sum = 0.0

    /// `count` bounds: `start`, and each twice the one before.
    package init(from start: Double, count: Int) {
        precondition(start > 0 && count > 0)
        self.start = start
        counts = Array(repeating: 0, count: count)
    }

    package var bounds: [Double] {
        var bound = start / 2
        return counts.map { _ in
            bound *= 2
            return bound
        }
    }

    package mutating func add(_ value: Double, times: UInt64 = 1) {
        var (place, bound) = (0, start)
        while value > bound, place < counts.count {
            bound *= 2
            place += 1
        }
        if place < counts.count { counts[place] += times }
        total += times
        sum += value * Double(times)
    }
}
