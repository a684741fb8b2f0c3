import EtcdWire

/// Authentication, users and roles.
extension BlockingClient {
    package func authEnable() throws(ClientError) -> Etcdserverpb.AuthEnableResponse { try call(.authEnable, Etcdserverpb.AuthEnableRequest()) }

    package func authDisable() throws(ClientError) -> Etcdserverpb.AuthDisableResponse {
        try call(.authDisable, Etcdserverpb.AuthDisableRequest())
    }

    /// The call needs no login, but scripts check a password with it.
    package func authStatus() throws(ClientError) -> Etcdserverpb.AuthStatusResponse {
        let status: Etcdserverpb.AuthStatusResponse = try call(.authStatus, Etcdserverpb.AuthStatusRequest())
        if status.enabled, channel.login.lacksToken { try authenticate(user: configuration.user, password: configuration.password) }
        return status
    }

    // MARK: Users

    /// Without a password the user can sign in only by a client certificate.
    package func userAdd(_ name: String, password: String?) throws(ClientError) -> Etcdserverpb.AuthUserAddResponse {
        let request = Etcdserverpb.AuthUserAddRequest.with {
            $0.name = name
            $0.password = password ?? ""
            $0.options = .with { $0.noPassword = password == nil }
        }
        return try call(.userAdd, request)
    }

    package func userDelete(_ name: String) throws(ClientError) -> Etcdserverpb.AuthUserDeleteResponse {
        try call(.userDelete, Etcdserverpb.AuthUserDeleteRequest.with { $0.name = name })
    }

    package func userGet(_ name: String) throws(ClientError) -> Etcdserverpb.AuthUserGetResponse {
        try call(.userGet, Etcdserverpb.AuthUserGetRequest.with { $0.name = name })
    }

    package func userList() throws(ClientError) -> Etcdserverpb.AuthUserListResponse { try call(.userList, Etcdserverpb.AuthUserListRequest()) }

    package func userChangePassword(_ name: String, _ password: String) throws(ClientError) -> Etcdserverpb.AuthUserChangePasswordResponse {
        let request = Etcdserverpb.AuthUserChangePasswordRequest.with {
            $0.name = name
            $0.password = password
        }
        return try call(.userChangePassword, request)
    }

    package func userGrantRole(_ user: String, _ role: String) throws(ClientError) -> Etcdserverpb.AuthUserGrantRoleResponse {
        let request = Etcdserverpb.AuthUserGrantRoleRequest.with {
            $0.user = user
            $0.role = role
        }
        return try call(.userGrantRole, request)
    }

    package func userRevokeRole(_ user: String, _ role: String) throws(ClientError) -> Etcdserverpb.AuthUserRevokeRoleResponse {
        let request = Etcdserverpb.AuthUserRevokeRoleRequest.with {
            $0.name = user
            $0.role = role
        }
        return try call(.userRevokeRole, request)
    }

    // MARK: Roles

    package func roleAdd(_ name: String) throws(ClientError) -> Etcdserverpb.AuthRoleAddResponse {
        try call(.roleAdd, Etcdserverpb.AuthRoleAddRequest.with { $0.name = name })
    }

    package func roleDelete(_ name: String) throws(ClientError) -> Etcdserverpb.AuthRoleDeleteResponse {
        try call(.roleDelete, Etcdserverpb.AuthRoleDeleteRequest.with { $0.role = name })
    }

    package func roleGet(_ name: String) throws(ClientError) -> Etcdserverpb.AuthRoleGetResponse {
        try call(.roleGet, Etcdserverpb.AuthRoleGetRequest.with { $0.role = name })
    }

    package func roleList() throws(ClientError) -> Etcdserverpb.AuthRoleListResponse { try call(.roleList, Etcdserverpb.AuthRoleListRequest()) }

    package func roleGrantPermission(
        _ role: String, _ range: RawKeyRange, _ kind: Authpb.Permission.Kind
    ) throws(ClientError) -> Etcdserverpb.AuthRoleGrantPermissionResponse {
        let request = Etcdserverpb.AuthRoleGrantPermissionRequest.with {
            $0.name = role
            $0.perm = .with {
                $0.permType = kind
                $0.key = range.key
                $0.rangeEnd = range.end
            }
        }
        return try call(.roleGrantPermission, request)
    }

    package func roleRevokePermission(_ role: String, _ range: RawKeyRange) throws(ClientError) -> Etcdserverpb.AuthRoleRevokePermissionResponse {
        let request = Etcdserverpb.AuthRoleRevokePermissionRequest.with {
            $0.role = role
            $0.key = range.key
            $0.rangeEnd = range.end
        }
        return try call(.roleRevokePermission, request)
    }
}
