/// What a request may still read for its answer.
///
/// An answer changes no data, so that members may build different parts of it: only the member whose client waits builds any.
/// What a write changes never depends on a budget, since all members, Go members too, must make the same of an entry. A request
/// that uses up its budget is therefore refused before it is proposed, or has its whole effect and loses its answer; or what is left of
/// the answer is read later, piece by piece (`leavesGaps`).
package struct AnswerBudget {
    /// Bytes of rows. Negative once a row was larger than what was left.
    private var bytes: Int
    /// Keys that are looked at, whether they are in the answer or not.
    private var keys: Int
    /// Finding a row takes as long as copying so many bytes.
    private var bytesPerRow = 0
    /// What does not fit is left for later instead of being given up (`AnswerGap`).
    package private(set) var leavesGaps = false
    /// The answer is incomplete, and nothing more is read for it.
    package private(set) var isExceeded = false
    /// Of a range with more rows, none is read at once. Requires `leavesGaps`; 0 is no limit.
    package var rowsMax: UInt16 = 0

    package init(bytes: Int, keys: Int = .max) {
        (self.bytes, self.keys) = (bytes, keys)
        isExceeded = bytes <= 0
    }

    /// No client waits.
    package static var none: AnswerBudget { AnswerBudget(bytes: 0) }
    /// The answer may have the size of a gRPC message (limits.tsv, "gRPC send limit").
    package static var message: AnswerBudget { AnswerBudget(bytes: Int(Int32.max)) }

    /// What may be read in one go, while other requests wait: with 4 MiB this takes some milliseconds.
    package static func atOnce(bytes: Int) -> AnswerBudget {
        var budget = AnswerBudget(bytes: bytes, keys: bytes / 64)
        (budget.bytesPerRow, budget.leavesGaps) = (1024, true)
        return budget
    }

    package var bytesLeft: Int { max(0, bytes) }
    /// How many more keys may be looked at.
    var keysLeft: Int { max(0, keys) }

    @inline(__always)
    package mutating func spend(bytes count: Int) {
        bytes &-= count
        if bytes < 0 { isExceeded = true }
    }

    mutating func spend(keys count: Int) {
        keys &-= count
        if keys < 0 { isExceeded = true }
    }

    /// Whether a row of so many bytes is to be in the answer now.
    @inline(__always)
    mutating func takes(row count: Int) -> Bool {
        spend(bytes: count &+ bytesPerRow)
        return !isExceeded || !leavesGaps
    }

    /// A row was read that is not in the answer. All that it takes is time.
    mutating func spend(asideBytes count: Int) {
        if leavesGaps { spend(bytes: count + bytesPerRow) }
    }

    /// Nothing is left for later any more.
    mutating func giveUp() { (isExceeded, leavesGaps) = (true, false) }

    /// What is left under both.
    func poorer(_ other: AnswerBudget) -> AnswerBudget {
        var result = self
        result.bytes = min(bytes, other.bytes)
        result.keys = min(keys, other.keys)
        result.isExceeded = isExceeded || other.isExceeded
        return result
    }
}
