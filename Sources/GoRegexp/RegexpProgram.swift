import CPCRE2

/// A pattern that PCRE2 has compiled, and its last match. PCRE2 backtracks where Go does not, so a match has limits. There is no JIT, which needs
/// memory that is both writable and executable.
@safe final class RegexpProgram {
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
        guard let code = unsafe pcre2_compile_8(bytes + [0], bytes.count, PCRE2_UTF, &failure, &place, nil) else {
            if failure == PCRE2_ERROR_UNKNOWN_UNICODE_PROPERTY { throw RegexpError("the regular expression has an \(RegexpParser.unknownProperty)") }
            throw RegexpError("the regular expression is too large; shorten it, or use smaller repeat counts")
        }
        guard let context = unsafe pcre2_match_context_create_8(nil), let match = unsafe pcre2_match_data_create_from_pattern_8(code, nil) else {
            preconditionFailure("out of memory")
        }
        unsafe (self.code, self.context, self.match) = (code, context, match)
        unsafe pcre2_set_match_limit_8(context, Self.stepsMax)
        unsafe pcre2_set_heap_limit_8(context, Self.heapKiBMax)
        unsafe pcre2_set_callout_8(context, { block, _ in unsafe RegexpProgram.isLaterEmptyRound(block!.pointee) ? 1 : 0 }, nil)
    }

    deinit {
        unsafe pcre2_match_data_free_8(match)
        unsafe pcre2_match_context_free_8(context)
        unsafe pcre2_code_free_8(code)
    }

    /// The group that has just ended is a round of a loop, and the group before it is where the loop began (see `RegexpTranslation`).
    private static func isLaterEmptyRound(_ block: pcre2_callout_block_8) -> Bool {
        let round = unsafe block.offset_vector + 2 * Int(block.capture_last)
        return unsafe round[0] == round[1] && round[0] != round[-2]
    }

    /// Requires valid UTF-8, and a start between two characters.
    func search(_ text: [UInt8], from start: Int) throws(RegexpError) -> Bool {
        let result = unsafe pcre2_match_8(code, text.isEmpty ? [0] : text, text.count, start, PCRE2_NO_UTF_CHECK, match, context)
        guard result < 0, result != PCRE2_ERROR_NOMATCH else { return result >= 0 }
        let limit = result == PCRE2_ERROR_HEAPLIMIT ? "\(Self.heapKiBMax >> 10) MiB of memory" : "\(Self.stepsMax) steps"
        throw RegexpError("the regular expression needs more than \(limit) for this text; simplify it, above all repeated groups such as (a+)+")
    }

    /// Nil for a group that took no part in the last match.
    func range(ofGroup number: Int) -> Range<Int>? {
        let ends = unsafe pcre2_get_ovector_pointer_8(match) + 2 * number
        return unsafe ends[0] < 0 ? nil : ends[0]..<ends[1]
    }
}
