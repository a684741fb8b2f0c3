import EtcdBase

/// Decides whether a loop looks for events for a moment before it sleeps. Waking a thread costs both sides more than the answer to a read does, above all
/// in a virtual machine. Belongs to the loop's thread.
///
/// The loop polls only if its last wait would have ended meanwhile, and most of those before it too. So clients that are far away or ask seldom cost
/// nothing, and neither does one quick answer of a peer.
///
/// Between two looks the thread lets others run. A thread that sleeps gets the processor back as soon as an event comes, but one that has let another run
/// must wait for the end of that one's time slice. So polling pauses when the processors are wanted for long work.
struct BusyPoll {
    /// Zero: the loop never polls.
    var time = Interval.zero
    /// A bit for each of the last eight waits, the latest lowest, which is set if a poll would have ended it.
    private var shortWaits: UInt8 = 0
    private var pausedUntil = Instant(nanoseconds: 0)
    private var nextPause = Self.pauseMin
    /// Polls since the last pause.
    private var goodPolls = 0

    /// If a poll takes this much longer than it should, another thread has had a whole time slice.
    static let delayMax = Interval.microseconds(500)
    static let pauseMin = Interval.milliseconds(10)
    /// On a machine that is always busy, one request in this time comes late.
    static let pauseMax = Interval.seconds(10)
    /// A delay after this many polls is an accident, and not a sign of a busy machine.
    static let pollsForTrust = 200

    static let shortWaitsMin = 5

    /// When the polling ends in a wait that begins now. Nil: the loop sleeps at once.
    func end(now: Instant) -> Instant? {
        shortWaits & 1 == 1 && shortWaits.nonzeroBitCount >= Self.shortWaitsMin && now >= pausedUntil ? now + time : nil
    }

    /// After each poll, with an event or without.
    mutating func polled(from start: Instant, until end: Instant) {
        guard end - start > time + Self.delayMax else {
            goodPolls += 1
            return
        }
        if goodPolls >= Self.pollsForTrust { nextPause = Self.pauseMin }
        pausedUntil = end + nextPause
        nextPause = min(nextPause.scaled(by: 4), Self.pauseMax)
        goodPolls = 0
    }

    /// After each wait that might have begun with a poll.
    mutating func waited(_ interval: Interval) { shortWaits = shortWaits << 1 | (interval < time ? 1 : 0) }
}
