/// Decides whether a loop's thread takes on `SpareTimeWork`. Belongs to the loop's thread.
///
/// Work that often keeps somebody waiting belongs to a thread of its own, and now and then it is tried whether that is still so. A rare collision, as
/// between requests that arrive at random, costs only a few refusals.
struct SpareTimeBackoff {
    /// So many times more, work is refused.
    private var left = 0
    /// What `left` began with. It grows with each collision, and shrinks with each try without one.
    private var length = 0
    private var lengthBefore = 0

    static let lengthMax = 64

    mutating func mayTry() -> Bool {
        guard left > 0 else { return true }
        left -= 1
        return false
    }

    mutating func tried(keptOthersWaiting: Bool) {
        lengthBefore = length
        length = keptOthersWaiting ? min(max(2, length * 4), Self.lengthMax) : length / 2
        if keptOthersWaiting { left = length }
    }

    /// What came during the last try could wait as long.
    mutating func forgive() { if left > 0, left == length { (left, length) = (0, lengthBefore / 2) } }
}
