import CEtcdSystem

/// Writes a long file to the disk, piece by piece, so that the syncs of other files go on meanwhile, those of the log above all.
///
/// After each piece it pauses for as long as the disk took for it: half of the disk's time is left to others. That is not enough for a disk with a limit of
/// bytes per second, as virtual ones have: it takes everything at once until the limit is used up, and then makes all writers wait, often for a tenth of a
/// second. After such a wait the pieces come at longer intervals, but some 80 MB per second are left.
package struct PoliteWriter {
    /// The least time from one piece to the next. This and the other times are in nanoseconds.
    private(set) var interval: Int64 = 0
    /// Means of the last pieces: how long the disk took, and the time from one to the next.
    private var usualTime: Int64 = 0
    private var usualInterval: Int64 = 0
    private var pieces: Int64 = 0
    private var lastStart: Int64 = 0
    /// A wait holds up several pieces, and says only once that there were too many.
    private var mayGrowAt: Int64 = 0

    private static let millisecond: Int64 = 1_000_000
    private static let pauseMax = 20 * millisecond
    /// A disk that has reached its limit makes writers wait at least so long.
    private static let limitWait = 20 * millisecond
    private static let intervalMax = 5 * millisecond / 2
    private static let growthPause = 5000 * millisecond

    package init() {}

    /// Makes nothing durable. False: the file could not be written; `errno` says why.
    package mutating func write(_ descriptor: Int32, from begin: Int, to end: Int) -> Bool {
        let piece = Int(CSYSTEM_PIECE_BYTES)
        var begin = begin
        while begin < end {
            // A short rest goes with the last piece.
            let next = end - begin < 2 * piece ? end : begin + piece
            let start = Self.now
            guard csystem_write_range(descriptor, Int64(begin), Int64(next), 1) == 0 else { return false }
            begin = next
            let time = Self.now - start
            note(start: start, time: time)
            Self.sleep(until: start + max(interval, time + min(time, Self.pauseMax)))
        }
        return true
    }

    /// Looks at a piece that the disk began to take at `start`, and sets the interval.
    mutating func note(start: Int64, time: Int64) {
        defer { lastStart = start }
        guard pieces > 0 else {
            (pieces, usualTime) = (1, time)
            return
        }
        pieces = min(pieces + 1, 256)
        usualInterval += (start - lastStart - usualInterval) / pieces
        if time > Self.limitWait, time > 16 * usualTime {
            guard start >= mayGrowAt else { return }
            interval = min(max(interval, usualInterval) * 3 / 2, Self.intervalMax)
            mayGrowAt = start + time + Self.growthPause
        } else {
            usualTime += (time - usualTime) / pieces
            // The cause may have been another writer. So it becomes faster again, though only after gigabytes: each attempt can end in another wait.
            interval -= interval >> 16
        }
    }

    private static var now: Int64 { csystem_nanoseconds() }

    private static func sleep(until end: Int64) {
        let rest = end - now
        guard rest > 0 else { return }
        var time = timespec(tv_sec: Int(rest / 1_000_000_000), tv_nsec: Int(rest % 1_000_000_000))
        unsafe _ = nanosleep(&time, nil)
    }
}
