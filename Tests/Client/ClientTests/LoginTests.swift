import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Testing

@Suite struct LoginTests {
    /// Plays a member with authentication on: it takes the last token that it has given, and no other.
    private final class Guarded {
        let member: ScriptedMember
        /// Nil: authentication is off.
        var valid: String? = "first"
        var logins = 0
        var password: String = "secret"
        var watches: Int64 = 0
        /// How it refuses other tokens, and calls without one.
        var refusal = (16, "etcdserver: invalid auth token")
        var refusalWithoutToken = (3, "etcdserver: user name is empty")

        init(_ member: ScriptedMember) {
            self.member = member
            member.answer = { [unowned self] path, request in
                path.hasSuffix("Authenticate") ? login(request) : call(member.tokens.last ?? nil)
            }
        }

        private func login(_ request: [UInt8]) -> ScriptedMember.Answer {
            logins += 1
            guard valid != nil else { return .failure(9, "etcdserver: authentication is not enabled") }
            let account = try? Etcdserverpb.AuthenticateRequest(decoding: request)
            guard account?.name == "alice", account?.password == password else {
                return .failure(3, "etcdserver: authentication failed, invalid user ID or password")
            }
            valid = "token \(logins)"
            return .message(Etcdserverpb.AuthenticateResponse.with { $0.token = valid! }.bytes)
        }

        private func call(_ token: String?) -> ScriptedMember.Answer {
            if valid == nil || token == valid { return .message([]) }
            return token == nil ? .failure(refusalWithoutToken.0, refusalWithoutToken.1) : .failure(refusal.0, refusal.1)
        }
    }

    @Test func `the user of the configuration signs in once, when a server asks for it`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        for _ in 0..<5 { try fixture.client.put([1], [2]) }
        #expect(guarded.logins == 1)
        #expect(fixture.members[0].tokens == [nil, nil] + [String?](repeating: "token 1", count: 5))
        // Calls to one member alone share the token.
        _ = try fixture.client.status(of: fixture.client.configuration.endpoints[0])
        #expect(guarded.logins == 1)
    }

    @Test func `the user signs in also where the name in the client's certificate may do less`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        guarded.refusalWithoutToken = (7, "etcdserver: permission denied")
        try fixture.client.put([1], [2])
        #expect(guarded.logins == 1)
        // What the user itself may not do stays refused.
        guarded.valid = "another"
        guarded.refusal = (7, "etcdserver: permission denied")
        #expect(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(guarded.logins == 1)
    }

    /// A member takes the name in a client's certificate for the user of a call without a token. Without a login it would have carried out the
    /// call of another user, or refused it although the user of the login may do it.
    @Test func `a client with a certificate signs in before its first call`() throws {
        let fixture = try ClientFixture(user: "alice", hasCertificate: true)
        let guarded = Guarded(fixture.members[0])
        for _ in 0..<3 { try fixture.client.put([1], [2]) }
        #expect(fixture.members[0].calls.first == "/etcdserverpb.Auth/Authenticate" && guarded.logins == 1)
        #expect(fixture.members[0].tokens == [nil, "token 1", "token 1", "token 1"])
    }

    /// The name in the certificate may be that of a user who may do less, or of none. Administrative calls say which.
    @Test(arguments: [
        (7, "etcdserver: permission denied"), (9, "etcdserver: user name not found"), (2, "auth: permission denied"), (2, "auth: user not found"),
    ])
    func `a client with a certificate signs in when authentication was switched on`(code: Int, text: String) throws {
        let fixture = try ClientFixture(user: "alice", hasCertificate: true)
        let guarded = Guarded(fixture.members[0])
        guarded.valid = nil
        for _ in 0..<3 { try fixture.client.put([1], [2]) }
        #expect(guarded.logins == 1)
        guarded.valid = "on"
        guarded.refusalWithoutToken = (code, text)
        for _ in 0..<3 { try fixture.client.put([1], [2]) }
        #expect(guarded.logins == 2 && fixture.members[0].tokens.last == "token 2")
    }

    @Test func `a request about a user who does not exist asks for one login at most while authentication is off`() throws {
        let fixture = try ClientFixture(user: "alice", hasCertificate: true)
        let guarded = Guarded(fixture.members[0])
        guarded.valid = nil
        let answer = fixture.members[0].answer
        fixture.members[0].answer = { path, request in
            path.hasSuffix("Authenticate") ? answer(path, request) : .failure(9, "etcdserver: user name not found")
        }
        for count in 1...3 {
            let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [2]) }
            #expect(error.description == "etcdserver: user name not found" && guarded.logins == count)
        }
    }

    /// A write is sent again too: a member refuses a token before it looks at the request.
    @Test(arguments: [
        (16, "etcdserver: invalid auth token"), (3, "etcdserver: revision of auth store is old"), (2, "auth: invalid auth token"),
    ])
    func `a token that is refused is replaced, and the caller sees no error`(code: Int, text: String) throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        guarded.refusal = (code, text)
        for _ in 0..<3 {
            try fixture.client.put([1], [2])
            guarded.valid = "of another time"
        }
        #expect(guarded.logins == 3)
    }

    @Test func `many calls with an old token wait for one login`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        try fixture.client.put([1], [2])
        guarded.valid = "of another time"
        var done = 0
        for _ in 0..<100 {
            fixture.client.channel.unary(.put, Bytes(), deadline: Clock.now + .seconds(60)) { if case .success = $0 { done += 1 } }
        }
        #expect(fixture.run { done == 100 })
        #expect(guarded.logins == 2)
    }

    @Test func `a wrong password is the caller's error`() throws {
        let fixture = try ClientFixture(user: "bob")
        let guarded = Guarded(fixture.members[0])
        let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(error.description == "etcdserver: authentication failed, invalid user ID or password")
        #expect(!error.mayHaveRun && guarded.logins == 1)
        // Signing in as somebody else helps from then on.
        try fixture.client.authenticate(user: "alice", password: "secret")
        try fixture.client.put([1], [2])
    }

    @Test func `earlier passwords are tried until the new one has worked`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        for secret in ["second", "third", "third"] { fixture.client.channel.login.use(user: "alice", secret: secret) }
        for password in ["secret", "secret", "second", "third"] {
            (guarded.password, guarded.valid) = (password, "of another time")
            try fixture.client.put([1], [2])
        }
        (guarded.password, guarded.valid, guarded.logins) = ("secret", "of another time", 0)
        #expect(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(guarded.logins == 1)
    }

    @Test func `the password may change in the cluster between two attempts of a login`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        let answer = fixture.members[0].answer
        fixture.members[0].answer = { path, request in
            if guarded.logins == 1 { guarded.password = "new" }
            return answer(path, request)
        }
        fixture.client.channel.login.use(user: "alice", secret: "new")
        try fixture.client.put([1], [2])
        #expect(guarded.logins == 3)
    }

    @Test func `the password of one user is not tried for another`() throws {
        let fixture = try ClientFixture(user: "bob")
        let guarded = Guarded(fixture.members[0])
        fixture.client.channel.login.use(user: "alice", secret: "wrong")
        #expect(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(guarded.logins == 1)
    }

    @Test func `without a user the server's refusal is the caller's error`() throws {
        let fixture = try ClientFixture()
        let guarded = Guarded(fixture.members[0])
        let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(error.description == "etcdserver: user name is empty")
        #expect(guarded.logins == 0)
    }

    @Test func `authentication may be switched off and on meanwhile`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        for state in [nil, "on", nil, "on"] {
            guarded.valid = state
            try fixture.client.put([1], [2])
        }
    }

    @Test func `members that take none of their tokens are not asked for ever`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        let login = fixture.members[0].answer
        fixture.members[0].answer = { path, request in
            defer { guarded.valid = "none of them" }
            return login(path, request)
        }
        let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(error.description == "etcdserver: invalid auth token")
        #expect(guarded.logins == 10)
    }

    @Test func `a login that is not answered ends with the time of the call`() throws {
        let fixture = try ClientFixture(user: "alice")
        fixture.members[0].answer = { path, _ in path.hasSuffix("Authenticate") ? .silence : .failure(3, "etcdserver: user name is empty") }
        fixture.client.timeout = 0.3
        let error = try #require(throws: ClientError.self) { try fixture.client.put([1], [2]) }
        #expect(error.isTimeout)
    }

    // MARK: Streams

    /// Answers the requests to create watches as a member does that takes the last token alone.
    private func serveWatches(_ guarded: Guarded) {
        let member = guarded.member
        member.onMessage = { [unowned member] _, bytes in
            guard let request = try? Etcdserverpb.WatchRequest(decoding: bytes), case .createRequest? = request.requestUnion else { return }
            let isValid = member.streamTokens.last == guarded.valid
            member.send(
                Etcdserverpb.WatchResponse.with {
                    $0.header = .with { $0.revision = 5 }
                    $0.created = true
                    $0.canceled = !isValid
                    $0.watchID = isValid ? guarded.watches : -1
                    if !isValid { $0.cancelReason = "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token" }
                })
            if isValid { guarded.watches += 1 }
        }
    }

    private func change(_ member: ScriptedMember, watch: Int64, _ revision: Int64, stream: Int = 0) {
        _ = member.server.send(
            member.streams[stream],
            message: Etcdserverpb.WatchResponse.with {
                $0.header = .with { $0.revision = revision }
                $0.watchID = watch
                $0.events = [.with { $0.kv = .with { $0.modRevision = revision } }]
            }.encoded())
    }

    @Test func `etcd 11954: a watch goes on when the token of its stream is no longer valid`() throws {
        let fixture = try ClientFixture(user: "alice")
        let guarded = Guarded(fixture.members[0])
        serveWatches(guarded)
        let first = fixture.client.watch(.key([1]))
        #expect(fixture.run { guarded.watches == 1 })
        change(fixture.members[0], watch: 0, 6)
        #expect(try first.next(within: 60)?.events.count == 1)
        // The stream keeps its old token, with which no further watch can be created.
        guarded.valid = "of another time"
        let second = fixture.client.watch(.key([2]))
        #expect(fixture.run { guarded.watches == 2 })
        #expect(fixture.members[0].streamTokens == ["token 1", "token 2"])
        // The first watch stays where it is: a new one could fail for a compaction.
        change(fixture.members[0], watch: 0, 7, stream: 0)
        change(fixture.members[0], watch: 1, 8, stream: 1)
        #expect(try first.next(within: 60)?.events.first?.keyValue.modRevision == 7)
        #expect(try second.next(within: 60)?.events.first?.keyValue.modRevision == 8)
        // When the old stream ends, its watch joins the other.
        fixture.members[0].server.finish(fixture.members[0].streams[0], code: 16, message: "etcdserver: invalid auth token")
        #expect(fixture.run { guarded.watches == 3 })
        change(fixture.members[0], watch: 2, 9, stream: 1)
        #expect(try first.next(within: 60)?.events.first?.keyValue.modRevision == 9)
        #expect(guarded.logins == 2)
    }

    @Test func `a watch signs in however often earlier watches have failed to`() throws {
        let fixture = try ClientFixture(user: "bob")
        let guarded = Guarded(fixture.members[0])
        serveWatches(guarded)
        for _ in 0..<12 { #expect(throws: ClientError.self) { _ = try fixture.client.watch(.key([1])).next(within: 60) } }
        #expect(guarded.logins == 12)
        fixture.client.channel.login.use(user: "alice", secret: "secret")
        let watch = fixture.client.watch(.key([1]))
        #expect(fixture.run { guarded.watches == 1 })
        watch.cancel()
    }

    @Test func `a watch of a user with a wrong password ends with that reason`() throws {
        let fixture = try ClientFixture(user: "bob")
        let guarded = Guarded(fixture.members[0])
        serveWatches(guarded)
        let watch = fixture.client.watch(.key([1]))
        let error = try #require(throws: ClientError.self) { _ = try watch.next(within: 60) }
        #expect(error.description == "etcdserver: authentication failed, invalid user ID or password")
    }

    @Test func `a lease is kept alive over an old token`() throws {
        let fixture = try ClientFixture(user: "alice")
        let member = fixture.members[0]
        let guarded = Guarded(member)
        member.onMessage = { [unowned member] stream, _ in
            guard member.streamTokens.last == guarded.valid else {
                return member.server.finish(stream, code: 16, message: "etcdserver: invalid auth token")
            }
            member.send(
                Etcdserverpb.LeaseKeepAliveResponse.with {
                    $0.id = 7
                    $0.ttl = 60
                })
        }
        let kept = fixture.client.keepAlive(7)
        #expect(try kept.next(within: 60) == 60)
        kept.cancel()
        guarded.valid = "of another time"
        #expect(try fixture.client.keepAliveOnce(7) == 60)
        #expect(guarded.logins == 2)
    }
}
