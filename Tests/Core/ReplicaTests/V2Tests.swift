import EtcdBase
import EtcdWire
import Membership
import Replica
import Storage
import StoreV2
import Testing

/// Requests of the v2 API on their way through one member and through three.
@Suite struct V2Tests {
    static func request(_ method: String, _ path: String, _ value: String = "", _ fill: (inout Etcdserverpb.Request) -> Void = { _ in })
        -> Etcdserverpb.Request
    {
        .with {
            ($0.method, $0.path, $0.val) = (method, path, value)
            fill(&$0)
        }
    }

    static func split(_ bytes: [UInt8]) -> (V2Answer, String) {
        (V2Answer(decoding: Array(bytes[..<V2Answer.headBytes]).rawSpan), String(decoding: bytes[V2Answer.headBytes...], as: UTF8.self))
    }

    /// Of a cluster whose members may be Go members.
    private static var old: ReplicaConfiguration {
        var configuration = ReplicaConfiguration()
        configuration.maxClusterVersion = Version(3, 5)
        return configuration
    }

    @Test func `the first write of a fresh member has index 4, as in etcd 3.5`() throws {
        var member = try SingleMember.start(Self.old)
        member.advance(.seconds(6))
        let ticket = member.send(.v2, Self.request("PUT", "/1/a", "x"))
        let (answer, body) = Self.split(try #require(member.answers.first { $0.ticket == ticket }).bytes)
        #expect(answer.status == 201 && answer.action == .set && answer.etcdIndex == 4)
        #expect(body == #"{"action":"set","node":{"key":"/a","value":"x","modifiedIndex":4,"createdIndex":4}}"# + "\n")
    }

    @Test func `an error is answered with its status and without the prefix`() throws {
        var member = try SingleMember.start()
        for request in [Self.request("GET", "/1/a"), Self.request("GET", "/1/a") { $0.quorum = true }, Self.request("DELETE", "/1/a")] {
            let ticket = member.send(.v2, request)
            let (answer, body) = Self.split(try #require(member.answers.first { $0.ticket == ticket }).bytes)
            #expect(answer.status == 404 && answer.action == nil)
            #expect(body.hasPrefix(#"{"errorCode":100,"message":"Key not found","cause":"/a","index":"#))
        }
    }

    @Test func `v2 keys survive a crash, whether the database has them or only the log`() throws {
        var member = try SingleMember.start()
        member.send(.v2, Self.request("PUT", "/1/a", "x"))
        member.advance(.seconds(1))
        member.send(.v2, Self.request("PUT", "/1/b/c", "y"))
        var restarted = try member.crash()
        let ticket = restarted.send(.v2, Self.request("GET", "/1") { ($0.recursive, $0.sorted) = (true, true) })
        let (_, body) = Self.split(try #require(restarted.answers.first { $0.ticket == ticket }).bytes)
        #expect(body.contains(#""key":"/a","value":"x""#) && body.contains(#""key":"/b/c","value":"y""#))
    }

    @Test func `the keys of a Go member's directory are had from the log, where its database holds the later entries already`() throws {
        var member = try SingleMember.start(Self.old)
        member.advance(.seconds(6))
        member.send(.v2, Self.request("PUT", "/1/a", "x"))
        member.send(.v2, Self.request("PUT", "/1/a", "y"))
        member.advance(.seconds(1))
        // As after the import of a database that has no v2 keys.
        var backend = try Backend(.memory(member.disk))
        var keys: [[UInt8]] = []
        backend.scan(.v2) { key, _ in
            keys.append(key.array)
            return true
        }
        #expect(!keys.isEmpty)
        for key in keys { backend.delete(.v2, key: key.rawSpan) }
        let batch = backend.seal()
        try backend.makeWriter().commit(try #require(batch))
        var restarted = try member.crash()
        let ticket = restarted.send(.v2, Self.request("GET", "/1/a"))
        let (answer, body) = Self.split(try #require(restarted.answers.first { $0.ticket == ticket }).bytes)
        #expect(body.contains(#""value":"y","modifiedIndex":5"#) && answer.status == 200)
    }

    @Test func `a member restarts from its own snapshot with all v2 keys`() throws {
        var configuration = ReplicaConfiguration()
        configuration.snapshotCount = 20
        configuration.catchUpEntries = 5
        let cluster = try TestCluster(1, configuration)
        let member = cluster.elect()
        for number in 0..<70 { cluster.send(member, .v2, Self.request("PUT", "/1/k\(number)", "v")) }
        cluster.advance(.seconds(2))
        func listing() throws -> (V2Answer, String) {
            try answer(member, cluster.send(member, .v2, Self.request("GET", "/1") { $0.sorted = true }))
        }
        let before = try listing()
        try cluster.restart(member)
        cluster.elect()
        let after = try listing()
        #expect(after.1 == before.1 && after.1.contains("/k69"))
    }

    @Test func `a member without v2 keys has no rows of them`() throws {
        var member = try SingleMember.start()
        member.advance(.seconds(10))
        let backend = try Backend(.memory(member.disk))
        backend.scan(.v2) { _, _ in
            Issue.record("there is a row")
            return false
        }
    }

    @Test func `a client that waits gets the head at once, then the event, then the end`() throws {
        var member = try SingleMember.start()
        let ticket = member.send(.v2Watch, Self.request("GET", "/1/a") { $0.wait = true })
        member.send(.v2, Self.request("PUT", "/1/a", "x"))
        let answers = member.answers.filter { $0.ticket == ticket }
        #expect(answers.map(\.kind) == [.streamMessage, .streamMessage, .end])
        #expect(answers[0].bytes.count == V2Answer.headBytes)
        #expect(answers[1].text.hasPrefix(#"{"action":"set","node":{"key":"/a","value":"x""#) && answers[1].text.hasSuffix("}\n"))
    }

    @Test func `a key ends when its time has come`() throws {
        var member = try SingleMember.start()
        let expiration = member.now.nanoseconds - 1_000_000_000 + 3_000_000_000 + 1_000_000_000_000_000_000
        member.setUnixTime(1_000_000_000_000_000_000)
        member.send(.v2, Self.request("PUT", "/1/a", "x") { $0.expiration = expiration })
        func status() -> UInt16? {
            let ticket = member.send(.v2, Self.request("GET", "/1/a"))
            return member.answers.first { $0.ticket == ticket }.map { Self.split($0.bytes).0.status }
        }
        member.advance(.seconds(2))
        #expect(status() == 200)
        member.advance(.seconds(3))
        #expect(status() == 404)
    }

    // MARK: Three members

    private func answer(_ member: TestMember, _ ticket: UInt64) throws -> (V2Answer, String) {
        Self.split(try #require(member.answers.first { $0.ticket == ticket && $0.kind == .message }).bytes)
    }

    @Test func `a put travels from a follower through the log to all members, with one index`() throws {
        let cluster = try TestCluster()
        cluster.elect()
        let follower = cluster.followers[0]
        let ticket = cluster.send(follower, .v2, Self.request("PUT", "/1/a", "x"))
        #expect(cluster.wait { follower.answers.contains { $0.ticket == ticket } })
        let index = try answer(follower, ticket).0.etcdIndex
        cluster.advance(.seconds(1))
        for member in cluster.members {
            let ticket = cluster.send(member, .v2, Self.request("GET", "/1/a"))
            let (head, body) = try answer(member, ticket)
            #expect(head.etcdIndex == index && body.contains(#""value":"x","modifiedIndex":\#(index)"#))
        }
    }

    @Test func `no v2 request is written while a Go member of 3.6 is there, which would end`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        func status() throws -> V2Answer {
            let ticket = cluster.send(leader, .v2, Self.request("PUT", "/1/a", "x"))
            #expect(cluster.wait { leader.answers.contains { $0.ticket == ticket } })
            return try answer(leader, ticket).0
        }
        let other = cluster.followers[0].id
        cluster.answering = { call in
            call.question == .peerVersion && call.to == other ? .body(Bytes(#"{"etcdserver":"3.6.4","etcdcluster":"3.6.0"}"#)) : nil
        }
        #expect(try status().status == 500)
        cluster.answering = { _ in nil }
        cluster.advance(.seconds(6))
        #expect(try status().status == 201, "the member was replaced by one of ours")
    }

    @Test func `a member that needs a snapshot gets the v2 keys, and its waiting clients ask again`() throws {
        var configuration = ReplicaConfiguration()
        configuration.snapshotCount = 20
        configuration.catchUpEntries = 5
        let cluster = try TestCluster(3, configuration)
        cluster.elect()
        let late = cluster.followers[0]
        let watch = cluster.send(late, .v2Watch, Self.request("GET", "/1/z") { $0.wait = true })
        cluster.cutOff = [late.id]
        let leader = cluster.elect()
        for number in 0..<60 { cluster.send(leader, .v2, Self.request("PUT", "/1/k\(number)", "v")) }
        cluster.advance(.seconds(2))
        cluster.cutOff = []
        #expect(cluster.wait { late.answers.contains { $0.ticket == watch && $0.kind == .end } })
        cluster.advance(.seconds(2))
        let ticket = cluster.send(late, .v2, Self.request("GET", "/1") { $0.sorted = true })
        let other = cluster.send(leader, .v2, Self.request("GET", "/1") { $0.sorted = true })
        #expect(try answer(late, ticket).1 == answer(leader, other).1)
        #expect(try answer(late, ticket).1.contains("/k59"))
    }
}
