import Auth
import EtcdBase
import EtcdHTTP
import EtcdWire
import StoreV2

/// `/v2/auth`: users, roles, and the switch that puts them in force. Their records are nodes of the tree under `/2`, written by requests
/// like any other (v2.md §7).
package struct UserCalls {
    private typealias Dialogue = Conversation.Dialogue
    private typealias Interruption = Conversation.Interruption

    let method: String
    let body: Bytes

    /// `path`: what follows `/v2/auth`. Nil: there is no such path.
    package static func conversation(_ request: HTTPRequest, path: String) -> Conversation? {
        let call = UserCalls(method: request.method, body: request.body)
        let parts = path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: Array($0), as: UTF8.self) }
        switch parts.first {
        case "enable" where parts.count == 1: return Conversation { dialogue throws(Conversation.Interruption) in try call.enable(&dialogue) }
        case "users": return Conversation { dialogue throws(Conversation.Interruption) in try call.users(parts, &dialogue) }
        case "roles": return Conversation { dialogue throws(Conversation.Interruption) in try call.roles(parts, &dialogue) }
        default: return nil
        }
    }

    private func allow(_ methods: String...) throws(Interruption) {
        guard methods.contains(method) else { throw .refusal(MessageAnswer.methodNotAllowed(methods)) }
    }

    /// Checks the path, the method and the caller. Returns the name of the user or role; nil if the call is for the list of them.
    private func admit(_ parts: [String], _ dialogue: inout Dialogue) throws(Interruption) -> String? {
        guard parts.count <= 2 else { throw .refused(400, "Invalid path") }
        if parts.count == 2 { try allow("GET", "PUT", "DELETE") } else { try allow("GET") }
        try dialogue.requireRoot()
        return parts.count == 2 ? parts[1] : nil
    }

    // MARK: The switch

    private func enable(_ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        try allow("GET", "PUT", "DELETE")
        if method != "GET" { try dialogue.requireRoot() }
        let isEnabled = try dialogue.node("/enabled", isFresh: true).map { $0.text == "true" } ?? false
        switch method {
        case "PUT":
            guard !isEnabled else { throw .refused(409, "auth: already enabled") }
            guard try dialogue.user("root", isFresh: true) != nil else {
                throw .refused(409, "auth: No root user available, please create one")
            }
            if try dialogue.role("guest", isFresh: true) == nil { try dialogue.create(.guest) }
            try dialogue.update("/enabled", "true")
        case "DELETE":
            guard isEnabled else { throw .refused(409, "auth: already disabled") }
            try dialogue.update("/enabled", "false")
        default:
            return MessageAnswer.json { json in
                json.open()
                json.field("enabled", always: isEnabled)
                json.close()
            }
        }
        return MessageAnswer.empty
    }

    // MARK: Users

    private func users(_ parts: [String], _ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        guard let name = try admit(parts, &dialogue) else { return try listUsers(&dialogue) }
        switch method {
        case "PUT": return try putUser(name, &dialogue)
        case "DELETE":
            if name == "root", try dialogue.node("/enabled")?.text == "true" {
                throw .refused(403, "auth: Cannot delete root user while auth is enabled.")
            }
            try dialogue.delete("/users/" + name, missing: "auth: User \(name) does not exist")
            return MessageAnswer.empty
        default:
            guard let user = try dialogue.user(name) else { throw .refused(404, "auth: User \(name) does not exist.") }
            let known = try dialogue.roles()
            var roles: [RoleRecord] = []
            for granted in user.roles ?? [] {
                guard let role = Self.role(granted, of: known) else { throw .refused(404, "auth: Role \(granted) does not exist.") }
                roles.append(role)
            }
            return MessageAnswer.json { json in Self.write(user, roles, to: &json) }
        }
    }

    private func listUsers(_ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        let users = (try dialogue.node("/users")?.nodes ?? []).compactMap { try? UserRecord(json: Bytes($0.text).span).withRootRole() }
        let known = try dialogue.roles()
        let listed = users.ordered { $0.name < $1.name }.map { user in
            (user, (user.roles ?? []).compactMap { Self.role($0, of: known) })
        }
        return MessageAnswer.json { json in
            json.open()
            json.name("users")
            if listed.isEmpty {
                json.literal("null")
            } else {
                json.list(values: listed) { Self.write($0.0, $0.1, to: &$1) }
            }
            json.close()
        }
    }

    private static func role(_ name: String, of known: [String: RoleRecord]) -> RoleRecord? {
        name == RoleRecord.root.name ? .root : known[name]
    }

    private static func write(_ user: UserRecord, _ roles: [RoleRecord], to json: inout JSONWriter) {
        json.open()
        json.field("user", always: user.name)
        if !roles.isEmpty {
            json.list("roles", values: roles) { $0.write(to: &$1) }
        }
        json.close()
    }

    private func putUser(_ name: String, _ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        guard let request = try? UserRecord(json: body.span) else { throw .refused(400, "Invalid JSON in request body.") }
        guard request.name == name else { throw .refused(400, "User JSON name does not match the name in the URL") }
        let isChange = !request.grant.isEmpty || !request.revoke.isEmpty
        let hasRoles = !(request.roles ?? []).isEmpty
        guard !isChange || !hasRoles else { throw .refused(400, "User JSON contains both roles and grant/revoke") }
        // A request with roles always creates; one with a password alone creates or changes.
        let old = hasRoles ? nil : try dialogue.user(name, isFresh: true)
        guard let old else {
            guard !isChange else { throw .refused(404, "auth: User \(name) doesn't exist.") }
            return try createUser(request, &dialogue)
        }
        let hash = request.password.isEmpty ? nil : try dialogue.hash(request.password)
        let changed: UserRecord
        do throws(UserRecordError) { changed = try old.changed(by: request, hash: hash) } catch { throw .refused(error.status, error.text) }
        try dialogue.update("/users/" + name, Dialogue.text { changed.write(to: &$0) })
        return Self.answer(changed, 200)
    }

    private func createUser(_ request: UserRecord, _ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        guard !request.password.isEmpty else { throw .refused(400, "auth: Cannot create user \(request.name) with an empty password") }
        var user = request.withRootRole()
        var seen: Set<String> = []
        user.roles?.removeAll { !seen.insert($0).inserted }
        user.password = try dialogue.hash(request.password)
        try dialogue.create("/users/" + user.name, Dialogue.text { user.write(to: &$0) }, present: "auth: User \(user.name) already exists.")
        return Self.answer(user, 201)
    }

    private static func answer(_ user: UserRecord, _ status: Int) -> PlainAnswer {
        var shown = user
        shown.password = ""
        return MessageAnswer.json(status) { shown.write(to: &$0) }
    }

    // MARK: Roles

    private func roles(_ parts: [String], _ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        guard let name = try admit(parts, &dialogue) else { return try listRoles(&dialogue) }
        switch method {
        case "PUT": return try putRole(name, &dialogue)
        case "DELETE":
            try Self.refuseRoot(name)
            try dialogue.delete("/roles/" + name, missing: "auth: Role \(name) doesn't exist.")
            return MessageAnswer.empty
        default:
            guard let role = try dialogue.role(name) else { throw .refused(404, "auth: Role \(name) does not exist.") }
            return MessageAnswer.json { role.write(to: &$0) }
        }
    }

    private static func refuseRoot(_ name: String) throws(Interruption) {
        guard name != RoleRecord.root.name else { throw .refused(403, "auth: Cannot modify role \(name): is root role.") }
    }

    private func listRoles(_ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        let roles = ([RoleRecord.root] + (try dialogue.roles().values)).ordered { $0.name < $1.name }
        return MessageAnswer.json { json in
            json.open()
            json.list("roles", values: roles) { $0.write(to: &$1) }
            json.close()
        }
    }

    private func putRole(_ name: String, _ dialogue: inout Dialogue) throws(Interruption) -> PlainAnswer {
        guard let request = try? RoleRecord(json: body.span) else { throw .refused(400, "Invalid JSON in request body.") }
        guard request.name == name else { throw .refused(400, "Role JSON name does not match the name in the URL") }
        guard request.grant?.isEmpty == false || request.revoke?.isEmpty == false else {
            try Self.refuseRoot(name)
            try dialogue.create(request)
            return MessageAnswer.json(201) { request.write(to: &$0) }
        }
        guard request.permissions.isEmpty else { throw .refused(400, "Role JSON contains both permissions and grant/revoke") }
        try Self.refuseRoot(name)
        guard let old = try dialogue.role(name, isFresh: true) else { throw .refused(404, "auth: Role \(name) doesn't exist.") }
        let changed: RoleRecord
        do throws(UserRecordError) { changed = try old.changed(by: request) } catch { throw .refused(error.status, error.text) }
        try dialogue.update("/roles/" + name, Dialogue.text { changed.write(to: &$0) })
        return MessageAnswer.json { changed.write(to: &$0) }
    }
}
