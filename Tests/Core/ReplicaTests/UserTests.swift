import EtcdBase
import EtcdWire
import Raft
import Replica
import Storage
import Testing

extension SingleMember {
    /// The text of the refusal. Nil if the request succeeded.
    mutating func refusal(_ method: RequestMethod, _ message: some WireMessage, token: String = "") -> String? {
        let ticket = send(method, message, token: token)
        return failure(ticket)?.text
    }

    mutating func logIn(_ name: String, _ password: String) throws -> String {
        let ticket = send(.authenticate, Etcdserverpb.AuthenticateRequest.with { ($0.name, $0.password) = (name, password) })
        // It waits that long after another login.
        advance(.milliseconds(5))
        return try #require(try answer(ticket, Etcdserverpb.AuthenticateResponse.self)).token
    }

    /// Users `root`, and `alice` with the role `reader`; both have their names as passwords. Authentication is disabled still.
    mutating func addUsers() {
        for name in ["root", "alice"] {
            send(.userAdd, Etcdserverpb.AuthUserAddRequest.with { ($0.name, $0.password) = (name, name) })
        }
        send(.roleAdd, Etcdserverpb.AuthRoleAddRequest.with { $0.name = "reader" })
        send(.userGrantRole, Etcdserverpb.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("root", "root") })
        send(.userGrantRole, Etcdserverpb.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("alice", "reader") })
    }

    /// Lets alice do this.
    mutating func permit(_ kind: Authpb.Permission.Kind, _ key: String, _ rangeEnd: String = "", token: String = "") {
        let permission = Authpb.Permission.with { ($0.permType, $0.key, $0.rangeEnd) = (kind, Array(key.utf8), Array(rangeEnd.utf8)) }
        send(.roleGrantPermission, Etcdserverpb.AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = ("reader", permission) }, token: token)
    }

    mutating func enableAuthentication() { send(.authEnable, Etcdserverpb.AuthEnableRequest()) }
}

private func write(_ key: String, lease: Int64 = 0, prevKv: Bool = false) -> Etcdserverpb.PutRequest {
    .with { ($0.key, $0.value, $0.lease, $0.prevKv) = (Array(key.utf8), [1], lease, prevKv) }
}

private func read(_ key: String, _ end: String = "", serializable: Bool = false) -> Etcdserverpb.RangeRequest {
    .with { ($0.key, $0.rangeEnd, $0.serializable) = (Array(key.utf8), Array(end.utf8), serializable) }
}

private func operation(_ put: Etcdserverpb.PutRequest) -> Etcdserverpb.RequestOp { .with { $0.request = .requestPut(put) } }

private func nested(_ depth: Int, _ operation: Etcdserverpb.RequestOp) -> Etcdserverpb.TxnRequest {
    .with { $0.failure = [depth == 0 ? operation : .with { $0.request = .requestTxn(nested(depth - 1, operation)) }] }
}

private let denied = GRPCError.permissionDenied.text
private let userEmpty = GRPCError.userEmpty.text

@Suite struct UserTests {
    @Test func `with authentication enabled, a put needs the token of a user who may write the key`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.write, "a", "c")
        #expect(member.refusal(.put, write("x")) == nil)
        member.enableAuthentication()
        #expect(member.refusal(.put, write("a")) == userEmpty)
        #expect(member.refusal(.put, write("a"), token: "abcdefghijklmnop.1") == GRPCError.invalidAuthToken.text)
        let alice = try member.logIn("alice", "alice")
        #expect(member.refusal(.put, write("a"), token: alice) == nil)
        #expect(member.refusal(.put, write("c"), token: alice) == denied)
        #expect(member.refusal(.range, read("a"), token: alice) == denied)
        #expect(member.refusal(.range, read("a", serializable: true), token: alice) == denied)
        let root = try member.logIn("root", "root")
        #expect(member.refusal(.range, read("\0", "\0"), token: root) == nil)
    }

    @Test func `a login needs the right password, and the log gets no password`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        let login = Etcdserverpb.AuthenticateRequest.with { ($0.name, $0.password) = ("alice", "wrong") }
        #expect(member.refusal(.authenticate, login) == GRPCError.authNotEnabled.text)
        member.enableAuthentication()
        #expect(member.refusal(.authenticate, login) == GRPCError.authFailed.text)
        #expect(member.refusal(.authenticate, Etcdserverpb.AuthenticateRequest.with { $0.name = "bob" }) == GRPCError.authFailed.text)
        let token = try member.logIn("alice", "alice")
        #expect(token.hasSuffix(".\(member.log.count - 1)"))
        for entry in member.log where entry.kind == .normal {
            let request = try Etcdserverpb.InternalRaftRequest(decoding: entry.data.span)
            #expect(request.authenticate?.password ?? "" == "" && request.authUserAdd?.password ?? "" == "")
        }
    }

    @Test func `logins in quick succession enter the log together, or with a write`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.enableAuthentication()
        let root = try member.logIn("root", "root")
        let login = Etcdserverpb.AuthenticateRequest.with { ($0.name, $0.password) = ("alice", "alice") }
        member.send(.authenticate, login)
        let entries = member.log.count
        let tickets = [member.send(.authenticate, login), member.send(.authenticate, login)]
        #expect(member.log.count == entries && member.failure(tickets[0]) == nil)
        member.send(.put, write("a"), token: root)
        #expect(member.log.count == entries + 3)
        let tokens = try tickets.map { try #require(try member.answer($0, Etcdserverpb.AuthenticateResponse.self)).token }
        #expect(tokens[0] != tokens[1] && tokens.allSatisfy { !$0.isEmpty })
        // Without a write they wait a few milliseconds.
        let last = member.send(.authenticate, login)
        member.advance(.milliseconds(5))
        #expect(try member.answer(last, Etcdserverpb.AuthenticateResponse.self) != nil)
    }

    @Test func `a user without a password cannot log in, nor get one`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.enableAuthentication()
        let root = try member.logIn("root", "root")
        let options = Authpb.UserAddOptions.with { $0.noPassword = true }
        member.send(.userAdd, Etcdserverpb.AuthUserAddRequest.with { ($0.name, $0.options) = ("carol", options) }, token: root)
        let login = Etcdserverpb.AuthenticateRequest.with { $0.name = "carol" }
        #expect(member.refusal(.authenticate, login) == "auth: authentication failed, password was given for no password user")
        let change = Etcdserverpb.AuthUserChangePasswordRequest.with { ($0.name, $0.password) = ("carol", "new") }
        #expect(member.refusal(.userChangePassword, change, token: root)?.contains("--no-password") == true)
    }

    @Test func `a role that was taken away does not count for requests that were proposed before`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.readwrite, "a")
        member.enableAuthentication()
        let (root, alice) = (try member.logIn("root", "root"), try member.logIn("alice", "alice"))
        member.isPrompt = false
        member.send(.userRevokeRole, Etcdserverpb.AuthUserRevokeRoleRequest.with { ($0.name, $0.role) = ("alice", "reader") }, token: root)
        let late = member.send(.put, write("a"), token: alice)
        member.isPrompt = true
        member.sync()
        #expect(member.failure(late)?.text == denied)
        #expect(member.refusal(.range, read("a"), token: alice) == denied)
    }

    /// A read that came with a write, and a key that came with a lease, were not checked in transactions.
    @Test func `CVE-2026-44283: prev_kv needs permission to read, and a lease permission for all its keys, also in a transaction`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.write, "w")
        member.send(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 100) })
        member.send(.put, write("foreign", lease: 7))
        member.enableAuthentication()
        let alice = try member.logIn("alice", "alice")
        for refused in [write("w", prevKv: true), write("w", lease: 7)] {
            #expect(member.refusal(.put, refused, token: alice) == denied)
            #expect(member.refusal(.txn, nested(0, operation(refused)), token: alice) == denied)
        }
        #expect(member.refusal(.txn, nested(0, operation(write("w"))), token: alice) == nil)
        let delete = Etcdserverpb.DeleteRangeRequest.with { ($0.key, $0.prevKv) = (Array("w".utf8), true) }
        #expect(member.refusal(.deleteRange, delete, token: alice) == denied)
        #expect(member.refusal(.leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = 7 }, token: alice) == denied)
    }

    @Test(arguments: 0..<4) func `CVE-2026-33343: nested transactions need the permissions of what they contain`(depth: Int) throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.readwrite, "a")
        member.enableAuthentication()
        let alice = try member.logIn("alice", "alice")
        #expect(member.refusal(.txn, nested(depth, operation(write("a"))), token: alice) == nil)
        #expect(member.refusal(.txn, nested(depth, operation(write("b"))), token: alice) == denied)
        let reading = Etcdserverpb.RequestOp.with { $0.request = .requestRange(read("b", serializable: true)) }
        #expect(member.refusal(.txn, nested(depth, reading), token: alice) == denied)
        var compared = nested(depth, operation(write("a")))
        compared.compare = [.with { ($0.key, $0.targetUnion) = (Array("b".utf8), .version(0)) }]
        #expect(member.refusal(.txn, compared, token: alice) == denied)
    }

    /// These calls were answered without a token, or for any user.
    @Test func `CVE-2026-33413: calls about the cluster need a user or an administrator`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.enableAuthentication()
        let alice = try member.logIn("alice", "alice")
        let forUsers: [(RequestMethod, any WireMessage)] = [
            (.status, Etcdserverpb.StatusRequest()), (.memberList, Etcdserverpb.MemberListRequest()), (.alarm, Etcdserverpb.AlarmRequest()),
            (.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { $0.ttl = 100 }), (.leaseLeases, Etcdserverpb.LeaseLeasesRequest()),
            (.leaseTimeToLive, Etcdserverpb.LeaseTimeToLiveRequest()), (.leaseKeepAlive, Etcdserverpb.LeaseKeepAliveRequest()),
        ]
        for (method, message) in forUsers {
            #expect(member.refusal(method, message) == userEmpty, "\(method)")
            #expect(member.refusal(method, message, token: alice) == nil, "\(method)")
        }
        let forAdministrators: [(RequestMethod, any WireMessage)] = [
            (.compact, Etcdserverpb.CompactionRequest.with { $0.revision = 1 }), (.snapshot, Etcdserverpb.SnapshotRequest()),
            (.defragment, Etcdserverpb.DefragmentRequest()), (.hash, Etcdserverpb.HashRequest()), (.hashKV, Etcdserverpb.HashKVRequest()),
            (.moveLeader, Etcdserverpb.MoveLeaderRequest()), (.downgrade, Etcdserverpb.DowngradeRequest()),
            (.alarm, Etcdserverpb.AlarmRequest.with { $0.action = .deactivate }), (.memberAdd, Etcdserverpb.MemberAddRequest()),
            (.memberRemove, Etcdserverpb.MemberRemoveRequest()), (.memberUpdate, Etcdserverpb.MemberUpdateRequest()),
            (.memberPromote, Etcdserverpb.MemberPromoteRequest()), (.authEnable, Etcdserverpb.AuthEnableRequest()),
            (.authDisable, Etcdserverpb.AuthDisableRequest()),
            (.userAdd, Etcdserverpb.AuthUserAddRequest()), (.userList, Etcdserverpb.AuthUserListRequest()),
            (.userDelete, Etcdserverpb.AuthUserDeleteRequest()), (.userChangePassword, Etcdserverpb.AuthUserChangePasswordRequest()),
            (.userGrantRole, Etcdserverpb.AuthUserGrantRoleRequest()), (.userRevokeRole, Etcdserverpb.AuthUserRevokeRoleRequest()),
            (.roleAdd, Etcdserverpb.AuthRoleAddRequest()), (.roleList, Etcdserverpb.AuthRoleListRequest()),
            (.roleDelete, Etcdserverpb.AuthRoleDeleteRequest()), (.roleGrantPermission, Etcdserverpb.AuthRoleGrantPermissionRequest()),
            (.roleRevokePermission, Etcdserverpb.AuthRoleRevokePermissionRequest()),
        ]
        for (method, message) in forAdministrators {
            #expect(member.refusal(method, message) == userEmpty, "\(method)")
            #expect(member.refusal(method, message, token: alice) == denied, "\(method)")
        }
    }

    @Test func `who may not write a lease's keys cannot renew it, and who may not read them does not see them`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.write, "a")
        member.send(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 100) })
        member.send(.put, write("a", lease: 7))
        member.enableAuthentication()
        let (root, alice) = (try member.logIn("root", "root"), try member.logIn("alice", "alice"))
        let (renewal, question) = (
            Etcdserverpb.LeaseKeepAliveRequest.with { $0.id = 7 }, Etcdserverpb.LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (7, true) }
        )
        #expect(member.refusal(.leaseKeepAlive, renewal, token: alice) == nil)
        #expect(member.refusal(.leaseTimeToLive, question, token: alice) == denied)
        #expect(member.refusal(.leaseTimeToLive, Etcdserverpb.LeaseTimeToLiveRequest.with { $0.id = 7 }, token: alice) == nil)
        #expect(member.refusal(.leaseLeases, Etcdserverpb.LeaseLeasesRequest(), token: alice) == denied)
        member.send(.put, write("b", lease: 7), token: root)
        #expect(member.refusal(.leaseKeepAlive, renewal, token: alice) == denied)
        #expect(member.refusal(.leaseTimeToLive, question, token: root) == nil)
        #expect(member.refusal(.leaseKeepAlive, renewal, token: root) == nil)
    }

    /// What was found for one user must count for no other, and not after a key of an administrator has joined the lease.
    @Test func `keys are attached to a lease by users who may write all its keys, whatever was found for others`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.write, "a", "b")
        member.send(.userAdd, Etcdserverpb.AuthUserAddRequest.with { ($0.name, $0.password) = ("bob", "bob") })
        member.send(.roleAdd, Etcdserverpb.AuthRoleAddRequest.with { $0.name = "wider" })
        let wide = Authpb.Permission.with { ($0.permType, $0.key, $0.rangeEnd) = (.write, Array("a".utf8), Array("c".utf8)) }
        member.send(.roleGrantPermission, Etcdserverpb.AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = ("wider", wide) })
        member.send(.userGrantRole, Etcdserverpb.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("bob", "wider") })
        for lease in [7, 8] as [Int64] { member.send(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (lease, 100) }) }
        member.enableAuthentication()
        let (root, alice, bob) = (try member.logIn("root", "root"), try member.logIn("alice", "alice"), try member.logIn("bob", "bob"))
        for lease in [7, 8] as [Int64] {
            for key in ["a1", "a2", "a3"] { #expect(member.refusal(.put, write(key, lease: lease), token: alice) == nil) }
            if lease == 7 {
                #expect(member.refusal(.put, write("b1", lease: lease), token: bob) == nil)
            } else {
                let txn = Etcdserverpb.TxnRequest.with { $0.success = [operation(write("secret", lease: lease))] }
                #expect(member.refusal(.txn, txn, token: root) == nil)
            }
            #expect(member.refusal(.put, write("a4", lease: lease), token: alice) == denied)
            #expect(member.refusal(.put, write("a5", lease: lease), token: bob) == (lease == 7 ? nil : denied))
        }
    }

    @Test func `leases expire while authentication is enabled, and the proposal names root`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.send(.leaseGrant, Etcdserverpb.LeaseGrantRequest.with { ($0.id, $0.ttl) = (7, 2) })
        member.send(.put, write("a", lease: 7))
        member.enableAuthentication()
        member.advance(.seconds(5))
        let root = try member.logIn("root", "root")
        let ticket = member.send(.range, read("a"), token: root)
        let kvs = try member.answer(ticket, Etcdserverpb.RangeResponse.self)?.kvs
        #expect(kvs == [])
        let revocation = member.log.compactMap { try? Etcdserverpb.InternalRaftRequest(decoding: $0.data.span) }.last { $0.leaseRevoke != nil }
        #expect(revocation?.header?.username == "root" && revocation?.header?.authRevision == 6)
    }

    @Test func `CVE-2026-73499: permission for one key does not allow a watch of all later keys`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.read, "a")
        member.enableAuthentication()
        let alice = try member.logIn("alice", "alice")
        func watch(_ key: String, _ end: String = "") -> Etcdserverpb.WatchRequest {
            .with { $0.requestUnion = .createRequest(.with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }) }
        }
        for (request, token, reason) in [
            (watch("a", "\0"), alice, "rpc error: code = PermissionDenied desc = etcdserver: permission denied"),
            (watch("", "\0"), alice, "rpc error: code = PermissionDenied desc = etcdserver: permission denied"),
            (watch("a"), "", "rpc error: code = InvalidArgument desc = etcdserver: user name is empty"),
            (watch("a"), "abc.1", "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token"),
        ] {
            let stream = member.send(.watch, request, token: token)
            let response = try #require(try member.stream(stream, Etcdserverpb.WatchResponse.self).first)
            #expect(response.created && response.canceled && response.watchID == -1 && response.cancelReason == reason)
        }
        let stream = member.send(.watch, watch("a"), token: alice)
        let response = try member.stream(stream, Etcdserverpb.WatchResponse.self).first
        #expect(response?.canceled == false)
    }

    @Test func `a changed password, a deleted user and disabled authentication end tokens`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.read, "a")
        member.enableAuthentication()
        let root = try member.logIn("root", "root")
        var alice = try member.logIn("alice", "alice")
        member.send(.userChangePassword, Etcdserverpb.AuthUserChangePasswordRequest.with { ($0.name, $0.password) = ("alice", "new") }, token: root)
        #expect(member.refusal(.range, read("a"), token: alice) == GRPCError.invalidAuthToken.text)
        alice = try member.logIn("alice", "new")
        #expect(member.refusal(.range, read("a"), token: alice) == nil)
        member.send(.userDelete, Etcdserverpb.AuthUserDeleteRequest.with { $0.name = "alice" }, token: root)
        #expect(member.refusal(.range, read("a"), token: alice) == GRPCError.invalidAuthToken.text)
        member.send(.authDisable, Etcdserverpb.AuthDisableRequest(), token: root)
        #expect(member.refusal(.range, read("a"), token: root) == nil)
        member.enableAuthentication()
        #expect(member.refusal(.range, read("a"), token: root) == GRPCError.invalidAuthToken.text)
    }

    /// Users see their own roles.
    @Test func `users and roles are listed in the order of their names`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.read, "a")
        member.enableAuthentication()
        let (root, alice) = (try member.logIn("root", "root"), try member.logIn("alice", "alice"))
        let users = try member.answer(member.send(.userList, Etcdserverpb.AuthUserListRequest(), token: root), Etcdserverpb.AuthUserListResponse.self)
        #expect(users?.users == ["alice", "root"])
        let user = member.send(.userGet, Etcdserverpb.AuthUserGetRequest.with { $0.name = "alice" }, token: alice)
        #expect(try member.answer(user, Etcdserverpb.AuthUserGetResponse.self)?.roles == ["reader"])
        let role = member.send(.roleGet, Etcdserverpb.AuthRoleGetRequest.with { $0.role = "reader" }, token: alice)
        #expect(try member.answer(role, Etcdserverpb.AuthRoleGetResponse.self)?.perm.count == 1)
        #expect(member.refusal(.userGet, Etcdserverpb.AuthUserGetRequest.with { $0.name = "root" }, token: alice) == denied)
        let status = member.send(.authStatus, Etcdserverpb.AuthStatusRequest(), token: root)
        let answer = try member.answer(status, Etcdserverpb.AuthStatusResponse.self)
        #expect(answer?.enabled == true && answer?.authRevision == 7)
    }

    @Test func `a restarted member has the users, and wants new logins`() throws {
        var member = try SingleMember.start()
        member.addUsers()
        member.permit(.read, "a")
        member.enableAuthentication()
        let old = try member.logIn("alice", "alice")
        member.advance(.seconds(1))
        var again = try member.crash()
        #expect(again.refusal(.range, read("a"), token: old) == GRPCError.invalidAuthToken.text)
        let new = try again.logIn("alice", "alice")
        #expect(again.refusal(.range, read("a"), token: new) == nil)
        #expect(again.refusal(.range, read("b"), token: new) == denied)
    }

    /// Members before 3.5 propose the password itself. A random salt would give each member another row.
    @Test func `a password in the log gets the same hash on every member`() throws {
        let request = Etcdserverpb.InternalRaftRequest.with {
            $0.header = .with { $0.id = 1 }
            $0.authUserAdd = .with { ($0.name, $0.password) = ("old", "secret") }
        }
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let other = cluster.followers[0]
        let entry = Entry(term: .zero, index: .zero, kind: .normal, data: request.encoded())
        leader.step(.peer([Message(.proposal, from: other.id, to: leader.id, entries: [entry])]), now: cluster.now)
        cluster.advance(.seconds(2))
        let rows = try cluster.members.map { try Backend(.memory($0.disk)).value(.authUsers, key: Array("old".utf8)) }
        let row = try #require(rows[0])
        #expect(rows.allSatisfy { $0 == row })
        #expect(try Authpb.User(decoding: row).password.count == 60)
    }
}
