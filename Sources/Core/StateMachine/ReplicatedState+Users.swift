import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// Users and roles: changes that the log carries, and whether a request may have its effect.
extension ReplicatedState {
    // MARK: - Permissions

    package func checkRead(_ access: AuthStore.KeyAccess, _ key: RawSpan, _ rangeEnd: RawSpan) throws(CallError) {
        do throws(AuthError) { try auth.checkRead(access, key, rangeEnd) } catch { throw CallError(error) }
    }

    package func checkDelete(
        _ access: AuthStore.KeyAccess, _ delete: Etcdserverpb.DeleteRangeRequest.View, in message: RawSpan
    ) throws(CallError) {
        let (key, end) = (message.subscripted(delete.key), message.subscripted(delete.rangeEnd))
        do throws(AuthError) { try auth.checkWrite(access, key, end) } catch { throw CallError(error) }
        if delete.prevKv { try checkRead(access, key, end) }
    }

    /// A put that answers with the previous value reads it. One that attaches the key to a lease lets whoever may write the lease's other
    /// keys delete this one, and this user delete those: it needs permission for all of them.
    package mutating func checkPut(_ access: AuthStore.KeyAccess, _ put: Etcdserverpb.PutRequest.View, in message: RawSpan) throws(CallError) {
        if case .unlimited = access {
            if put.lease != 0 { leaseWriters.forget(LeaseID(put.lease)) }
            return
        }
        let key = message.subscripted(put.key)
        do throws(AuthError) { try auth.checkWrite(access, key, RawSpan()) } catch { throw CallError(error) }
        if put.lease != 0 { try checkLeaseKeys(LeaseID(put.lease), .write, access) }
        if put.prevKv { try checkRead(access, key, RawSpan()) }
    }

    /// Everything that the transaction in `plan` compares, reads or writes in any of its branches, those of nested transactions included.
    package mutating func checkTxn(_ access: AuthStore.KeyAccess, in message: RawSpan) throws(CallError) {
        if case .unlimited = access {
            for case .put(let put) in plan.operations where put.lease != 0 { leaseWriters.forget(LeaseID(put.lease)) }
            return
        }
        for compare in plan.compares { try checkRead(access, message.subscripted(compare.key), message.subscripted(compare.rangeEnd)) }
        for operation in plan.operations {
            switch operation {
            case .range(let range): try checkRead(access, message.subscripted(range.key), message.subscripted(range.rangeEnd))
            case .put(let put): try checkPut(access, put, in: message)
            case .deleteRange(let delete): try checkDelete(access, delete, in: message)
            case .txn, .none: break
            }
        }
    }

    /// Whether all keys of the lease may be read or written. A lease that does not exist has none.
    package mutating func checkLeaseKeys(_ lease: LeaseID, _ kind: Authpb.Permission.Kind, _ access: AuthStore.KeyAccess) throws(CallError) {
        if case .unlimited = access { return }
        if kind == .read, case .backup = access { return }
        if kind == .write, case .limited(let user) = access, leaseWriters.isKnown(user, auth.revision, lease) { return }
        var refusal: AuthError?
        lessor.forEachKey(of: lease) { key in
            do throws(AuthError) {
                if kind == .read { try auth.checkRead(access, key, RawSpan()) } else { try auth.checkWrite(access, key, RawSpan()) }
            } catch {
                refusal = error
            }
            return refusal == nil
        }
        if let refusal { throw CallError(refusal) }
        if kind == .write, case .limited(let user) = access { leaseWriters.remember(user, auth.revision, lease) }
    }

    // MARK: - Changes

    /// Applies a change of users or roles by `user`, or a login.
    mutating func changeUsers(
        _ kind: CommittedRequest.Kind, _ body: RawSpan, by user: RawSpan, now: Instant, _ stamp: ResponseStamp, _ out: inout ByteBuffer
    ) throws(CallError) {
        guard kind != .authenticate else { return try logIn(body, now, stamp, &out) }
        try refusing { () throws(AuthError) in try auth.checkAdmin(user) }
        switch kind {
        case .authEnable: try refusing { () throws(AuthError) in try auth.enable(in: &store.backend) }
        case .authDisable:
            auth.disable(in: &store.backend)
            tokens.removeAll()
        case .authUserAdd, .authUserDelete, .authUserChangePassword: try changeUser(kind, body)
        default: try changeRoles(kind, body)
        }
        // The answers to all changes consist of a header.
        let header = header(stamp)
        Etcdserverpb.AuthEnableResponse.with { $0.header = header }.encode(into: &out)
    }

    private mutating func changeUser(_ kind: CommittedRequest.Kind, _ body: RawSpan) throws(CallError) {
        switch kind {
        case .authUserAdd:
            let request = try decoded(Etcdserverpb.AuthUserAddRequest.self, body)
            let hasPassword = request.options?.noPassword != true
            let password = hasPassword ? try storedPassword(request.password, request.hashedPassword) : []
            try refusing { () throws(AuthError) in
                try auth.addUser(Array(request.name.utf8), password: password, options: request.options, in: &store.backend)
            }
        case .authUserDelete:
            let name = Array(try decoded(Etcdserverpb.AuthUserDeleteRequest.self, body).name.utf8)
            try refusing { () throws(AuthError) in try auth.deleteUser(name, in: &store.backend) }
            tokens.removeAll(of: name)
        default:
            let request = try decoded(Etcdserverpb.AuthUserChangePasswordRequest.self, body)
            let name = Array(request.name.utf8)
            // etcd does not look at a password for a user who is to have none.
            let password = auth.hasNoPassword(name) ? [] : try storedPassword(request.password, request.hashedPassword)
            try refusing { () throws(AuthError) in try auth.changePassword(ofUser: name, to: password, in: &store.backend) }
            #if PLANTED_BUGS
                if PlantedBug.isActive(.otherLoginsEnd) { tokens.removeAll() }
            #endif
            tokens.removeAll(of: name)
        }
    }

    private mutating func changeRoles(_ kind: CommittedRequest.Kind, _ body: RawSpan) throws(CallError) {
        switch kind {
        case .authUserGrantRole:
            let request = try decoded(Etcdserverpb.AuthUserGrantRoleRequest.self, body)
            try refusing { () throws(AuthError) in try auth.grantRole(request.role, toUser: Array(request.user.utf8), in: &store.backend) }
        case .authUserRevokeRole:
            let request = try decoded(Etcdserverpb.AuthUserRevokeRoleRequest.self, body)
            try refusing { () throws(AuthError) in try auth.revokeRole(request.role, fromUser: Array(request.name.utf8), in: &store.backend) }
        case .authRoleAdd:
            let name = Array(try decoded(Etcdserverpb.AuthRoleAddRequest.self, body).name.utf8)
            try refusing { () throws(AuthError) in try auth.addRole(name, in: &store.backend) }
        case .authRoleDelete:
            let name = Array(try decoded(Etcdserverpb.AuthRoleDeleteRequest.self, body).role.utf8)
            try refusing { () throws(AuthError) in try auth.deleteRole(name, in: &store.backend) }
        case .authRoleGrantPermission:
            let request = try decoded(Etcdserverpb.AuthRoleGrantPermissionRequest.self, body)
            try refusing { () throws(AuthError) in
                try auth.grantPermission(request.perm, toRole: Array(request.name.utf8), in: &store.backend)
            }
        case .authRoleRevokePermission:
            let request = try decoded(Etcdserverpb.AuthRoleRevokePermissionRequest.self, body)
            try refusing { () throws(AuthError) in
                try auth.revokePermission(request.key, request.rangeEnd, fromRole: Array(request.role.utf8), in: &store.backend)
            }
        default: preconditionFailure("\(kind) changes no role")
        }
    }

    /// Members before 3.5 put the password itself into the log. All members must make the same hash of it: the salt is the entry's place,
    /// which no other hash has, and the cost is etcd's default, whatever this member's setting is.
    private func storedPassword(_ password: String, _ hashed: String) throws(CallError) -> [UInt8] {
        let (clusterID, index): (ClusterID, LogIndex) = (configuration.clusterID, applied.next)
        guard !password.isEmpty, hashed.isEmpty else {
            // Members of all kinds must accept the same texts: those with padding, in the alphabet that is not for URLs.
            let text = hashed.utf8.filter { $0 != 0x0A && $0 != 0x0D }
            guard text.count % 4 == 0, !text.contains(UInt8(ascii: "-")), !text.contains(UInt8(ascii: "_")), let hash = Base64.decode(text) else {
                throw CallError(.noPasswordUser)
            }
            return hash
        }
        var salt = ByteBuffer(capacity: PasswordHash.saltByteCount)
        salt.append(bigEndian: clusterID.rawValue)
        salt.append(bigEndian: index.rawValue)
        do throws(PasswordError) {
            return try PasswordHash.make(Array(password.utf8), cost: 10, salt: salt.span.array)
        } catch {
            throw CallError(.noPasswordUser)
        }
    }

    /// The password was compared before the proposal.
    private mutating func logIn(_ body: RawSpan, _ now: Instant, _ stamp: ResponseStamp, _ out: inout ByteBuffer) throws(CallError) {
        let request = try decoded(Etcdserverpb.InternalAuthenticateRequest.self, body)
        let name = Array(request.name.utf8)
        do throws(AuthError) { _ = try auth.passwordHash(ofUser: name) } catch {
            throw CallError(error == .noPasswordUser ? .refused(.authFailed) : error)
        }
        // A member that signs its tokens draws no letters. Without them the token could be guessed.
        let isSimple = !request.simpleToken.isEmpty
        let token = isSimple ? tokens.add(prefix: request.simpleToken, index: applied.next, user: name, now: now) : ""
        let header = header(stamp)
        Etcdserverpb.AuthenticateResponse.with { ($0.header, $0.token) = (header, token) }.encode(into: &out)
    }
}

package func refusing(_ body: () throws(AuthError) -> Void) throws(CallError) {
    do throws(AuthError) { try body() } catch { throw CallError(error) }
}

extension AuthStore {
    /// Administrators are exempt from checks of lease keys, even if users and roles have changed since the proposal.
    package func leaseAccess(_ user: RawSpan, _ access: KeyAccess) -> KeyAccess {
        if case .unlimited = access { return access }
        return isAdmin(user) ? .unlimited : access
    }
}
