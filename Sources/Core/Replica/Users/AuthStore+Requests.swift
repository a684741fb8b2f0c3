import Auth
import EtcdBase
import EtcdWire
import StateMachine

/// What the users and roles alone decide about a request, and the questions about them.
extension AuthStore {
    /// For what this member decides alone: reads, and whether to propose a write.
    func access(_ user: AuthenticatedUser?) -> KeyAccess {
        guard isEnabled else { return .unlimited }
        let name = user?.name ?? Bytes()
        return accessWithRights(name.span, authRevision: user?.authRevision ?? 0)
    }

    func leaseAccess(_ user: AuthenticatedUser?) -> KeyAccess {
        let name = user?.name ?? Bytes()
        return leaseAccess(name.span, access(user))
    }

    /// After a restore or a takeover, the revision in a signed token may be of another history, and so only its password counts. Otherwise the revision has
    /// to: members with data of etcd 3.4 have different hashes of one password.
    func holdsLogin(of name: RawSpan, _ caller: Caller, hasForked: Bool) -> Bool {
        if hasForked, hasOtherPassword(name, revision: caller.authRevision, than: caller.passwordMark) { return false }
        return holdsLogin(of: name, revision: caller.authRevision, passwordMark: caller.passwordMark)
    }

    func requireAdmin(_ user: AuthenticatedUser?, or rights: [ClusterRight] = []) throws(CallError) {
        let name = user?.name ?? Bytes()
        do throws(AuthError) { try checkAdmin(name.span, or: rights) } catch { throw CallError(error) }
    }

    /// Answers AuthStatus, UserGet, UserList, RoleGet or RoleList.
    func tellUsers(
        _ method: RequestMethod, _ message: RawSpan, to user: AuthenticatedUser?, header: Etcdserverpb.ResponseHeader, into out: inout ByteBuffer
    ) throws(CallError) {
        let asker: Bytes = user?.name ?? Bytes()
        // Authentication may have been enabled since the question was admitted.
        if method == .userList || method == .roleList { try requireAdmin(user) }
        switch method {
        case .userGet:
            let name = Array(try decoded(Etcdserverpb.AuthUserGetRequest.self, message).name.utf8)
            try refusing { () throws(AuthError) in
                try checkMaySee(user: name, asker.span)
                let roles = try roles(ofUser: name)
                Etcdserverpb.AuthUserGetResponse.with { ($0.header, $0.roles) = (header, roles) }.encode(into: &out)
            }
        case .roleGet:
            let name = Array(try decoded(Etcdserverpb.AuthRoleGetRequest.self, message).role.utf8)
            try refusing { () throws(AuthError) in
                try checkMaySee(role: name, asker.span)
                let permissions = try permissions(ofRole: name)
                Etcdserverpb.AuthRoleGetResponse.with { ($0.header, $0.perm) = (header, permissions) }.encode(into: &out)
            }
        case .userList:
            let names = userNames.map { String(decoding: $0, as: UTF8.self) }
            Etcdserverpb.AuthUserListResponse.with { ($0.header, $0.users) = (header, names) }.encode(into: &out)
        case .roleList:
            let names = roleNames.map { String(decoding: $0, as: UTF8.self) }
            Etcdserverpb.AuthRoleListResponse.with { ($0.header, $0.roles) = (header, names) }.encode(into: &out)
        default:
            Etcdserverpb.AuthStatusResponse.with { ($0.header, $0.enabled, $0.authRevision) = (header, isEnabled, revision) }.encode(into: &out)
        }
    }
}
