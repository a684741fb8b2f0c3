import EtcdBase

extension Interval {
    /// A time in seconds, as callers of the public API give it. Longer, infinite and undefined times become the longest interval.
    init(seconds: Double) {
        let nanoseconds = seconds * 1e9
        // 2^63 is the first number above the range. Comparisons with NaN are false.
        let most = 9_223_372_036_854_775_808.0
        if nanoseconds < most, nanoseconds > -most {
            self.init(nanoseconds: Int64(nanoseconds))
        } else {
            self.init(nanoseconds: nanoseconds < 0 ? .min : .max)
        }
    }
}
