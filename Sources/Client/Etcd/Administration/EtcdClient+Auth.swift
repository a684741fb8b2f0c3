import EtcdWire

/// What a role may do with a range of keys. The keys are whole keys, whatever the client's namespace.
public struct KeyPermission: Hashable, Sendable {
    /// Reading includes watching, and writing includes deleting.
    public enum Access: Hashable, Sendable { case read, write, readWrite }

    /// What is allowed.
    public let access: Access
    /// The keys for which it is allowed.
    public let range: KeyRange

    /// This access to these keys.
    public init(_ access: Access, _ range: KeyRange) {
        self.access = access
        self.range = range
    }

    fileprivate init(_ message: Authpb.Permission) {
        access = message.permType == .read ? .read : message.permType == .write ? .write : .readWrite
        range = KeyRange(start: ByteString(bytes: message.key), end: ByteString(bytes: message.rangeEnd))
    }

    fileprivate var message: Authpb.Permission {
        .with {
            ($0.permType, $0.key, $0.rangeEnd) = (
                access == .read ? .read : access == .write ? .write : .readwrite, range.start.bytes, range.end.bytes
            )
        }
    }
}

extension EtcdClient {
    /// The calls about users and roles.
    public var auth: Auth { Auth(client: self) }

    /// The calls about users and roles. While authentication is enabled, most need the role `root`.
    public struct Auth: Sendable {
        let client: EtcdClient

        /// Enables authentication. The user `root` must exist, and have the role `root`.
        public func enable() async throws(EtcdError) { try await client.send(.authEnable, Etcdserverpb.AuthEnableRequest()) }

        /// Disables authentication. Users and roles stay.
        public func disable() async throws(EtcdError) { try await client.send(.authDisable, Etcdserverpb.AuthDisableRequest()) }

        /// Whether authentication is enabled.
        public func isEnabled() async throws(EtcdError) -> Bool {
            try await client.call(.authStatus, Etcdserverpb.AuthStatusRequest(), returning: Etcdserverpb.AuthStatusResponse.self).enabled
        }

        /// Checks a password and returns a token. It does not change whom this client is signed in as.
        public func token(user: String, password: String) async throws(EtcdError) -> String {
            let request = Etcdserverpb.AuthenticateRequest.with { ($0.name, $0.password) = (user, password) }
            return try await client.call(.authenticate, request, returning: Etcdserverpb.AuthenticateResponse.self).token
        }

        // MARK: Users

        /// The names of all users.
        public func users() async throws(EtcdError) -> [String] {
            try await client.call(.userList, Etcdserverpb.AuthUserListRequest(), returning: Etcdserverpb.AuthUserListResponse.self).users
        }

        /// Adds a user. One without a password can sign in only with a certificate.
        public func addUser(_ name: String, password: String?) async throws(EtcdError) {
            let request = Etcdserverpb.AuthUserAddRequest.with {
                ($0.name, $0.password) = (name, password ?? "")
                $0.options = .with { $0.noPassword = password == nil }
            }
            try await client.send(.userAdd, request)
        }

        /// Deletes a user.
        public func deleteUser(_ name: String) async throws(EtcdError) {
            try await client.send(.userDelete, Etcdserverpb.AuthUserDeleteRequest.with { $0.name = name })
        }

        /// Changes a user's password. A client that has the old one fails when its token is refused.
        public func changePassword(of user: String, to password: String) async throws(EtcdError) {
            try await client.send(.userChangePassword, Etcdserverpb.AuthUserChangePasswordRequest.with { ($0.name, $0.password) = (user, password) })
        }

        /// The roles of a user.
        public func roles(of user: String) async throws(EtcdError) -> [String] {
            let request = Etcdserverpb.AuthUserGetRequest.with { $0.name = user }
            return try await client.call(.userGet, request, returning: Etcdserverpb.AuthUserGetResponse.self).roles
        }

        /// Gives a user a role.
        public func grant(role: String, to user: String) async throws(EtcdError) {
            try await client.send(.userGrantRole, Etcdserverpb.AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (user, role) })
        }

        /// Takes a role from a user.
        public func revoke(role: String, from user: String) async throws(EtcdError) {
            try await client.send(.userRevokeRole, Etcdserverpb.AuthUserRevokeRoleRequest.with { ($0.name, $0.role) = (user, role) })
        }

        // MARK: Roles

        /// The names of all roles.
        public func roles() async throws(EtcdError) -> [String] {
            try await client.call(.roleList, Etcdserverpb.AuthRoleListRequest(), returning: Etcdserverpb.AuthRoleListResponse.self).roles
        }

        /// Adds a role without permissions.
        public func addRole(_ name: String) async throws(EtcdError) {
            try await client.send(.roleAdd, Etcdserverpb.AuthRoleAddRequest.with { $0.name = name })
        }

        /// Deletes a role, and takes it from its users.
        public func deleteRole(_ name: String) async throws(EtcdError) {
            try await client.send(.roleDelete, Etcdserverpb.AuthRoleDeleteRequest.with { $0.role = name })
        }

        /// The permissions of a role.
        public func permissions(of role: String) async throws(EtcdError) -> [KeyPermission] {
            let request = Etcdserverpb.AuthRoleGetRequest.with { $0.role = role }
            return try await client.call(.roleGet, request, returning: Etcdserverpb.AuthRoleGetResponse.self).perm.map(KeyPermission.init)
        }

        /// Gives a role a permission, in place of one for the same range.
        public func grant(_ permission: KeyPermission, to role: String) async throws(EtcdError) {
            let request = Etcdserverpb.AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = (role, permission.message) }
            try await client.send(.roleGrantPermission, request)
        }

        /// Takes the permission for exactly this range from a role.
        public func revokePermission(for range: KeyRange, from role: String) async throws(EtcdError) {
            let request = Etcdserverpb.AuthRoleRevokePermissionRequest.with {
                ($0.role, $0.key, $0.rangeEnd) = (role, range.start.bytes, range.end.bytes)
            }
            try await client.send(.roleRevokePermission, request)
        }
    }
}
