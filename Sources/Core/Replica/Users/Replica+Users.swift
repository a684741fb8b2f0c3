import Auth
import EtcdBase
import EtcdWire
import Histories
import Safeguards
import StateMachine

/// Who sends a request. What the user may do with keys is decided where the request has its effect: in `ReplicatedState+Apply` for
/// what the log carries, in `ReplicatedState+Read` for reads.
extension Replica {
    /// The user whom the client has proved to be. Nil if it has proved nothing, or while authentication is disabled.
    mutating func user(_ caller: Caller, in block: ByteBlock) throws(CallError) -> AuthenticatedUser? {
        guard state.auth.isEnabled else {
            // It was enabled when the request was admitted.
            if state.demandsLogin { throw .authenticationPending }
            return nil
        }
        return try state.user(caller, in: block, now: now)
    }

    mutating func user(of request: Request, _ batch: RequestBatch) throws(CallError) -> AuthenticatedUser? {
        guard state.auth.isEnabled, request.caller != 0 else { return nil }
        return try user(batch.caller(of: request), in: batch.block)
    }

    /// As in etcd, a proposal names a certificate's user while authentication is disabled too, because it may be enabled before the entry is applied.
    func certificateUser(_ caller: Caller, in block: ByteBlock) -> AuthenticatedUser? {
        guard !caller.certificateName.isEmpty, state.auth.hasUser(block.span.subscripted(caller.certificateName)) else { return nil }
        return AuthenticatedUser(name: Bytes(block, caller.certificateName), authRevision: state.auth.revision)
    }

    /// Another member has answered the login already, and this one has not applied it yet. A barrier that is requested now is reached
    /// after the login: its entry was committed before the client had the token.
    mutating func postpone(_ request: Request, _ batch: RequestBatch) {
        reads.add(WaitingRequest(request, of: batch, for: .barrier, now: now))
    }

    /// Calls that need a user, or an administrator, whatever keys they are about: as in etcd 3.7, and with `ClusterRight`.
    mutating func checkCaller(of request: Request, _ batch: RequestBatch) throws(CallError) {
        switch request.method {
        case .range, .rangeStream, .put, .deleteRange, .txn, .leaseKeepAlive, .leaseLeases, .watch, .memberList, .authenticate, .userGet, .roleGet,
            .probeLinearizable, .probeSerializable, .peerVersion, .peerLeaseKeepAlive, .peerLeaseTimeToLive, .peerLeaseDeadlines, .peerPromote,
            .peerHashKV,
            .peerDowngradeEnabled, .v2, .v2Watch, .v2Statistics, .v2PasswordHash:
            return
        case .children, .search, .top, .authStatus: return
        // `admitSiteCall` checks these, whose request may have a password.
        case .siteState, .siteMove, .siteTakeOver, .siteLost, .siteRejoin, .siteKeep, .peerState: return
        case .status where batch.isFromProxy(status: request): return
        case .leaseGrant, .leaseRevoke, .leaseTimeToLive, .status:
            try state.requireUser(try user(of: request, batch))
        case .alarm:
            let message = try decoded(Etcdserverpb.AlarmRequest.self, batch.block.span.subscripted(request.range))
            let user = try user(of: request, batch)
            if message.action == .get { try state.requireUser(user) } else { try state.auth.requireAdmin(user) }
        case .snapshot: try state.auth.requireAdmin(try user(of: request, batch), or: [.snapshot])
        case .compact, .defragment: try state.auth.requireAdmin(try user(of: request, batch), or: [.maintain])
        case .hash, .watchClients: try state.auth.requireAdmin(try user(of: request, batch), or: [.monitor])
        // A backup is verified by its hash.
        case .hashKV: try state.auth.requireAdmin(try user(of: request, batch), or: [.monitor, .snapshot])
        case .moveLeader, .memberAdd, .memberRemove, .memberUpdate, .memberPromote, .downgrade, .authEnable, .authDisable, .userAdd, .userList,
            .userDelete, .userChangePassword, .userGrantRole, .userRevokeRole, .roleAdd, .roleList, .roleDelete, .roleGrantPermission,
            .roleRevokePermission, .probeRoot:
            try state.auth.requireAdmin(try user(of: request, batch))
        }
    }

    // MARK: etcdserverpb.Auth

    /// A change of users or roles that needs no password.
    mutating func admitChange<Message: WireMessage>(
        _ type: Message.Type, field: Etcdserverpb.InternalRaftRequest.Body, _ request: Request, _ batch: RequestBatch
    ) throws(CallError) {
        let message = batch.block.span.subscripted(request.range)
        let encoded: Bytes = try decoded(type, message).encoded()
        try propose(encoded.span, field: Int(field.rawValue), request, batch)
    }

    /// Decoding makes this character of whatever is not UTF-8, so that different names would become one.
    func checkName(_ name: String) throws(CallError) {
        if name.unicodeScalars.contains("\u{FFFD}") { throw .nameIsNoText }
        guard rollback.bbolt.hasFile, name.utf8.count > 32_768 else { return }
        throw .other(
            "etcdserver: the name has \(name.utf8.count) bytes, and member/snap/db can hold no name of more than 32768; choose a shorter one")
    }

    mutating func admitUserCall(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) {
        typealias Messages = Etcdserverpb
        if [.userAdd, .roleAdd, .roleGrantPermission].contains(request.method), !dataRoom.take(bytes: request.range.count) { try checkRoomForData() }
        switch request.method {
        case .authEnable: try admitChange(Messages.AuthEnableRequest.self, field: .authEnable, request, batch)
        case .authDisable where state.demandsLogin:
            throw .other(
                "etcdserver: authentication cannot be disabled while ETCD_ROOT_PASSWORD is set; start the members without it first. A cluster that etcd-admin init has founded always needs a login"
            )
        case .authDisable: try admitChange(Messages.AuthDisableRequest.self, field: .authDisable, request, batch)
        case .userAdd: try admitUserAdd(request, batch, into: &effects)
        case .userDelete: try admitChange(Messages.AuthUserDeleteRequest.self, field: .authUserDelete, request, batch)
        case .userChangePassword: try admitPasswordChange(request, batch, into: &effects)
        case .userGrantRole: try admitChange(Messages.AuthUserGrantRoleRequest.self, field: .authUserGrantRole, request, batch)
        case .userRevokeRole: try admitChange(Messages.AuthUserRevokeRoleRequest.self, field: .authUserRevokeRole, request, batch)
        case .roleAdd:
            try checkName(decoded(Messages.AuthRoleAddRequest.self, batch.block.span.subscripted(request.range)).name)
            try admitChange(Messages.AuthRoleAddRequest.self, field: .authRoleAdd, request, batch)
        case .roleDelete: try admitChange(Messages.AuthRoleDeleteRequest.self, field: .authRoleDelete, request, batch)
        case .roleGrantPermission:
            let grant = try decoded(Messages.AuthRoleGrantPermissionRequest.self, batch.block.span.subscripted(request.range))
            if let mistake = grant.perm.flatMap({ ClusterRight.mistake(in: $0) }) { throw .invalid(mistake) }
            try admitChange(Messages.AuthRoleGrantPermissionRequest.self, field: .authRoleGrantPermission, request, batch)
        case .roleRevokePermission:
            try admitChange(Messages.AuthRoleRevokePermissionRequest.self, field: .authRoleRevokePermission, request, batch)
        // etcd puts these questions into the log. The answer behind a barrier is the same.
        default: try gather(request, batch)
        }
    }
}

extension ReplicatedState {
    func requireUser(_ user: AuthenticatedUser?) throws(CallError) {
        guard auth.isEnabled else { return }
        guard let user else { throw .grpc(.userEmpty) }
        if auth.isRevoked(user.name.span) { throw .grpc(.permissionDenied) }
    }

    /// The user whom the client has proved to be. Requires that authentication is enabled.
    mutating func user(_ caller: Caller, in block: ByteBlock, now: Instant) throws(CallError) -> AuthenticatedUser? {
        assert(auth.isEnabled)
        let revision = auth.revision
        if !caller.user.isEmpty {
            let name = Bytes(block, caller.user)
            guard auth.holdsLogin(of: name.span, caller, hasForked: hasForked) else {
                throw caller.authRevision > revision ? .earlyToken : .grpc(.authOldRevision)
            }
            return AuthenticatedUser(name: name, authRevision: max(revision, caller.authRevision))
        }
        if !caller.token.isEmpty {
            let token = Bytes(block, caller.token)
            if let name = tokens.user(of: token, now: now) { return AuthenticatedUser(name: name, authRevision: revision) }
            throw isEarly(token: token.span) ? .earlyToken : .grpc(.invalidAuthToken)
        }
        guard !caller.certificateName.isEmpty else { return nil }
        return AuthenticatedUser(name: Bytes(block, caller.certificateName), authRevision: revision)
    }

    var hasForked: Bool { !takeovers.isEmpty || configuration.origin?.rewoundAt ?? 0 > 0 }

    /// It may be of a login that this member has yet to apply.
    func isEarly(token: RawSpan) -> Bool { SimpleTokens.index(in: token).map { $0 >= applied } ?? false }
}
