import EtcdBase
import EtcdWire
import Raft
import Replica
import Testing

private typealias Messages = Etcdserverpb

private let denied = GRPCError.permissionDenied.text
private let invalidToken = GRPCError.invalidAuthToken.text

private func write(_ key: String) -> Messages.PutRequest { .with { ($0.key, $0.value) = (Array(key.utf8), [1]) } }

private func read(_ key: String, _ end: String = "") -> Messages.RangeRequest {
    .with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }
}

private func watch(_ key: String, _ end: String = "") -> Messages.WatchRequest {
    .with { $0.requestUnion = .createRequest(.with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }) }
}

/// What ends the logins of alice.
enum LoginEnd: CaseIterable { case password, deletion, deletionAndCreation }

extension SingleMember {
    /// Alice may read and write "a" and all from "b" on.
    fileprivate static func withAlice(_ configuration: ReplicaConfiguration = ReplicaConfiguration()) throws -> SingleMember {
        var member = try SingleMember.start(configuration)
        member.addUsers()
        member.permit(.readwrite, "a")
        member.permit(.readwrite, "b", "\0")
        member.enableAuthentication()
        return member
    }

    /// As root, whose login nothing ends.
    @discardableResult
    fileprivate mutating func administer(_ method: RequestMethod, _ message: some WireMessage) -> UInt64 {
        send(method, message, user: "root", authRevision: 1 << 53)
    }

    fileprivate mutating func addRole(_ name: String) { administer(.roleAdd, Messages.AuthRoleAddRequest.with { $0.name = name }) }

    fileprivate mutating func endLogins(_ end: LoginEnd) {
        guard end != .password else {
            administer(.userChangePassword, Messages.AuthUserChangePasswordRequest.with { ($0.name, $0.password) = ("alice", "new") })
            return
        }
        administer(.userDelete, Messages.AuthUserDeleteRequest.with { $0.name = "alice" })
        guard end == .deletionAndCreation else { return }
        administer(.userAdd, Messages.AuthUserAddRequest.with { ($0.name, $0.password) = ("alice", "new") })
        administer(.userGrantRole, Messages.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("alice", "reader") })
    }

    /// A word for each response of a Watch stream.
    fileprivate func told(_ ticket: UInt64) throws -> [String] {
        try stream(ticket, Messages.WatchResponse.self).map { (response: Messages.WatchResponse) -> String in
            guard !response.canceled else { return "\(response.watchID):\(response.cancelReason.split(separator: ":").last ?? "")" }
            return response.created ? "created" : response.events.map { String(decoding: $0.kv?.key ?? [], as: UTF8.self) }.joined()
        }
    }
}

@Suite struct WatchPermissionTests {
    @Test func `a watch ends with its permission, and the stream's others go on`() throws {
        var member = try SingleMember.withAlice()
        let alice = try member.logIn("alice", "alice")
        let stream = member.send(.watch, watch("a"), token: alice)
        member.send(.watch, watch("b", "\0"), token: alice, ticket: stream)
        member.addRole("other")
        member.administer(.put, write("c"))
        // The revocation and the write after it are applied in one turn.
        member.isPrompt = false
        let revocation = Messages.AuthRoleRevokePermissionRequest.with { ($0.role, $0.key, $0.rangeEnd) = ("reader", [0x62], [0]) }
        member.administer(.roleRevokePermission, revocation)
        for key in ["d", "a"] { member.administer(.put, write(key)) }
        member.sync()
        #expect(try member.told(stream) == ["created", "created", "c", "1: permission denied", "a"])
    }

    @Test(arguments: LoginEnd.allCases) func `a stream whose login has ended gets no events and no watches`(end: LoginEnd) throws {
        var member = try SingleMember.withAlice()
        let alice = try member.logIn("alice", "alice")
        let stream = member.send(.watch, watch("a"), token: alice)
        member.endLogins(end)
        member.send(.watch, watch("a"), token: alice, ticket: stream)
        member.administer(.put, write("a"))
        #expect(try member.told(stream) == ["created", "0: invalid auth token", "-1: invalid auth token"])
    }

    @Test func `enabling authentication ends the watches of nobody`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        let stream = member.send(.watch, watch("a"))
        member.enableAuthentication()
        member.administer(.put, write("a"))
        #expect(try member.told(stream) == ["created", "0: user name is empty"])
    }

    @Test func `etcd 12385: a stream creates watches after its token has expired`() throws {
        var member = try SingleMember.withAlice()
        let alice = try member.logIn("alice", "alice")
        let stream = member.send(.watch, watch("a"), token: alice)
        member.advance(.seconds(301))
        member.addRole("other")
        for key in ["b", "A"] { member.send(.watch, watch(key), token: alice, ticket: stream) }
        #expect(try member.told(stream) == ["created", "created", "-1: permission denied"])
        let another = member.send(.watch, watch("a"), token: alice)
        #expect(try member.told(another) == ["-1: invalid auth token"])
    }
}

@Suite struct UserChangeTests {
    @Test func `writes that changes of roles overtake are applied once, however many changes follow`() throws {
        var member = try SingleMember.withAlice()
        let alice = try member.logIn("alice", "alice")
        member.isPrompt = false
        member.addRole("first")
        let put = member.send(.put, write("a"), token: alice)
        let txn = member.send(.txn, Messages.TxnRequest.with { $0.success = [.with { $0.request = .requestPut(write("a")) }] }, token: alice)
        member.addRole("second")
        member.sync()
        member.addRole("third")
        member.isPrompt = true
        member.sync()
        #expect(try member.answer(put, Messages.PutResponse.self)?.header?.revision == 2)
        #expect(try member.answer(txn, Messages.TxnResponse.self)?.header?.revision == 3)
    }

    @Test(arguments: [LoginEnd.password, .deletion]) func `a write that the end of its login overtakes has no effect`(end: LoginEnd) throws {
        var member = try SingleMember.withAlice()
        let alice = try member.logIn("alice", "alice")
        member.isPrompt = false
        member.endLogins(end)
        let put = member.send(.put, write("a"), token: alice)
        member.isPrompt = true
        member.sync()
        #expect(member.failure(put)?.text == GRPCError.authOldRevision.text)
    }

    @Test func `a login that a change of roles overtakes enters the log once`() throws {
        var member = try SingleMember.withAlice()
        let login = Messages.AuthenticateRequest.with { ($0.name, $0.password) = ("alice", "alice") }
        _ = try member.logIn("alice", "alice")
        member.send(.authenticate, login)
        let entries = member.log.count
        let ticket = member.send(.authenticate, login)
        member.addRole("other")
        member.advance(.milliseconds(50))
        #expect(try member.answer(ticket, Messages.AuthenticateResponse.self) != nil)
        #expect(member.log.count == entries + 2)
    }

    @Test(arguments: LoginEnd.allCases)
    func `etcd 13300: a signed token holds until its own login ends, also after a restart`(end: LoginEnd) throws {
        var configuration = ReplicaConfiguration()
        configuration.signsTokens = true
        var member = try SingleMember.withAlice(configuration)
        let claims = try member.logIn("alice", "alice").split(separator: "@").compactMap { UInt64($0) }
        func refusal(_ member: inout SingleMember, mark: UInt64) -> String? {
            let ticket = member.send(.put, write("a"), user: "alice", authRevision: claims[0], passwordMark: mark)
            return member.failure(ticket)?.text
        }
        member.addRole("other")
        // The token of a Go member has no mark.
        let early = [refusal(&member, mark: claims[1]), refusal(&member, mark: 0)]
        #expect(early == [nil, nil])
        member.advance(.seconds(1))
        var restarted = try member.crash()
        let later = [refusal(&restarted, mark: claims[1]), refusal(&restarted, mark: 0)]
        #expect(later == [nil, GRPCError.authOldRevision.text])
        restarted.endLogins(end)
        let last = refusal(&restarted, mark: claims[1])
        #expect(last == GRPCError.authOldRevision.text)
        let status = restarted.send(.authStatus, Messages.AuthStatusRequest(), user: "alice", authRevision: claims[0])
        #expect(restarted.failure(status) == nil)
    }

    @Test func `the status of authentication needs no login`() throws {
        var member = try SingleMember.withAlice()
        let ticket = member.send(.authStatus, Messages.AuthStatusRequest())
        #expect(try member.answer(ticket, Messages.AuthStatusResponse.self)?.enabled == true)
        #expect(member.refusal(.authStatus, Messages.AuthStatusRequest(), token: "abc.1") == invalidToken)
    }
}

@Suite struct ClusterRightTests {
    @Test(
        arguments: [
            ("__etcd/right/snapshot", "", ["snapshot", "hashKV", "all keys", "revision"]), ("__etcd/right/maintain", "", ["compact", "defragment"]),
            ("__etcd/right/monitor", "", ["hash", "hashKV", "watchClients"]), ("__etcd/", "__etcd0", []),
        ] as [(String, String, [String])])
    func `a right allows its own calls and no others`(key: String, end: String, allowed: [String]) throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.read, key, end)
        member.enableAuthentication()
        let alice = try member.logIn("alice", "alice")
        let calls: [(String, RequestMethod, any WireMessage)] = [
            ("snapshot", .snapshot, Messages.SnapshotRequest()), ("compact", .compact, Messages.CompactionRequest.with { $0.revision = 1 }),
            ("defragment", .defragment, Messages.DefragmentRequest()), ("hash", .hash, Messages.HashRequest()),
            ("hashKV", .hashKV, Messages.HashKVRequest()), ("watchClients", .watchClients, Messages.StatusRequest()),
            ("all keys", .range, read("\0", "\0")), ("revision", .range, read("\0")), ("one key", .range, read("a")), ("put", .put, write("a")),
            ("users", .userList, Messages.AuthUserListRequest()), ("members", .memberRemove, Messages.MemberRemoveRequest()),
            ("root", .probeRoot, Messages.StatusRequest()),
            ("disarm", .alarm, Messages.AlarmRequest.with { $0.action = .deactivate }),
        ]
        var passed: [String] = []
        for (name, method, message) in calls where member.refusal(method, message, token: alice) != denied { passed.append(name) }
        #expect(passed == allowed)
    }

    /// Go members would refuse it.
    @Test func `no right counts for an entry of the log`() throws {
        var member = try SingleMember.withAlice()
        let root = try member.logIn("root", "root")
        member.permit(.read, "__etcd/right/snapshot", token: root)
        let alice = try member.logIn("alice", "alice")
        var txn = Messages.TxnRequest.with { $0.success = [.with { $0.request = .requestRange(read("\0", "\0")) }] }
        #expect(member.refusal(.txn, txn, token: alice) == nil)
        txn.success.append(.with { $0.request = .requestPut(write("a")) })
        #expect(member.refusal(.txn, txn, token: alice) == denied)
    }

    @Test func `a mistyped right is refused with the names of all`() throws {
        var member = try SingleMember.withAlice()
        let permission = Authpb.Permission.with { $0.key = Array("__etcd/right/x".utf8) }
        let grant = Messages.AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = ("reader", permission) }
        let ticket = member.administer(.roleGrantPermission, grant)
        #expect(member.failure(ticket)?.text.hasSuffix("__etcd/right/monitor, without a prefix or range") == true)
    }
}
