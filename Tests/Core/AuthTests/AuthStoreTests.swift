import Auth
import EtcdBase
import EtcdWire
import Storage
import Testing

/// An `AuthStore` and its rows.
final class TestStore {
    var auth = AuthStore()
    var backend = Backend.inMemory()

    /// Users `root` and `alice`; alice has the role `reader`.
    static func withUsers() throws -> TestStore {
        let store = TestStore()
        try store.auth.addUser(Array("root".utf8), password: [1], options: nil, in: &store.backend)
        try store.auth.grantRole("root", toUser: Array("root".utf8), in: &store.backend)
        try store.auth.addUser(Array("alice".utf8), password: [2], options: nil, in: &store.backend)
        try store.auth.addRole(Array("reader".utf8), in: &store.backend)
        try store.auth.grantRole("reader", toUser: Array("alice".utf8), in: &store.backend)
        return store
    }

    func grant(_ permission: Authpb.Permission, _ role: String = "reader") throws {
        try auth.grantPermission(permission, toRole: Array(role.utf8), in: &backend)
    }

    func may(_ user: String, read key: String, _ end: String = "") -> AuthError? {
        check(user) { access throws(AuthError) in try auth.checkRead(access, Bytes(key).span, Bytes(end).span) }
    }

    func may(_ user: String, write key: String, _ end: String = "") -> AuthError? {
        check(user) { access throws(AuthError) in try auth.checkWrite(access, Bytes(key).span, Bytes(end).span) }
    }

    private func check(_ user: String, _ body: (AuthStore.KeyAccess) throws(AuthError) -> Void) -> AuthError? {
        do throws(AuthError) {
            try body(auth.access(Bytes(user).span, authRevision: auth.revision))
            return nil
        } catch {
            return error
        }
    }
}

@Suite struct AuthStoreTests {
    private let root = Array("root".utf8)
    private let alice = Array("alice".utf8)
    private let reader = Array("reader".utf8)

    private func refusal(_ body: () throws(AuthError) -> Void) -> GRPCError? {
        do throws(AuthError) { try body() } catch { if case .refused(let status) = error { return status } }
        return nil
    }

    @Test func `each change raises the revision by one, except enabling and repeated grants`() throws {
        let store = try TestStore.withUsers()
        #expect(store.auth.revision == 6)
        try store.auth.grantRole("reader", toUser: alice, in: &store.backend)
        #expect(store.auth.revision == 6)
        try store.auth.enable(in: &store.backend)
        try store.auth.enable(in: &store.backend)
        #expect(store.auth.revision == 6 && store.auth.isEnabled)
        store.auth.disable(in: &store.backend)
        store.auth.disable(in: &store.backend)
        #expect(store.auth.revision == 7 && !store.auth.isEnabled)
    }

    @Test func `authentication needs a user root with the role root`() throws {
        let store = TestStore()
        #expect(refusal { () throws(AuthError) in try store.auth.enable(in: &store.backend) } == .rootUserNotExist)
        try store.auth.addUser(root, password: [1], options: nil, in: &store.backend)
        #expect(refusal { () throws(AuthError) in try store.auth.enable(in: &store.backend) } == .rootRoleNotExist)
        #expect(!store.auth.isEnabled)
    }

    @Test func `while authentication is enabled, user root stays and keeps its role`() throws {
        let store = try TestStore.withUsers()
        try store.auth.addRole(root, in: &store.backend)
        try store.auth.enable(in: &store.backend)
        #expect(refusal { () throws(AuthError) in try store.auth.deleteUser(root, in: &store.backend) } == .invalidAuthMgmt)
        #expect(refusal { () throws(AuthError) in try store.auth.revokeRole("root", fromUser: root, in: &store.backend) } == .invalidAuthMgmt)
        #expect(refusal { () throws(AuthError) in try store.auth.deleteRole(root, in: &store.backend) } == .invalidAuthMgmt)
        store.auth.disable(in: &store.backend)
        try store.auth.deleteUser(root, in: &store.backend)
    }

    @Test func `changes of what does not exist are refused`() throws {
        let store = try TestStore.withUsers()
        let bob = Array("bob".utf8)
        #expect(
            refusal { () throws(AuthError) in try store.auth.addUser(alice, password: [], options: nil, in: &store.backend) } == .userAlreadyExist)
        #expect(refusal { () throws(AuthError) in try store.auth.addUser([], password: [], options: nil, in: &store.backend) } == .userEmpty)
        #expect(refusal { () throws(AuthError) in try store.auth.deleteUser(bob, in: &store.backend) } == .userNotFound)
        #expect(refusal { () throws(AuthError) in try store.auth.changePassword(ofUser: bob, to: [], in: &store.backend) } == .userNotFound)
        #expect(refusal { () throws(AuthError) in try store.auth.grantRole("reader", toUser: bob, in: &store.backend) } == .userNotFound)
        #expect(refusal { () throws(AuthError) in try store.auth.grantRole("writer", toUser: alice, in: &store.backend) } == .roleNotFound)
        #expect(refusal { () throws(AuthError) in try store.auth.revokeRole("writer", fromUser: alice, in: &store.backend) } == .roleNotGranted)
        #expect(refusal { () throws(AuthError) in try store.auth.addRole(reader, in: &store.backend) } == .roleAlreadyExist)
        #expect(refusal { () throws(AuthError) in try store.auth.addRole([], in: &store.backend) } == .roleEmpty)
        #expect(refusal { () throws(AuthError) in try store.auth.deleteRole(bob, in: &store.backend) } == .roleNotFound)
        #expect(refusal { () throws(AuthError) in try store.auth.grantPermission(nil, toRole: reader, in: &store.backend) } == .permissionNotGiven)
        for invalid in [permission("", "\0"), permission("b", "a"), permission("b", "b")] {
            #expect(
                refusal { () throws(AuthError) in try store.auth.grantPermission(invalid, toRole: reader, in: &store.backend) } == .invalidAuthMgmt)
        }
        let revoked = refusal { () throws(AuthError) in try store.auth.revokePermission([1], [], fromRole: reader, in: &store.backend) }
        #expect(revoked == .permissionNotGranted)
        #expect(store.auth.revision == 6)
    }

    @Test func `a grant for the same keys replaces the kind of the permission`() throws {
        let store = try TestStore.withUsers()
        try store.grant(permission(.read, "a", "c"))
        try store.grant(permission(.write, "a", "c"))
        let permissions = try store.auth.permissions(ofRole: reader)
        #expect(permissions == [permission(.write, "a", "c")])
    }

    /// Members of both implementations must do the same: the second grant is found, the first one is not.
    @Test func `of several permissions that begin with the same key, a grant replaces only the first`() throws {
        let store = try TestStore.withUsers()
        for end in ["c", "d"] { try store.grant(permission(.read, "a", end)) }
        try store.grant(permission(.write, "a", "d"))
        try store.grant(permission(.write, "a", "c"))
        let permissions = try store.auth.permissions(ofRole: reader)
        #expect(permissions == [permission(.write, "a", "c"), permission(.read, "a", "d"), permission(.write, "a", "d")])
    }

    /// The expected list is that of the official 3.5.16: first key, range end, kind.
    @Test func `more than twelve permissions have the same order as at the official etcd`() throws {
        let store = try TestStore.withUsers()
        let (keys, kinds) = (["a", "b", "c"], [Authpb.Permission.Kind.read, .write, .readwrite])
        for number in 0..<60 {
            try store.grant(permission(kinds[number % 3], keys[number * number * 5 % 7 % 3], "z\(number * 3 % 11)"))
        }
        let shown = try store.auth.permissions(ofRole: reader).map { permission in
            let letter = permission.permType == .read ? "r" : permission.permType == .write ? "w" : "b"
            return String(decoding: permission.key + permission.rangeEnd.dropFirst(), as: UTF8.self) + letter
        }
        #expect(
            shown.joined(separator: " ") == """
                a10w a0r a9r a5r a8w a3b a1w a0b a8b a6b a9b a7b a2w a9b a1b a6r a1w a4b a6b a4b a3r a5w a4w a7w a2r a7r a4w a10w a5r a0b \
                a6w a10r a10r a2w a5b a8r a3b a9w a1b c7r c4r c6w c3w c1r c9r c2b c8w c3w c1r c10b c5b c7b c0w c2b c0w c6r
                """)
    }

    @Test func `a deleted role is taken from its users`() throws {
        let store = try TestStore.withUsers()
        try store.grant(permission("a"))
        try store.auth.enable(in: &store.backend)
        #expect(store.may("alice", read: "a") == nil)
        try store.auth.deleteRole(reader, in: &store.backend)
        #expect(store.may("alice", read: "a") == .refused(.permissionDenied))
        let roles = try store.auth.roles(ofUser: alice)
        #expect(roles.isEmpty)
        // The role's name does not bring the permissions back.
        try store.auth.addRole(reader, in: &store.backend)
        #expect(store.may("alice", read: "a") == .refused(.permissionDenied))
    }

    @Test func `role root permits everything and shows a permission for all keys`() throws {
        let store = try TestStore.withUsers()
        try store.auth.addRole(root, in: &store.backend)
        try store.auth.enable(in: &store.backend)
        #expect(store.may("root", write: "\0", "\0") == nil)
        let permissions = try store.auth.permissions(ofRole: root)
        #expect(permissions == [permission(.readwrite, "", "\0")])
    }

    @Test func `reading and writing are separate permissions`() throws {
        let store = try TestStore.withUsers()
        try store.grant(permission(.read, "r"))
        try store.grant(permission(.write, "w"))
        try store.auth.enable(in: &store.backend)
        #expect(store.may("alice", read: "r") == nil && store.may("alice", write: "w") == nil)
        #expect(store.may("alice", write: "r") == .refused(.permissionDenied))
        #expect(store.may("alice", read: "w") == .refused(.permissionDenied))
    }

    @Test func `a request without a user, with an older revision or of an unknown user is refused`() throws {
        let store = try TestStore.withUsers()
        try store.grant(permission("a"))
        try store.auth.enable(in: &store.backend)
        let (auth, revision) = (store.auth, store.auth.revision)
        func refusal(_ user: String, _ revision: UInt64) -> GRPCError? {
            self.refusal { () throws(AuthError) in
                try auth.checkRead(auth.access(Bytes(user).span, authRevision: revision), Bytes("a").span, RawSpan())
            }
        }
        #expect(refusal("alice", revision) == nil)
        #expect(refusal("", 0) == .userEmpty)
        #expect(refusal("alice", revision - 1) == .authOldRevision)
        #expect(refusal("bob", revision) == .permissionDenied)
    }

    @Test func `only administrators may change users, and users may see themselves`() throws {
        let store = try TestStore.withUsers()
        try store.auth.enable(in: &store.backend)
        #expect(refusal { () throws(AuthError) in try store.auth.checkAdmin(Bytes().span) } == .userEmpty)
        #expect(refusal { () throws(AuthError) in try store.auth.checkAdmin(Bytes("bob").span) } == .userNotFound)
        #expect(refusal { () throws(AuthError) in try store.auth.checkAdmin(Bytes("alice").span) } == .permissionDenied)
        try store.auth.checkAdmin(Bytes("root").span)
        try store.auth.checkMaySee(user: alice, Bytes("alice").span)
        try store.auth.checkMaySee(role: reader, Bytes("alice").span)
        #expect(refusal { () throws(AuthError) in try store.auth.checkMaySee(user: root, Bytes("alice").span) } == .permissionDenied)
        #expect(refusal { () throws(AuthError) in try store.auth.checkMaySee(role: root, Bytes("alice").span) } == .permissionDenied)
    }

    /// One character may be written as one code point or as two. Swift compares the text, other members compare the bytes.
    @Test func `names are compared byte by byte`() throws {
        let store = TestStore()
        let names = ["\u{E9}", "e\u{301}"]
        for name in names {
            try store.auth.addUser(Array(name.utf8), password: [], options: nil, in: &store.backend)
            try store.auth.addRole(Array(name.utf8), in: &store.backend)
            try store.auth.grantRole(name, toUser: Array(names[0].utf8), in: &store.backend)
        }
        #expect(store.auth.userNames.count == 2)
        try store.auth.revokeRole(names[1], fromUser: Array(names[0].utf8), in: &store.backend)
        let left = try store.auth.roles(ofUser: Array(names[0].utf8))
        #expect(left.map { Array($0.utf8) } == [Array(names[0].utf8)])
    }

    /// The revision was not stored, so that a restarted member refused valid requests.
    @Test func `etcd 11652: a restarted member has the same users, roles and revision`() throws {
        let store = try TestStore.withUsers()
        try store.grant(permission("a", "c"))
        try store.auth.enable(in: &store.backend)
        let again = try AuthStore(from: store.backend)
        #expect(again.isEnabled && again.revision == store.auth.revision)
        #expect(again.userNames == store.auth.userNames && again.roleNames == store.auth.roleNames)
        store.auth = again
        #expect(store.may("alice", read: "a", "c") == nil)
        #expect(store.may("alice", read: "c") == .refused(.permissionDenied))
        #expect(store.may("root", read: "c") == nil)
    }

    @Test func `rows have etcd's format`() throws {
        let store = try TestStore.withUsers()
        let user = store.backend.value(.authUsers, key: alice)
        // 1: name, 2: password, 3: a role, 4: the options, which are always there.
        let parts: [[UInt8]] = [[0x0A, 5], alice, [0x12, 1, 2, 0x1A, 6], reader, [0x22, 0]]
        #expect(user == parts.flatMap { $0 })
        let revision = store.backend.value(.auth, key: Array("authRevision".utf8))
        #expect(revision == [0, 0, 0, 0, 0, 0, 0, 6])
    }

    @Test func `a damaged row is reported with its bucket and key`() throws {
        let store = try TestStore.withUsers()
        store.backend.put(.authUsers, key: alice, value: [0x0A, 200])
        let error = try #require(throws: DamagedRow.self) { try AuthStore(from: store.backend) }
        #expect(error.bucket == "authUsers" && error.key == "alice")
    }
}

@Suite struct LargeRoleTests {
    @Test(arguments: 1...10) func `large roles permit together what one role with all their permissions does`(seed: UInt64) throws {
        var random = RandomSource(seed: seed)
        let names = (100..<180).map(String.init)
        let store = try TestStore.withUsers()
        var granted: [String: [Authpb.Permission]] = [:]
        for (role, count) in [("small", 3), ("large", 25), ("larger", 30)] {
            try store.auth.addRole(Array(role.utf8), in: &store.backend)
            try store.auth.grantRole(role, toUser: Array("alice".utf8), in: &store.backend)
            for _ in 0..<count {
                let first = Int.random(in: 0..<names.count, using: &random)
                let last = first + Int.random(in: 0...3, using: &random)
                granted[role, default: []].append(permission(names[first], last == first ? "" : last < names.count ? names[last] : "\0"))
                try store.grant(granted[role]!.last!, role)
            }
        }
        try store.auth.enable(in: &store.backend)
        func compare() throws {
            let merged = KeyIntervals(granted.values.joined())
            for (place, key) in names.enumerated() {
                for end in ["", "\0"] + names.dropFirst(place + 1).prefix(12) {
                    #expect((store.may("alice", write: key, end) == nil) == merged.contains(key, end), "\(key) to \(end)")
                }
            }
            let shared = try #require(try store.auth.readableKeys(store.auth.access(Bytes("alice").span, authRevision: store.auth.revision)))
            #expect(shared.contains(merged) && merged.contains(shared))
            #expect(shared.parts(ofPrefix: [0x31]).elementsEqual(merged.parts(ofPrefix: [0x31]), by: ==))
        }
        try compare()
        store.auth = try AuthStore(from: store.backend)
        try compare()
        try store.auth.deleteRole(Array("large".utf8), in: &store.backend)
        try store.auth.addRole(Array("large".utf8), in: &store.backend)
        try store.auth.grantRole("large", toUser: Array("alice".utf8), in: &store.backend)
        granted["large"] = nil
        try compare()
    }
}
