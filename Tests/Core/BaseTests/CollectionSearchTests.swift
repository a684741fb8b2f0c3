import EtcdBase
import Testing

@Suite struct CollectionSearchTests {
    @Test func `a text is found behind a false start, and not past the end`() {
        let text = "aaab, é"
        #expect(text.firstRange(of: "aab").map { text[..<$0.lowerBound] } == "a")
        #expect(text.contains("") && text.contains(", e\u{301}") && !text.contains(", e") && !text.contains("é.") && !"".contains("ab"))
        #expect([1, 2, 3].contains([2, 3]) && ![1, 2, 3].contains([1, 3]))
    }

    @Test func `only a whole prefix is trimmed, once`() {
        #expect("ababc".trimmingPrefix("ab") == "abc" && "a".trimmingPrefix("ab") == "a" && "ab".trimmingPrefix("ab").isEmpty)
        #expect("  a ".trimmingPrefix(while: \.isWhitespace) == "a ")
    }

    @Test func `a replacement is not searched again`() {
        #expect("a&b&".replacing("&", with: "&amp;") == "a&amp;b&amp;" && "aaaa".replacing("aa", with: "b", maxReplacements: 1) == "baa")
        #expect("ab".replacing("", with: "x") == "ab")
    }

    @Test func `a text is split at a separator of several characters`() {
        #expect("::a::::b::".split(separator: "::") == ["a", "b"])
        #expect("::a::".split(separator: "::", omittingEmptySubsequences: false) == ["", "a", ""])
        #expect("a::b::c".split(separator: "::", maxSplits: 1) == ["a", "b::c"])
    }
}
