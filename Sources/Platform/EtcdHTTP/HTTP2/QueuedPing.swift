import EtcdBase
import EtcdSystem

/// Follows a server's keepalive ping that waits behind a response on a slow link.
///
/// Only data ahead of the ping extends its timeout, because the kernel of a frozen client also acknowledges later data.
struct QueuedPing {
    private let position: UInt64
    private var progress = TCPProgress()
    private var wasQueued: Bool = false

    /// `position` is the ping's offset in the TCP stream.
    init(position: UInt64) { self.position = position }

    /// Returns the time from which the ping's timeout runs, or the distant past if the ping was not delayed.
    mutating func lastAdvance(_ statistics: TCPStatistics, now: Instant) -> Instant {
        let isQueued: Bool = statistics.acknowledgedBytes < position
        if isQueued || wasQueued { progress.update(statistics, now: now) }
        wasQueued = isQueued
        return progress.deliveredAt
    }
}
