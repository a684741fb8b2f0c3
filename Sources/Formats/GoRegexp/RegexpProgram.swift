import CPCRE2
import Glibc

/// A pattern that PCRE2 has compiled, and its last match. PCRE2 backtracks where Go does not, so a match has limits. There is no JIT, which needs
/// memory that is both writable and executable.
@safe final class RegexpProgram {
    /// The processor time for all searches in one text. PCRE2 counts its steps anew at each position, so its own limit does not bound their sum.
    struct Budget {
        private static let attemptsPerReading = 16

        let milliseconds: Int
        private var attempts = 0
        private var start: Int?

        init(milliseconds: Int) { self.milliseconds = milliseconds }

        fileprivate mutating func allowsAttempt() -> Bool {
            attempts += 1
            guard attempts.isMultiple(of: Self.attemptsPerReading) else { return true }
            var time = timespec()
            unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
            let now = time.tv_sec * 1000 + time.tv_nsec / 1_000_000
            start = start ?? now
            return now - (start ?? now) <= milliseconds
        }
    }

    /// For each position at which a match is tried.
    private static let stepsMax: UInt32 = 10_000_000
    private static let heapKiBMax: UInt32 = 256 << 10

    private let code: OpaquePointer
    private let context: OpaquePointer
    private let match: OpaquePointer

    init(_ pattern: String) throws(RegexpError) {
        var failure: Int32 = 0
        var place = 0
        let bytes = Array(pattern.utf8)
        // A repeat that PCRE2 makes possessive reads any number of characters in one step, so the limit on steps would not bound the time.
        let options = PCRE2_UTF | PCRE2_NO_AUTO_POSSESS
        guard let code = unsafe pcre2_compile_8(bytes + [0], bytes.count, options, &failure, &place, nil) else {
            if failure == PCRE2_ERROR_UNKNOWN_UNICODE_PROPERTY { throw RegexpError("the regular expression has an \(RegexpParser.unknownProperty)") }
            throw RegexpError("the regular expression is too large or too deeply nested; shorten it, or use smaller repeat counts")
        }
        guard let context = unsafe pcre2_match_context_create_8(nil), let match = unsafe pcre2_match_data_create_from_pattern_8(code, nil) else {
            preconditionFailure("out of memory")
        }
        unsafe (self.code, self.context, self.match) = (code, context, match)
        unsafe pcre2_set_match_limit_8(context, Self.stepsMax)
        unsafe pcre2_set_heap_limit_8(context, Self.heapKiBMax)
    }

    deinit {
        unsafe pcre2_match_data_free_8(match)
        unsafe pcre2_match_context_free_8(context)
        unsafe pcre2_code_free_8(code)
    }

    /// Answers the callouts of `RegexpTranslation`: 0 goes on, 1 backtracks, and an error ends the search.
    private static func answer(_ block: pcre2_callout_block_8, _ budget: inout Budget) -> Int32 {
        if unsafe block.callout_number == 1 { return budget.allowsAttempt() ? 0 : PCRE2_ERROR_CALLOUT }
        // The group that has just ended is a round of a loop, and the group before it is where the loop began.
        let round = unsafe block.offset_vector + 2 * Int(block.capture_last)
        return unsafe round[0] == round[1] && round[0] != round[-2] ? 1 : 0
    }

    /// Requires valid UTF-8, and a start between two characters.
    func search(_ text: [UInt8], from start: Int, within budget: inout Budget) throws(RegexpError) -> Bool {
        let result = unsafe withUnsafeMutablePointer(to: &budget) { budget in
            unsafe pcre2_set_callout_8(
                context, { unsafe RegexpProgram.answer($0!.pointee, &$1!.assumingMemoryBound(to: Budget.self).pointee) }, budget)
            return unsafe pcre2_match_8(code, text.isEmpty ? [0] : text, text.count, start, PCRE2_NO_UTF_CHECK, match, context)
        }
        guard result < 0, result != PCRE2_ERROR_NOMATCH else { return result >= 0 }
        let limit =
            switch result {
            case PCRE2_ERROR_CALLOUT: "\(budget.milliseconds) ms"
            case PCRE2_ERROR_MATCHLIMIT, PCRE2_ERROR_DEPTHLIMIT: "\(Self.stepsMax) steps"
            default: "\(Self.heapKiBMax >> 10) MiB of memory"
            }
        throw RegexpError("the regular expression needs more than \(limit) for this text; begin it with ^, or avoid repeated groups such as (a+)+")
    }

    /// Nil for a group that took no part in the last match.
    func range(ofGroup number: Int) -> Range<Int>? {
        let ends = unsafe pcre2_get_ovector_pointer_8(match) + 2 * number
        return unsafe ends[0] < 0 ? nil : ends[0]..<ends[1]
    }
}
