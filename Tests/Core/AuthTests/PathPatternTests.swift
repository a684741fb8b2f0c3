import Auth
import EtcdBase
import EtcdWire
import Testing

/// Who may do what by the v2 API (v2.md §7).
@Suite struct PathPatternTests {
    /// etcd answers the first row in two ways: it looks at a slash at the end of what the client has typed.
    @Test(arguments: [
        ("/a/*", "/a", true, false), ("/*", "/", true, true), ("/a/*", "/a/x", true, true), ("/a/*", "/ab", false, false),
        ("/a*", "/ab", true, true),
        ("/a", "/a", true, true), ("/a", "/a/x", false, false), ("*", "/a", true, true), ("", "/a", false, false),
    ])
    func `a pattern covers a path, or all that begin like it`(pattern: String, key: String, read: Bool, write: Bool) {
        let patterns = PathPatterns(read: [pattern], write: [pattern])
        #expect(patterns.allow(key, isWrite: false, isRecursive: false) == read)
        #expect(patterns.allow(key, isWrite: true, isRecursive: false) == write)
    }

    @Test func `what is below a key is covered by a star alone`() {
        #expect(!PathPatterns(read: ["/a"]).allow("/a", isWrite: false, isRecursive: true))
        #expect(PathPatterns(read: ["/a*"]).allow("/a", isWrite: false, isRecursive: true))
        #expect(PathPatterns(read: ["/a/*"]).allow("/a", isWrite: false, isRecursive: true))
        #expect(!PathPatterns(write: ["/a/*"]).allow("/a", isWrite: true, isRecursive: true))
    }

    @Test func `the header of a login is read as the standard says, and others are none`() {
        #expect(BasicLogin(Bytes("Basic dTpwOnE=").span)?.name == "u")
        #expect(BasicLogin(Bytes("basic dTpwOnE=").span)?.password == Array("p:q".utf8))
        for other in ["", "Basic", "Basic !", "Basic dQ==", "Bearer dTpwOnE="] { #expect(BasicLogin(Bytes(other).span) == nil) }
    }
}
