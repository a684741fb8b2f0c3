import Auth
import EtcdBase
import Testing

@Suite struct SimpleTokensTests {
    private let start = Instant(nanoseconds: 0)

    @Test func `a token has the random letters and the index before that of its log entry`() {
        var tokens = SimpleTokens(lifetime: .seconds(300))
        let token = tokens.add(prefix: "abcdefghijklmnop", index: LogIndex(17), user: [1], now: start)
        #expect(token == "abcdefghijklmnop.16")
        #expect(SimpleTokens.index(in: Bytes(token).span) == LogIndex(16))
        #expect(tokens.user(of: Bytes(token), now: start) == Bytes([1]))
        // As a member of 3.5.1 gives it out.
        #expect(tokens.user(of: Bytes("abcdefghijklmnop.17"), now: start) == Bytes([1]))
        #expect(tokens.user(of: Bytes("abcdefghijklmnoq.16"), now: start) == nil)
        #expect(tokens.user(of: Bytes("abcdefghijklmnop"), now: start) == nil)
    }

    @Test func `each use starts the time of a token again, and without use it ends`() {
        var tokens = SimpleTokens(lifetime: .seconds(300))
        let token = Bytes(tokens.add(prefix: "a", index: LogIndex(1), user: [1], now: start))
        #expect(tokens.user(of: token, now: start + .seconds(299)) != nil)
        #expect(tokens.user(of: token, now: start + .seconds(598)) != nil)
        #expect(tokens.user(of: token, now: start + .seconds(898)) == nil)
        #expect(tokens.count == 0)
    }

    @Test func `the tokens of one user can be removed`() {
        var tokens = SimpleTokens(lifetime: .seconds(300))
        let first = Bytes(tokens.add(prefix: "a", index: LogIndex(1), user: [1], now: start))
        let second = Bytes(tokens.add(prefix: "b", index: LogIndex(2), user: [2], now: start))
        tokens.removeAll(of: [1])
        #expect(tokens.user(of: first, now: start) == nil)
        #expect(tokens.user(of: second, now: start) != nil)
    }

    @Test func `expired tokens do not fill the memory`() {
        var tokens = SimpleTokens(lifetime: .seconds(1))
        for number in 0..<100_000 {
            _ = tokens.add(prefix: "a", index: LogIndex(UInt64(number)), user: [1], now: start + .milliseconds(Int64(number)))
        }
        #expect(tokens.count < 10_000)
    }

    @Test(arguments: ["", "a", "a.", "a.b", "a.1.2", "a.-1", "a.+1", "a.18446744073709551616", "eyJ.eyJ.sig"])
    func `text that is no such token has no index`(_ token: String) {
        #expect(SimpleTokens.index(in: Bytes(token).span) == nil)
    }
}
