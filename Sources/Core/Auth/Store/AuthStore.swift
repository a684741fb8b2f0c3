import EtcdBase
import EtcdWire
import Storage

/// The users, their roles, and what these permit: the part of the replicated state on which it depends whether a request may be
/// carried out.
///
/// It decides what a change of users and roles does (`+Changes`) and who may do what (`+Checks`). Passwords are stored here as hashes
/// and compared elsewhere. All members apply the same changes and have the same rows, in etcd's format (formats.md §4.2), in the buckets
/// `auth`, `authUsers` and `authRoles`. Owned by the replica's thread.
package struct AuthStore: Sendable {
    package internal(set) var isEnabled = false
    /// Rises with every change of users, roles and permissions. A log entry names the revision at which its user was known, and is refused
    /// if that is an earlier one.
    package internal(set) var revision: UInt64 = 1
    var users = NamedRows<User>()
    var roles = NamedRows<Authpb.Role>()
    /// What each role with many permissions permits, by its name. Its users share that.
    var largeRoles: [[UInt8]: Grants] = [:]

    struct Grants: Sendable {
        var readable = KeyIntervals()
        var writable = KeyIntervals()
        var rights: [ClusterRight] = []

        init(_ granted: [Authpb.Permission] = [], sharing others: [Grants] = []) {
            readable = KeyIntervals(granted.filter { $0.permType == .read || $0.permType == .readwrite }, sharing: others.map(\.readable))
            writable = KeyIntervals(granted.filter { $0.permType == .write || $0.permType == .readwrite }, sharing: others.map(\.writable))
            rights = granted.compactMap { ClusterRight($0) } + others.flatMap(\.rights)
        }
    }

    struct User: Sendable {
        var row: Authpb.User
        /// Has the role `root`, which permits everything.
        var isAdmin = false
        /// What the user's roles permit together.
        var grants: Grants = .init()
        /// The user has had the present password since this revision, or for longer. Members differ in it, so that no entry may depend on it.
        private(set) var passwordSince: UInt64
        private(set) var passwordMark: UInt64

        init(row: Authpb.User, since revision: UInt64) {
            self.row = row
            passwordSince = revision
            passwordMark = AuthStore.mark(of: row.password)
        }

        mutating func setPassword(_ hash: [UInt8], since revision: UInt64) {
            (row.password, passwordSince, passwordMark) = (hash, revision, AuthStore.mark(of: hash))
        }
    }

    static let rootName = Array("root".utf8)
    static let enabledKey = Array("authEnabled".utf8)
    static let revisionKey = Array("authRevision".utf8)

    /// Without users, as in a new cluster.
    package init() {}

    /// Reads the rows. An unreadable one is an error: without it the member would permit something else than the others do.
    package init(from backend: borrowing Backend) throws(DamagedRow) {
        isEnabled = backend.value(.auth, key: Self.enabledKey) == [1]
        if let row = backend.value(.auth, key: Self.revisionKey) {
            guard row.count == 8 else { throw DamagedRow(bucket: "auth", key: "authRevision", reason: "it has \(row.count) bytes, not 8") }
            revision = max(1, row.rawSpan.loadBigEndian64(at: 0))
        }
        for (name, row) in try Self.rows(of: .authRoles, in: backend, Authpb.Role.self) { roles.set(name, row) }
        for (name, row) in try Self.rows(of: .authUsers, in: backend, Authpb.User.self) { users.set(name, User(row: row, since: revision)) }
        for position in roles.indices { updateGrants(ofRoleAt: position) }
        for position in users.indices { updatePermissions(ofUserAt: position) }
    }

    private static func rows<Row: WireMessage>(
        of bucket: Bucket, in backend: borrowing Backend, _ type: Row.Type
    ) throws(DamagedRow) -> [(name: [UInt8], row: Row)] {
        var rows: [(name: [UInt8], row: Row)] = []
        var damaged: DamagedRow?
        backend.scan(bucket) { key, value in
            do throws(WireError) {
                rows.append((key.array, try Row(decoding: value)))
            } catch {
                damaged = DamagedRow(bucket: bucket.name, key: String(decoding: key.array, as: UTF8.self), reason: "\(error)")
            }
            return damaged == nil
        }
        if let damaged { throw damaged }
        return rows
    }

    /// There is no role, and no user except `root`.
    package var hasOnlyRoot: Bool { roles.count == 0 && users.names.allSatisfy { $0 == Self.rootName } }

    /// Authentication is enabled, and a user lacks the role `root`.
    package var limitsSomeUser: Bool { isEnabled && users.indices.contains { !users[$0].isAdmin } }

    /// About the memory of the users and roles. It takes time in proportion to their number and to the permissions.
    package func rowBytes() -> Int {
        var bytes: Int = 0
        for position in users.indices { bytes += 256 + 2 * users.names[position].count }
        for position in roles.indices {
            bytes += 128 + 2 * roles.names[position].count
            for permission in roles[position].keyPermission { bytes += 128 + permission.key.count + permission.rangeEnd.count }
        }
        return bytes
    }

    /// Writes what etcd stores in every new database.
    package func completeRows(in backend: inout Backend) {
        guard backend.value(.auth, key: Self.revisionKey) == nil else { return }
        writeRevision(in: &backend)
    }

    func writeRevision(in backend: inout Backend) {
        backend.put(.auth, key: Self.revisionKey, value: (0..<8).map { UInt8(truncatingIfNeeded: revision >> (56 - 8 * $0)) })
    }

    /// To be called after the user's roles, or a role's permissions, have changed.
    mutating func updatePermissions(ofUserAt position: Int) {
        let names = users[position].row.roles.map { Array($0.utf8) }
        let own: [Authpb.Permission] = names.filter { largeRoles[$0] == nil }.compactMap { roles.position(of: $0) }.flatMap {
            roles[$0].keyPermission
        }
        users[position].isAdmin = names.contains(Self.rootName)
        users[position].grants = Grants(own, sharing: names.compactMap { largeRoles[$0] })
    }

    /// To be called after the role's permissions have changed, and before its users are updated.
    mutating func updateGrants(ofRoleAt position: Int) {
        largeRoles[roles.names[position]] = roles[position].keyPermission.count > 16 ? Grants(roles[position].keyPermission) : nil
    }

    /// Role by role. A role that does not exist permits nothing, except `root`, which needs no row.
    func permissions(ofUserAt position: Int) -> [Authpb.Permission] {
        users[position].row.roles.compactMap { roles.position(of: Array($0.utf8)) }.flatMap { roles[$0].keyPermission }
    }
}

// MARK: - Questions

extension AuthStore {
    package var userNames: [[UInt8]] { users.names }
    package var roleNames: [[UInt8]] { roles.names }

    /// What the database holds, in the order of the names.
    package var rows: (users: [Authpb.User], roles: [Authpb.Role]) { (users.indices.map { users[$0].row }, roles.indices.map { roles[$0] }) }

    package func roles(ofUser name: [UInt8]) throws(AuthError) -> [String] {
        guard let position = users.position(of: name) else { throw .refused(.userNotFound) }
        return users[position].row.roles
    }

    package func permissions(ofRole name: [UInt8]) throws(AuthError) -> [Authpb.Permission] {
        guard let position = roles.position(of: name) else { throw .refused(.roleNotFound) }
        guard name != Self.rootName else {
            return [.with { ($0.permType, $0.rangeEnd) = (.readwrite, [0]) }]
        }
        return roles[position].keyPermission
    }

    /// The hash with which a login's password has to be compared.
    package func passwordHash(ofUser name: [UInt8]) throws(AuthError) -> [UInt8] {
        guard isEnabled else { throw .refused(.authNotEnabled) }
        guard let position = users.position(of: name) else { throw .refused(.authFailed) }
        guard users[position].row.options?.noPassword != true else { throw .noPasswordUser }
        return users[position].row.password
    }
}
