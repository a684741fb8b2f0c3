import CRE2

/// A pattern that RE2 has compiled. A search takes time linear in the length of the text.
@safe final class RegexpProgram {
    /// For the program and its caches. A repeat of a Unicode class needs much: `\pL{255}` takes some MiB.
    private static let memoryBytesMax = 32 << 20

    private let code: OpaquePointer

    init(_ pattern: [UInt8]) throws(RegexpError) {
        var hasUnknownClass = false
        guard let code = unsafe cre2_compile(pattern + [0], pattern.count, Self.memoryBytesMax, &hasUnknownClass) else {
            if hasUnknownClass { throw RegexpError("the regular expression has an \(RegexpSyntax.unknownProperty)") }
            throw RegexpError(RegexpSyntax.tooLarge)
        }
        unsafe self.code = code
    }

    deinit { unsafe cre2_free(code) }

    /// The ranges of the first groups of the leftmost match, with nil for one that took no part in it. Requires valid UTF-8.
    func search(_ text: [UInt8], from start: Int, groups: Int) -> [Range<Int>?]? {
        var (bounds, start) = ([Int](repeating: 0, count: 2 * groups), start)
        while unsafe cre2_search(code, text.isEmpty ? [0] : text, text.count, start, &bounds, groups) {
            // RE2 tries every byte, so `\B` can match inside a character.
            guard bounds[0] < text.count, UTF8.isContinuation(text[bounds[0]]) else {
                return (0..<groups).map { bounds[2 * $0] < 0 ? nil : bounds[2 * $0]..<bounds[2 * $0 + 1] }
            }
            start = bounds[0] + 1
        }
        return nil
    }
}
