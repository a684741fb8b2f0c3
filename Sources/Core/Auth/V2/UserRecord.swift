import EtcdBase
import EtcdWire

/// A user of the v2 API, as it is stored under `/2/users/NAME` and as clients send it (v2.md §7).
package struct UserRecord: Equatable, Sendable {
    package var name: String
    /// Stored: the hash by bcrypt. In a request: the password itself.
    package var password: String
    /// Names of roles that need not exist. Nil is written as `null`.
    package var roles: [String]?
    /// What a request wants to add and to take away; never stored.
    package var grant: [String] = []
    package var revoke: [String] = []

    package init(_ name: String, password: String = "", roles: [String]? = nil) {
        self.name = name
        self.password = password
        self.roles = roles
    }

    /// The user `root` has the role of that name, whatever is stored.
    package func withRootRole() -> UserRecord {
        guard name == "root", roles?.contains(RoleRecord.root.name) != true else { return self }
        var user = self
        user.roles = (roles ?? []) + [RoleRecord.root.name]
        return user
    }

    /// After the changes that `request` wants. `hash`: of its new password, if it has one.
    package func changed(by request: UserRecord, hash: String?) throws(UserRecordError) -> UserRecord {
        var left = Set(roles ?? [])
        for role in request.grant where !left.insert(role).inserted {
            throw UserRecordError(409, "auth: Granting duplicate role \(role) for user \(name)")
        }
        for role in request.revoke where left.remove(role) == nil {
            throw UserRecordError(409, "auth: Revoking ungranted role \(role) for user \(name)")
        }
        let user = UserRecord(name, password: hash ?? password, roles: left.ordered())
        guard user != self else {
            throw UserRecordError(400, "auth: User not updated. Use grant/revoke/password to update the user.")
        }
        return user
    }

    // MARK: JSON

    package init(json: RawSpan) throws(JSONError) {
        self.init("")
        var reader = try JSONReader(json)
        guard try reader.beginObject() else { return }
        while let member = try reader.nextMember() {
            switch member {
            case "user": name = try reader.string() ?? ""
            case "password": password = try reader.string() ?? ""
            case "roles": roles = try Self.names(&reader)
            case "grant": grant = try Self.names(&reader) ?? []
            case "revoke": revoke = try Self.names(&reader) ?? []
            default: try reader.skip()
            }
        }
    }

    package func write(to json: inout JSONWriter) {
        json.open()
        json.field("user", always: name)
        json.field("password", string: password)
        Self.write("roles", roles, to: &json)
        json.close()
    }

    // MARK: Lists of names

    static func names(_ reader: inout JSONReader) throws(JSONError) -> [String]? {
        guard try reader.beginList() else { return nil }
        var names: [String] = []
        while try reader.nextElement() { names.append(try reader.string() ?? "") }
        return names
    }

    static func write(_ name: String, _ list: [String]?, to json: inout JSONWriter) {
        json.name(name)
        guard let list else { return json.literal("null") }
        json.list(values: list) { $1.value($0) }
    }
}
