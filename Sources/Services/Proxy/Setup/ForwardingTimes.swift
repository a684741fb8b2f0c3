import EtcdBase

/// Times of the flags `--proxy-…`.
package struct ForwardingTimes: Sendable, Equatable {
    package var dial = Interval.seconds(1)
    /// For an answer, and between its pieces; nil: any time, as long polls need it.
    package var read: Interval?
    package var write = Interval.seconds(5)

    package init() {}

    /// The defaults are extended on a slow link. Times that the user has changed are not.
    package var isBuiltIn: Bool { self == Self() }
}
