import Auth
import EtcdBase
import EtcdWire

/// The rules of users, roles and permissions in their plainest form, independent of the code under test: what each member must have after
/// these log entries, and what each user may do then.
///
/// It knows the changes that `Workload` asks for. `Model` passes in the committed entries. Rules: rpc.tsv, errors.tsv, formats.md §4.2.
package struct UserModel: Sendable, Equatable {
    package internal(set) var isEnabled = false
    package internal(set) var revision: UInt64 = 1
    package internal(set) var users: [String: Authpb.User] = [:]
    package internal(set) var roles: [String: Authpb.Role] = [:]
    /// By user: the position of the last entry that ended the user's tokens.
    private var tokensEnded: [String: Int] = [:]
    /// The same for changes of the password alone.
    private var passwordChanged: [String: Int] = [:]

    /// What a user may do with keys.
    enum Rights {
        case everything
        case permitted([Authpb.Permission])
        case nothing(GRPCError)
    }

    // MARK: Changes

    /// The part of an entry that changes users, without what differs between two proposals of the same. Nil if it changes none.
    static func change(in entry: Etcdserverpb.InternalRaftRequest) -> Etcdserverpb.InternalRaftRequest? {
        var change = Etcdserverpb.InternalRaftRequest()
        change.authEnable = entry.authEnable
        change.authDisable = entry.authDisable
        change.authUserAdd = entry.authUserAdd
        change.authUserChangePassword = entry.authUserChangePassword
        change.authUserGrantRole = entry.authUserGrantRole
        change.authUserRevokeRole = entry.authUserRevokeRole
        change.authRoleAdd = entry.authRoleAdd
        change.authRoleGrantPermission = entry.authRoleGrantPermission
        change.authRoleRevokePermission = entry.authRoleRevokePermission
        return change == Etcdserverpb.InternalRaftRequest() ? nil : change
    }

    /// Carries out the entry at `position`. `name`: the user whom it names; an administrator, or nobody if authentication was off when it was
    /// proposed. Returns the reason for which it is refused.
    mutating func apply(_ change: Etcdserverpb.InternalRaftRequest, by name: String, at position: Int) -> GRPCError? {
        if isEnabled, name.isEmpty { return .userEmpty }
        var next = self
        let refusal = next.carryOut(change, at: position)
        if refusal == nil { self = next }
        return refusal
    }

    private mutating func carryOut(_ change: Etcdserverpb.InternalRaftRequest, at position: Int) -> GRPCError? {
        if change.authEnable != nil {
            guard let root = users["root"] else { return .rootUserNotExist }
            guard root.roles.contains("root") else { return .rootRoleNotExist }
            isEnabled = true
            return nil
        }
        if change.authDisable != nil {
            guard isEnabled else { return nil }
            isEnabled = false
            for name in users.keys { tokensEnded[name] = position }
        } else if let add = change.authUserAdd {
            guard users[add.name] == nil else { return .userAlreadyExist }
            users[add.name] = .with { ($0.name, $0.password, $0.options) = (Array(add.name.utf8), Self.password(add.hashedPassword), .init()) }
        } else if let passwd = change.authUserChangePassword {
            guard users[passwd.name] != nil else { return .userNotFound }
            users[passwd.name]?.password = Self.password(passwd.hashedPassword)
            tokensEnded[passwd.name] = position
            passwordChanged[passwd.name] = position
        } else if let grant = change.authUserGrantRole {
            guard let user = users[grant.user] else { return .userNotFound }
            guard grant.role == "root" || roles[grant.role] != nil else { return .roleNotFound }
            if user.roles.contains(grant.role) { return nil }
            users[grant.user]?.roles = (user.roles + [grant.role]).sorted()
        } else if let revoke = change.authUserRevokeRole {
            guard let user = users[revoke.name] else { return .userNotFound }
            guard user.roles.contains(revoke.role) else { return .roleNotGranted }
            users[revoke.name]?.roles.removeAll { $0 == revoke.role }
        } else if let refusal = changeRole(change) {
            return refusal
        }
        revision += 1
        return nil
    }

    private mutating func changeRole(_ change: Etcdserverpb.InternalRaftRequest) -> GRPCError? {
        if let add = change.authRoleAdd {
            guard roles[add.name] == nil else { return .roleAlreadyExist }
            roles[add.name] = .with { $0.name = Array(add.name.utf8) }
        } else if let grant = change.authRoleGrantPermission, let permission = grant.perm {
            guard let role = roles[grant.name] else { return .roleNotFound }
            // `Workload` grants no range twice.
            let all = role.keyPermission + [permission]
            roles[grant.name]?.keyPermission = Self.ordered(all, tiesAsIn: all.count <= 12 ? all : PermissionSort.sorted(all))
        } else if let revoke = change.authRoleRevokePermission {
            guard let role = roles[revoke.role] else { return .roleNotFound }
            let kept = role.keyPermission.filter { $0.key != revoke.key || $0.rangeEnd != revoke.rangeEnd }
            guard kept.count < role.keyPermission.count else { return .permissionNotGranted }
            roles[revoke.role]?.keyPermission = kept
        }
        return nil
    }

    /// By their first keys. Among those with the same one, etcd keeps the order of the grants up to twelve permissions. In a longer list it is
    /// whatever Go's sort makes it, so that only etcd can say whether it is right (`test_the_order_of_many_permissions`). Nothing else is taken from `ties`:
    /// a member whose sort loses a permission or misplaces a key differs from this.
    static func ordered(_ permissions: [Authpb.Permission], tiesAsIn ties: [Authpb.Permission]) -> [Authpb.Permission] {
        permissions.sorted { one, other in
            guard one.key == other.key else { return one.key.lexicographicallyPrecedes(other.key) }
            return ties.firstIndex(of: one) ?? .max < ties.firstIndex(of: other) ?? .max
        }
    }

    /// Simulated machines store passwords as they are.
    private static func password(_ text: String) -> [UInt8] { Base64.decode(Array(text.utf8)) ?? [] }

    // MARK: Questions

    package func accepts(_ password: String, of name: String) -> Bool { isEnabled && users[name]?.password == Array(password.utf8) }

    /// `authRevision`: the one that a log entry names; nil for a read, whose user is looked up when it is answered.
    func rights(of name: String, authRevision: UInt64? = nil) -> Rights {
        guard isEnabled else { return .everything }
        guard authRevision != 0 else { return .nothing(.userEmpty) }
        guard authRevision ?? revision >= revision else { return .nothing(.authOldRevision) }
        guard let user = users[name] else { return .nothing(.permissionDenied) }
        if user.roles.contains("root") { return .everything }
        return .permitted(user.roles.flatMap { roles[$0]?.keyPermission ?? [] })
    }

    /// An entry has ended the client's token: another password, or authentication was disabled.
    func hasEnded(_ client: ClientIdentity) -> Bool { client.login.map { $0 <= tokensEnded[client.name] ?? 0 } ?? false }

    /// What the client of a read may do. Nothing with a token that has ended.
    func rights(of client: ClientIdentity) -> Rights {
        if isEnabled, hasEnded(client) { return .nothing(.invalidAuthToken) }
        return rights(of: client.name)
    }

    /// The client has logged in with a password that the user no longer has.
    func hasOldPassword(_ client: ClientIdentity) -> Bool { client.login.map { $0 <= passwordChanged[client.name] ?? 0 } ?? false }

    /// What a watch stream may do whose token a member has accepted. Only another password ends its login.
    func rights(ofStream client: ClientIdentity) -> Rights {
        isEnabled && hasOldPassword(client) ? .nothing(.invalidAuthToken) : rights(of: client.name)
    }
}

extension UserModel.Rights {
    func refusal(reading key: [UInt8], _ end: [UInt8] = []) -> GRPCError? { refusal(key, end) { $0 != .write } }

    func refusal(writing key: [UInt8], _ end: [UInt8] = []) -> GRPCError? { refusal(key, end) { $0 != .read } }

    private func refusal(_ key: [UInt8], _ end: [UInt8], _ counts: (Authpb.Permission.Kind) -> Bool) -> GRPCError? {
        switch self {
        case .everything: return nil
        case .nothing(let reason): return reason
        case .permitted(let permissions):
            // From the first key on, as far as permissions reach without a gap. Nil: to the end of all keys.
            var reached: [UInt8]? = key
            let wanted = Self.end(key, end)
            while let from = reached {
                if let wanted, !from.lexicographicallyPrecedes(wanted) { return nil }
                let next = permissions.filter { permission in
                    counts(permission.permType) && !from.lexicographicallyPrecedes(permission.key)
                        && Self.end(permission.key, permission.rangeEnd).map { from.lexicographicallyPrecedes($0) } ?? true
                }
                guard let any = next.first else { return .permissionDenied }
                reached = Self.end(any.key, any.rangeEnd)
            }
            return nil
        }
    }

    /// The first key after a range; nil if it has no end.
    private static func end(_ key: [UInt8], _ rangeEnd: [UInt8]) -> [UInt8]? { rangeEnd.isEmpty ? key + [0] : rangeEnd == [0] ? nil : rangeEnd }
}
