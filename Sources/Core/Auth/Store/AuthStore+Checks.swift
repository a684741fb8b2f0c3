import EtcdBase
import EtcdWire

/// Who may do what. The user and the revision are those that a request's log entry names, so that all members decide alike.
extension AuthStore {
    /// What a user may do with keys, as long as the store does not change.
    package enum KeyAccess: Sendable {
        /// Everything: authentication is disabled, or the user has the role `root`.
        case unlimited
        case limited(user: Int)
        /// As `limited`, and the user may also read what a snapshot would show, in the ways in which a backup does (`isReadOfBackup`).
        case backup(user: Int)
        /// Nothing. A request that names no key is not refused by it.
        case none(GRPCError)
    }

    /// The revision is 0 if the request has no user.
    package func access(_ user: RawSpan, authRevision: UInt64) -> KeyAccess {
        guard isEnabled else { return .unlimited }
        guard authRevision != 0 else { return .none(.userEmpty) }
        guard authRevision >= revision else { return .none(.authOldRevision) }
        guard let position = users.position(of: user) else { return .none(.permissionDenied) }
        return users[position].isAdmin ? .unlimited : .limited(user: position)
    }

    /// The same with the user's rights. Not for applying an entry: Go members know no rights.
    package func accessWithRights(_ user: RawSpan, authRevision: UInt64) -> KeyAccess {
        let access = access(user, authRevision: authRevision)
        guard case .limited(let position) = access, users[position].grants.rights.contains(.snapshot) else { return access }
        return .backup(user: position)
    }

    /// A backup asks for the least key to learn the revision, watches all keys, and compares them page by page.
    private static func isReadOfBackup(_ key: RawSpan, _ rangeEnd: RawSpan) -> Bool {
        rangeEnd.isEmpty ? key.byteCount == 1 && key.byte(at: 0) == 0 : rangeEnd.byteCount == 1 && rangeEnd.byte(at: 0) == 0
    }

    /// `rangeEnd` as in a range request: empty for one key, `\0` for all from `key` on.
    package func checkRead(_ access: KeyAccess, _ key: RawSpan, _ rangeEnd: RawSpan) throws(AuthError) {
        switch access {
        case .unlimited: return
        case .limited(let user):
            if !users[user].grants.readable.contains(key, rangeEnd) || overlooks(.read, of: user, key, rangeEnd) { throw .refused(.permissionDenied) }
        case .backup(let user): if !Self.isReadOfBackup(key, rangeEnd) { try checkRead(.limited(user: user), key, rangeEnd) }
        case .none(let reason): throw .refused(reason)
        }
    }

    /// Nil: all keys.
    package func readableKeys(_ access: KeyAccess) throws(AuthError) -> KeyIntervals? {
        switch access {
        case .unlimited: return nil
        case .limited(let user), .backup(let user): return users[user].grants.readable
        case .none(let reason): throw .refused(reason)
        }
    }

    package func checkWrite(_ access: KeyAccess, _ key: RawSpan, _ rangeEnd: RawSpan) throws(AuthError) {
        switch access {
        case .unlimited: return
        case .limited(let user), .backup(let user):
            if !users[user].grants.writable.contains(key, rangeEnd) || overlooks(.write, of: user, key, rangeEnd) {
                throw .refused(.permissionDenied)
            }
        case .none(let reason): throw .refused(reason)
        }
    }

    /// Whether the range ends before it begins, and upstream etcd would not find the permission for its key.
    private func overlooks(_ kind: Authpb.Permission.Kind, of user: Int, _ key: RawSpan, _ rangeEnd: RawSpan) -> Bool {
        let hasEnd: Bool = rangeEnd.byteCount > 1 || rangeEnd.byteCount == 1 && rangeEnd.byte(at: 0) != 0
        guard hasEnd, rangeEnd.compare(key) < 0 else { return false }
        let granted: [Authpb.Permission] = permissions(ofUserAt: user).filter { $0.permType == kind || $0.permType == .readwrite }
        return !PermissionTree(granted).finds(key.array, backTo: rangeEnd.array)
    }

    /// Whether the role has another entry for the same keys that permits something which this one does not.
    package func exceeds(_ permission: Authpb.Permission, inRole name: [UInt8]) -> Bool {
        guard permission.permType != .readwrite, let position = roles.position(of: name) else { return false }
        return roles[position].keyPermission.contains {
            $0.key == permission.key && $0.rangeEnd == permission.rangeEnd && $0.permType != permission.permType
        }
    }

    /// For changes of users and roles, and for work on the cluster. The revision does not matter.
    package func checkAdmin(_ user: RawSpan) throws(AuthError) {
        guard isEnabled else { return }
        guard !user.isEmpty else { throw .refused(.userEmpty) }
        guard let position = users.position(of: user) else { throw .refused(.userNotFound) }
        guard users[position].isAdmin else { throw .refused(.permissionDenied) }
    }

    /// For work on the cluster that any of these rights allows.
    package func checkAdmin(_ user: RawSpan, or rights: [ClusterRight]) throws(AuthError) {
        if let position = users.position(of: user), users[position].grants.rights.contains(where: { rights.contains($0) }) { return }
        try checkAdmin(user)
    }

    package func isAdmin(_ user: RawSpan) -> Bool {
        guard isEnabled else { return true }
        return users.position(of: user).map { users[$0].isAdmin } ?? false
    }

    /// Users may ask for their own roles.
    package func checkMaySee(user name: [UInt8], _ asker: RawSpan) throws(AuthError) {
        if asker.equals(name.rawSpan) { return }
        try checkAdmin(asker)
    }

    /// Users may ask what their own roles permit.
    package func checkMaySee(role name: [UInt8], _ asker: RawSpan) throws(AuthError) {
        if let position = users.position(of: asker), users[position].row.roles.contains(where: { Array($0.utf8) == name }) { return }
        try checkAdmin(asker)
    }
}
