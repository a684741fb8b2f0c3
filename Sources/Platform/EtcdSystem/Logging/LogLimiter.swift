import EtcdBase

/// Lets only some of the warnings through that repeat themselves: a disk that is slow must not be filled with lines about it.
package struct LogLimiter: Sendable {
    private let linesMax: Int
    private let period: Interval
    private var begunAt: Instant?
    private var lines = 0
    private var leftOut = 0

    package init(linesMax: Int = 10, period: Interval = .seconds(10)) {
        self.linesMax = linesMax
        self.period = period
    }

    /// Nil if the line is to be left out. Otherwise the number of those left out since the last one.
    package mutating func admit(now: Instant) -> Int? {
        if begunAt.map({ now - $0 >= period }) ?? true {
            begunAt = now
            lines = 0
        }
        guard lines < linesMax else {
            leftOut += 1
            return nil
        }
        lines += 1
        defer { leftOut = 0 }
        return leftOut
    }
}
