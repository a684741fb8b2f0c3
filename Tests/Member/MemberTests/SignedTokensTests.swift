import EtcdBase
import EtcdSystem
import MemberFlags
import Service
import TestSupport
import Testing

@testable import Member

@Suite struct SignedTokensTests {
    @Test func `a token is valid until the key that signed it is replaced`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/secret"
        try Files.replace(path, with: Bytes("the first secret"))
        let arguments = ["--auth-token=jwt,sign-method=HS256,priv-key=\(path)"]
        guard case .serve(let flags, _) = try EtcdInvocation(arguments: arguments, environment: []) else { return }
        let tokens = try SignedTokens(try #require(flags.signedTokens), logger: Logger(level: .error))
        let token = Bytes(try tokens.sign(user: "alice", revision: 7))
        // The second time it is remembered.
        for _ in 0..<2 { #expect(tokens.verify(token.span)?.user == "alice") }
        try Files.replace(path, with: Bytes("another secret"))
        let deadline = Clock.now + .seconds(20)
        while tokens.verify(token.span) != nil, Clock.now < deadline { Waker().park(until: Clock.now + .milliseconds(20)) }
        #expect(tokens.verify(token.span) == nil)
        let next = Bytes(try tokens.sign(user: "bob", revision: 8))
        #expect(tokens.verify(next.span)?.revision == 8)
    }
}
