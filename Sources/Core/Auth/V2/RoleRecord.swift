import EtcdWire

/// A role of the v2 API, as it is stored under `/2/roles/NAME` and as clients send it (v2.md §7).
package struct RoleRecord: Equatable, Sendable {
    package var name: String
    package var permissions: PathPatterns
    /// What a request wants to add and to take away; never stored.
    package var grant: PathPatterns?
    package var revoke: PathPatterns?

    package init(_ name: String, _ permissions: PathPatterns = PathPatterns()) {
        self.name = name
        self.permissions = permissions
    }

    /// The role that may do everything. It is not stored, and nobody can change it.
    package static let root = RoleRecord("root", PathPatterns(read: ["/*"], write: ["/*"]))
    /// What clients without a login may do, unless somebody has said otherwise before.
    package static let guest = RoleRecord("guest", PathPatterns(read: ["/*"], write: ["/*"]))

    package func allows(_ key: String, isWrite: Bool, isRecursive: Bool) -> Bool {
        name == Self.root.name || permissions.allow(key, isWrite: isWrite, isRecursive: isRecursive)
    }

    /// After the changes that `request` wants.
    package func changed(by request: RoleRecord) throws(UserRecordError) -> RoleRecord {
        let role = RoleRecord(name, try permissions.granting(request.grant).revoking(request.revoke))
        guard role != self else { throw UserRecordError(400, "auth: Role not updated. Use grant/revoke to update the role.") }
        return role
    }

    // MARK: JSON

    package init(json: RawSpan) throws(JSONError) {
        self.init("")
        var reader = try JSONReader(json)
        guard try reader.beginObject() else { return }
        while let member = try reader.nextMember() {
            switch member {
            case "role": name = try reader.string() ?? ""
            case "permissions": permissions = try Self.patterns(&reader) ?? PathPatterns()
            case "grant": grant = try Self.patterns(&reader)
            case "revoke": revoke = try Self.patterns(&reader)
            default: try reader.skip()
            }
        }
    }

    private static func patterns(_ reader: inout JSONReader) throws(JSONError) -> PathPatterns? {
        guard try reader.beginObject() else { return nil }
        var patterns = PathPatterns()
        while let member = try reader.nextMember() {
            guard member == "kv", try reader.beginObject() else {
                if member != "kv" { try reader.skip() }
                continue
            }
            while let kind = try reader.nextMember() {
                switch kind {
                case "read": patterns.read = try UserRecord.names(&reader)
                case "write": patterns.write = try UserRecord.names(&reader)
                default: try reader.skip()
                }
            }
        }
        return patterns
    }

    package func write(to json: inout JSONWriter) {
        json.open()
        json.field("role", always: name)
        write("permissions", permissions, to: &json)
        if let grant { write("grant", grant, to: &json) }
        if let revoke { write("revoke", revoke, to: &json) }
        json.close()
    }

    private func write(_ name: String, _ patterns: PathPatterns, to json: inout JSONWriter) {
        json.name(name)
        json.open()
        json.name("kv")
        json.open()
        UserRecord.write("read", patterns.read, to: &json)
        UserRecord.write("write", patterns.write, to: &json)
        json.close()
        json.close()
    }
}
