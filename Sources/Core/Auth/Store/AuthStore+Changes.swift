import EtcdBase
import EtcdWire
import Storage

/// Changes of users and roles, as the log's entries ask for them. Each raises the revision by one, with the exceptions that its comment
/// names. A refused change changes nothing.
extension AuthStore {
    /// The revision stays. Has no effect if it is enabled.
    package mutating func enable(in backend: inout Backend) throws(AuthError) {
        guard !isEnabled else { return }
        guard let root = users.position(of: Self.rootName) else { throw .refused(.rootUserNotExist) }
        guard users[root].isAdmin else { throw .refused(.rootRoleNotExist) }
        isEnabled = true
        backend.put(.auth, key: Self.enabledKey, value: [1])
    }

    /// Has no effect if it is disabled.
    package mutating func disable(in backend: inout Backend) {
        guard isEnabled else { return }
        isEnabled = false
        backend.put(.auth, key: Self.enabledKey, value: [0])
        raiseRevision(in: &backend)
    }

    // MARK: Users

    /// `password`: its hash, empty for a user without one.
    package mutating func addUser(
        _ name: [UInt8], password: [UInt8], options: Authpb.UserAddOptions?, in backend: inout Backend
    ) throws(AuthError) {
        guard !name.isEmpty else { throw .refused(.userEmpty) }
        guard users.position(of: name) == nil else { throw .refused(.userAlreadyExist) }
        let row = Authpb.User.with { ($0.name, $0.password, $0.options) = (name, password, options ?? Authpb.UserAddOptions()) }
        users.set(name, User(row: row, since: revision + 1))
        writeUser(name, in: &backend)
        raiseRevision(in: &backend)
    }

    package mutating func deleteUser(_ name: [UInt8], in backend: inout Backend) throws(AuthError) {
        guard !isEnabled || name != Self.rootName else { throw .refused(.invalidAuthMgmt) }
        guard let position = users.position(of: name) else { throw .refused(.userNotFound) }
        users.remove(at: position)
        backend.delete(.authUsers, key: name.rawSpan)
        raiseRevision(in: &backend)
    }

    /// The user was added without a password, and can only be one by a certificate.
    package func hasNoPassword(_ name: [UInt8]) -> Bool {
        users.position(of: name).map { users[$0].row.options?.noPassword == true } ?? false
    }

    /// `password`: its hash. A user who was added without a password does not get one.
    package mutating func changePassword(ofUser name: [UInt8], to password: [UInt8], in backend: inout Backend) throws(AuthError) {
        guard let position = users.position(of: name) else { throw .refused(.userNotFound) }
        let (hash, next) = (users[position].row.options?.noPassword == true ? [] : password, revision + 1)
        users[position].setPassword(hash, since: next)
        writeUser(name, in: &backend)
        raiseRevision(in: &backend)
    }

    /// The revision stays if the user has the role already.
    package mutating func grantRole(_ role: String, toUser name: [UInt8], in backend: inout Backend) throws(AuthError) {
        guard let position = users.position(of: name) else { throw .refused(.userNotFound) }
        let roleName = Array(role.utf8)
        guard roleName == Self.rootName || roles.position(of: roleName) != nil else { throw .refused(.roleNotFound) }
        guard !users[position].row.roles.contains(where: { Array($0.utf8) == roleName }) else { return }
        users[position].row.roles.append(role)
        users[position].row.roles = users[position].row.roles.ordered { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        updatePermissions(ofUserAt: position)
        writeUser(name, in: &backend)
        raiseRevision(in: &backend)
    }

    package mutating func revokeRole(_ role: String, fromUser name: [UInt8], in backend: inout Backend) throws(AuthError) {
        let roleName = Array(role.utf8)
        guard !isEnabled || name != Self.rootName || roleName != Self.rootName else { throw .refused(.invalidAuthMgmt) }
        guard let position = users.position(of: name) else { throw .refused(.userNotFound) }
        guard removeRole(roleName, fromUserAt: position) else { throw .refused(.roleNotGranted) }
        writeUser(name, in: &backend)
        raiseRevision(in: &backend)
    }

    /// False if the user does not have the role.
    private mutating func removeRole(_ role: [UInt8], fromUserAt position: Int) -> Bool {
        let kept = users[position].row.roles.filter { Array($0.utf8) != role }
        guard kept.count < users[position].row.roles.count else { return false }
        users[position].row.roles = kept
        updatePermissions(ofUserAt: position)
        return true
    }

    // MARK: Roles

    package mutating func addRole(_ name: [UInt8], in backend: inout Backend) throws(AuthError) {
        guard !name.isEmpty else { throw .refused(.roleEmpty) }
        guard roles.position(of: name) == nil else { throw .refused(.roleAlreadyExist) }
        roles.set(name, Authpb.Role.with { $0.name = name })
        writeRole(name, in: &backend)
        raiseRevision(in: &backend)
    }

    /// Takes the role from all its users.
    package mutating func deleteRole(_ name: [UInt8], in backend: inout Backend) throws(AuthError) {
        guard !isEnabled || name != Self.rootName else { throw .refused(.invalidAuthMgmt) }
        guard let position = roles.position(of: name) else { throw .refused(.roleNotFound) }
        roles.remove(at: position)
        largeRoles[name] = nil
        backend.delete(.authRoles, key: name.rawSpan)
        for user in users.indices where removeRole(name, fromUserAt: user) { writeUser(users.names[user], in: &backend) }
        raiseRevision(in: &backend)
    }

    /// Nil: the request named no permission.
    package mutating func grantPermission(
        _ permission: Authpb.Permission?, toRole name: [UInt8], in backend: inout Backend
    ) throws(AuthError) {
        guard let permission else { throw .refused(.permissionNotGiven) }
        guard permission.isValid else { throw .refused(.invalidAuthMgmt) }
        guard let position = roles.position(of: name) else { throw .refused(.roleNotFound) }
        roles[position].grant(permission)
        permissionsChanged(ofRoleAt: position, in: &backend)
    }

    package mutating func revokePermission(
        _ key: [UInt8], _ rangeEnd: [UInt8], fromRole name: [UInt8], in backend: inout Backend
    ) throws(AuthError) {
        guard let position = roles.position(of: name) else { throw .refused(.roleNotFound) }
        let kept = roles[position].keyPermission.filter { $0.key != key || $0.rangeEnd != rangeEnd }
        guard kept.count < roles[position].keyPermission.count else { throw .refused(.permissionNotGranted) }
        roles[position].keyPermission = kept
        permissionsChanged(ofRoleAt: position, in: &backend)
    }

    private mutating func permissionsChanged(ofRoleAt position: Int, in backend: inout Backend) {
        let name = roles.names[position]
        writeRole(name, in: &backend)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.permissionsCached) { return raiseRevision(in: &backend) }
        #endif
        updateGrants(ofRoleAt: position)
        for user in users.indices where users[user].row.roles.contains(where: { $0.utf8.elementsEqual(name) }) {
            updatePermissions(ofUserAt: user)
        }
        raiseRevision(in: &backend)
    }

    // MARK: Rows

    private mutating func raiseRevision(in backend: inout Backend) {
        revision += 1
        writeRevision(in: &backend)
    }

    private func writeUser(_ name: [UInt8], in backend: inout Backend) {
        guard let position = users.position(of: name) else { return }
        backend.put(.authUsers, key: name, value: users[position].row.encoded().array)
    }

    private func writeRole(_ name: [UInt8], in backend: inout Backend) {
        guard let position = roles.position(of: name) else { return }
        backend.put(.authRoles, key: name, value: roles[position].encoded().array)
    }
}

extension Authpb.Permission {
    /// Whether the permission covers a key.
    fileprivate var isValid: Bool {
        guard !key.isEmpty else { return false }
        return rangeEnd.isEmpty || rangeEnd == [0] || key.compare(rangeEnd.rawSpan) < 0
    }
}

extension Authpb.Role {
    /// Sets the kind of a permission for the same keys, or adds one.
    ///
    /// As etcd, it compares only the first permission that begins with the key. If another one is for the same keys, the role has
    /// both afterwards. Members must agree on that.
    fileprivate mutating func grant(_ permission: Authpb.Permission) {
        let first = keyPermission.firstIndex { permission.key.compare($0.key.rawSpan) <= 0 }
        if let first, keyPermission[first].key == permission.key, keyPermission[first].rangeEnd == permission.rangeEnd {
            keyPermission[first].permType = permission.permType
        } else {
            keyPermission = PermissionSort.sorted(keyPermission + [permission])
        }
    }
}
