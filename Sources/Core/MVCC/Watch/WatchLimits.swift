import EtcdBase

/// Limits of watches. Defaults are etcd's if it has them (limits.tsv, "watch").
package struct WatchLimits: Sendable {
    /// If more bytes than this wait to be sent on a stream, its watchers get nothing until half of them have been sent.
    package var streamBytesMax = 1 << 20
    /// A response of at least this size is split for watchers that asked for fragments: max-request-bytes + 524288.
    package var fragmentBytes = 1_572_864 + 524_288
    /// Between progress notifications; each stream adds up to a tenth of it.
    package var progressInterval = Interval.seconds(600)
    package static let progressIntervalMin = Interval.milliseconds(100)
    /// One catch-up slice reads at most this many rows, copies at most this many bytes of those that matched, both then up to
    /// the end of the transaction, and looks at this many watchers.
    package var sliceRows = 1024
    package var sliceBytes = 1 << 20
    package var sliceWatchers = 1024
    /// With more revisions left to read, the slice goes to a reader.
    package var revisionsAtOnce: Int = 32
    /// Bytes of events that one call may encode, while other requests wait. The remaining watchers get their events from the history.
    package var eventBytesPerCall = 8 << 20
    /// Decides whether a longer response is made in one piece.
    package var freeMemory: FreeMemory = .init()

    package init() {}

    /// Limits that depend on flags.
    package init(maxRequestBytes: Int, progressInterval: Interval) {
        fragmentBytes = maxRequestBytes + 524_288
        self.progressInterval = Swift.max(progressInterval, Self.progressIntervalMin)
    }
}
