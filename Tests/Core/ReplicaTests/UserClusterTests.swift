import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Storage
import Testing

extension TestCluster {
    /// The text of the refusal. Nil if the request succeeded.
    fileprivate func refusal(_ member: TestMember, _ method: RequestMethod, _ message: some WireMessage, token: String = "") -> String? {
        let ticket = member.send(method, message, token: token, now: now)
        let isAnswered = wait { member.failure(ticket) != nil || member.answers.contains { $0.ticket == ticket && $0.kind != .failure } }
        #expect(isAnswered)
        return member.failure(ticket)?.text
    }

    /// Users `root` and `alice`, whose role may read and write "a". Authentication is enabled.
    fileprivate func addUsers(_ member: TestMember) throws {
        for name in ["root", "alice"] {
            _ = refusal(member, .userAdd, Etcdserverpb.AuthUserAddRequest.with { ($0.name, $0.password) = (name, name) })
            _ = refusal(member, .roleAdd, Etcdserverpb.AuthRoleAddRequest.with { $0.name = name })
            _ = refusal(member, .userGrantRole, Etcdserverpb.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (name, name) })
        }
        let grant = Etcdserverpb.AuthRoleGrantPermissionRequest.with {
            $0.name = "alice"
            $0.perm = .with { ($0.permType, $0.key) = (.readwrite, Array("a".utf8)) }
        }
        #expect(refusal(member, .roleGrantPermission, grant) == nil)
        #expect(refusal(member, .authEnable, Etcdserverpb.AuthEnableRequest()) == nil)
    }

    fileprivate func logIn(_ member: TestMember, _ name: String) throws -> String {
        let login = Etcdserverpb.AuthenticateRequest.with { ($0.name, $0.password) = (name, name) }
        return try #require(try call(member, .authenticate, login, Etcdserverpb.AuthenticateResponse.self)).token
    }
}

@Suite struct UserClusterTests {
    @Test func `a token is valid at a member that has not applied the login yet`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let late = cluster.followers[0]
        try cluster.addUsers(leader)
        // It learns of the login only when it hears from the leader again.
        cluster.lets = { $0.to != late.id }
        let token = try cluster.logIn(leader, "alice")
        let write = late.send(.put, put("a", "1"), token: token, now: cluster.now)
        let read = late.send(.range, range("a", serializable: true), token: token, now: cluster.now)
        cluster.settle()
        #expect(late.failure(write) == nil && late.failure(read) == nil)
        cluster.lets = { _ in true }
        let isWritten = try cluster.wait { try late.answer(write, Etcdserverpb.PutResponse.self) != nil }
        let isRead = try cluster.wait { try late.answer(read, Etcdserverpb.RangeResponse.self) != nil }
        #expect(isWritten && isRead)
    }

    @Test func `a token of a login that never was is refused, however late its entry would come`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        try cluster.addUsers(leader)
        for member in cluster.members {
            let refusal = cluster.refusal(member, .put, put("a", "1"), token: "abcdefghijklmnop.99999")
            #expect(refusal == GRPCError.invalidAuthToken.text)
        }
    }

    /// Since 3.5.28 the official leader refuses a promotion without it.
    @Test func `a follower that has the leader promote a learner passes on the administrator's token`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        try cluster.addUsers(leader)
        let token = try cluster.logIn(leader, "root")
        var asked: PeerCall?
        cluster.answering = { call in
            guard call.question == .peerPromote else { return nil }
            asked = call
            return .status(404, "etcdserver: member not found")
        }
        let promotion = Etcdserverpb.MemberPromoteRequest.with { $0.id = 77 }
        #expect(cluster.refusal(cluster.followers[0], .memberPromote, promotion, token: token) == "etcdserver: member not found")
        #expect(asked?.to == leader.id && asked?.token.string == token)
    }

    @Test func `names that are not UTF-8 are refused, because two of them could become one`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        // Field 1, two bytes: a letter and one that begins no character.
        let name = Bytes([0x0A, 0x02, 0x61, 0xFF])
        for method in [RequestMethod.userAdd, .roleAdd] {
            let ticket = leader.send(method, name, loop: 0, now: cluster.now)
            #expect(cluster.wait { leader.failure(ticket)?.text.hasSuffix("string field contains invalid UTF-8") == true })
        }
    }

    @Test(arguments: [false, true]) func `a snapshot ends the watches that have lost their permission in it, and no others`(isRevoked: Bool) throws {
        var configuration = ReplicaConfiguration()
        (configuration.snapshotCount, configuration.catchUpEntries) = (10, 5)
        let cluster = try TestCluster(3, configuration)
        let leader = cluster.elect()
        let late = cluster.followers[0]
        try cluster.addUsers(leader)
        let (root, alice) = (try cluster.logIn(leader, "root"), try cluster.logIn(late, "alice"))
        let request = Etcdserverpb.WatchRequest.with { $0.requestUnion = .createRequest(.with { $0.key = Array("a".utf8) }) }
        let stream = late.send(.watch, request, token: alice, now: cluster.now)
        cluster.settle()
        cluster.cutOff = [late.id]
        let deletion = Etcdserverpb.AuthRoleDeleteRequest.with { $0.role = "alice" }
        if isRevoked { #expect(cluster.refusal(leader, .roleDelete, deletion, token: root) == nil) }
        #expect(cluster.refusal(leader, .roleAdd, Etcdserverpb.AuthRoleAddRequest.with { $0.name = "other" }, token: root) == nil)
        for _ in 0..<30 { _ = cluster.refusal(leader, .put, put("a", "1"), token: root) }
        cluster.cutOff = []
        #expect(cluster.wait { late.replica?.counters.snapshotsInstalled == 1 })
        cluster.advance(.seconds(1))
        let responses = try late.stream(stream, Etcdserverpb.WatchResponse.self)
        #expect(responses.flatMap(\.events).count == (isRevoked ? 0 : 30) && responses.last?.canceled == isRevoked)
    }

    /// Members that got users by a snapshot decided differently from those that had applied the log.
    @Test func `etcd 14571: a member that got a snapshot has the users, and decides like the others`() throws {
        var configuration = ReplicaConfiguration()
        (configuration.snapshotCount, configuration.catchUpEntries) = (10, 5)
        let cluster = try TestCluster(3, configuration)
        let leader = cluster.elect()
        let late = cluster.followers[0]
        cluster.cutOff = [late.id]
        try cluster.addUsers(leader)
        let token = try cluster.logIn(leader, "alice")
        for _ in 0..<30 { _ = cluster.refusal(leader, .put, put("a", "1"), token: token) }
        cluster.cutOff = []
        let isInstalled = cluster.wait { late.replica?.counters.snapshotsInstalled == 1 }
        #expect(isInstalled)
        let own = try cluster.logIn(late, "alice")
        #expect(cluster.refusal(late, .put, put("a", "2"), token: own) == nil)
        #expect(cluster.refusal(late, .put, put("b", "2"), token: own) == GRPCError.permissionDenied.text)
        #expect(cluster.refusal(leader, .put, put("b", "2"), token: own) == GRPCError.permissionDenied.text)
        cluster.advance(.seconds(1))
        for bucket in [Bucket.auth, .authUsers, .authRoles] {
            let rows = try cluster.members.map { member in
                var rows: [[UInt8]] = []
                try Backend(.memory(member.disk)).scan(bucket) { key, value in
                    rows += [key.array, value.array]
                    return true
                }
                return rows
            }
            #expect(rows.allSatisfy { $0 == rows[0] } && !rows[0].isEmpty, "\(bucket)")
        }
    }
}
