import Auth
import EtcdBase
import EtcdWire
import StoreV2

/// The records of users and roles in the tree.
extension Conversation.Dialogue {
    typealias Interruption = Conversation.Interruption

    static func text(_ write: (inout JSONWriter) -> Void) -> String {
        var json = JSONWriter(.go)
        write(&json)
        return json.take().string
    }

    // MARK: Reading

    /// `path`: below `/2`. `isFresh`: as the cluster has it, not as this member knows it. Nil: there is no such node.
    mutating func node(_ path: String, isFresh: Bool = false) throws(Interruption) -> V2Node? {
        let request = Etcdserverpb.Request.with { ($0.method, $0.path, $0.quorum) = ("GET", "/2" + path, isFresh) }
        switch try store(request) {
        case .success(let node): return node
        case .failure(let error) where error.code == .keyNotFound: return nil
        case .failure(let error): throw .refusal(error.answer)
        }
    }

    mutating func user(_ name: String, isFresh: Bool = false) throws(Interruption) -> UserRecord? {
        guard let node = try node("/users/" + name, isFresh: isFresh) else { return nil }
        do throws(JSONError) { return try UserRecord(json: Bytes(node.text).span).withRootRole() } catch {
            throw .refused(500, "the record of user \(name) cannot be read: \(error)")
        }
    }

    mutating func role(_ name: String, isFresh: Bool = false) throws(Interruption) -> RoleRecord? {
        guard name != RoleRecord.root.name else { return .root }
        guard let node = try node("/roles/" + name, isFresh: isFresh) else { return nil }
        do throws(JSONError) { return try RoleRecord(json: Bytes(node.text).span) } catch {
            throw .refused(500, "the record of role \(name) cannot be read: \(error)")
        }
    }

    /// All roles but that of root, by name. One listing holds them, however many there are.
    mutating func roles() throws(Interruption) -> [String: RoleRecord] {
        let records = (try node("/roles")?.nodes ?? []).compactMap { try? RoleRecord(json: Bytes($0.text).span) }
        return Dictionary(records.map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })
    }

    mutating func hash(_ password: String) throws(Interruption) -> String {
        switch try ask(.hash(password: password)) {
        case .message(let hash): return hash.string
        case .refused(let error): throw .refusal(error.answer)
        case .failure(let code, let text): throw .refused(code == 8 ? 503 : 400, text)
        }
    }

    // MARK: Writing

    mutating func create(_ role: RoleRecord) throws(Interruption) {
        try create("/roles/" + role.name, Self.text { role.write(to: &$0) }, present: "auth: Role \(role.name) already exists.")
    }

    mutating func create(_ path: String, _ value: String, present: String) throws(Interruption) {
        try makeDirectories()
        guard case .failure(let error) = try put(path, value, prevExist: false) else { return }
        throw error.code == .nodeExists ? .refused(409, present) : .refusal(error.answer)
    }

    mutating func update(_ path: String, _ value: String) throws(Interruption) {
        try makeDirectories()
        if case .failure(let error) = try put(path, value, prevExist: true) { throw .refusal(error.answer) }
    }

    mutating func delete(_ path: String, missing: String) throws(Interruption) {
        try makeDirectories()
        let request = Etcdserverpb.Request.with { ($0.method, $0.path, $0.prevExist) = ("DELETE", "/2" + path, true) }
        guard case .failure(let error) = try store(request) else { return }
        throw error.code == .keyNotFound ? .refused(404, missing) : .refusal(error.answer)
    }

    private static let recordBytesMax = 1 << 20

    private mutating func put(_ path: String, _ value: String, prevExist: Bool) throws(Interruption) -> Result<V2Node, V2Error> {
        guard value.utf8.count <= Self.recordBytesMax else {
            throw .refused(400, "the record has \(value.utf8.count) bytes, and at most \(Self.recordBytesMax) are possible")
        }
        return try store(.with { ($0.method, $0.path, $0.val, $0.prevExist) = ("PUT", "/2" + path, value, prevExist) })
    }

    /// What the first record needs. Members of 3.5 make the same nodes in the same order.
    private mutating func makeDirectories() throws(Interruption) {
        guard try node("/enabled") == nil else { return }
        for path in ["", "/users", "/roles"] {
            let request = Etcdserverpb.Request.with { ($0.method, $0.path, $0.dir, $0.prevExist) = ("PUT", "/2" + path, true, false) }
            if case .failure(let error) = try store(request), error.code != .nodeExists { throw .refusal(error.answer) }
        }
        if case .failure(let error) = try put("/enabled", "false", prevExist: false), error.code != .nodeExists { throw .refusal(error.answer) }
    }
}

extension V2Node {
    var text: String { String(decoding: value ?? [], as: UTF8.self) }
}
