import APIV2
import Auth
import EtcdBase
import EtcdHTTP
import EtcdWire
import Membership
import StoreV2
import Testing

/// A replica that knows nothing but a few records under `/2`.
private struct Records {
    var values: [String: String] = [:]
    var writes = 0

    mutating func answer(_ question: Conversation.Question) -> Conversation.Answer {
        guard case .store(let request) = question else {
            guard case .hash(let password) = question else { return .failure(code: 5, text: GRPCError.memberNotFound.text) }
            return .message(Bytes("hash of \(password)"))
        }
        let isThere = values[request.path] != nil
        if request.method == "GET" {
            let names = values.keys.filter { $0.hasPrefix(request.path + "/") && !$0.dropFirst(request.path.count + 1).contains("/") }
            guard isThere || !names.isEmpty else { return .refused(V2Error(.keyNotFound, request.path)) }
            var event = V2Event(.get, V2Node(key: Array(request.path.utf8), modifiedIndex: 1, createdIndex: 1))
            event.node.value = values[request.path].map { Array($0.utf8) }
            var json = ByteBuffer()
            event.write(into: &json)
            guard !names.isEmpty else { return .message(Bytes(copying: json.span)) }
            var listing = ByteBuffer()
            listing.append("{\"action\":\"get\",\"node\":{\"nodes\":[")
            for (place, name) in names.enumerated() {
                if place > 0 { listing.append(",") }
                V2Node(key: Array(name.utf8), value: Array(values[name]!.utf8), modifiedIndex: 1, createdIndex: 1).write(into: &listing)
            }
            listing.append("]}}")
            return .message(Bytes(copying: listing.span))
        }
        if let prevExist = request.prevExist, prevExist != isThere { return .refused(V2Error(isThere ? .nodeExists : .keyNotFound, request.path)) }
        writes += 1
        values[request.path] = request.method == "DELETE" ? nil : request.val
        return .message(Bytes("{\"action\":\"set\",\"node\":{\"key\":\"\(request.path)\"}}"))
    }

    mutating func call(_ method: String, _ path: String, _ body: String = "") throws -> (status: Int, body: String) {
        var conversation = try #require(UserCalls.conversation(request(method, "/v2/auth" + path, body), path: path))
        var step = conversation.next()
        while case .ask(let question) = step { step = conversation.answered(answer(question)) }
        guard case .end(let answer) = step else { return (0, "") }
        return (answer.status, answer.body.string)
    }
}

/// Users and roles of the v2 API (v2.md §7).
@Suite struct UserCallTests {
    @Test func `authentication needs a root user, and brings the role of guests with it`() throws {
        var records = Records()
        #expect(try records.call("GET", "/enable") == (200, "{\"enabled\":false}\n"))
        #expect(try records.call("PUT", "/enable") == (409, "{\"message\":\"auth: No root user available, please create one\"}"))
        #expect(
            try records.call("PUT", "/users/root", "{\"user\":\"root\",\"password\":\"p\"}") == (201, "{\"user\":\"root\",\"roles\":[\"root\"]}\n"))
        #expect(records.values["/2/users/root"] == "{\"user\":\"root\",\"password\":\"hash of p\",\"roles\":[\"root\"]}")
        #expect(try records.call("PUT", "/enable") == (200, ""))
        #expect(records.values["/2/roles/guest"] == "{\"role\":\"guest\",\"permissions\":{\"kv\":{\"read\":[\"/*\"],\"write\":[\"/*\"]}}}")
        #expect(try records.call("GET", "/enable").body == "{\"enabled\":true}\n")
        #expect(try records.call("PUT", "/enable").status == 409)
        #expect(try records.call("DELETE", "/users/root") == (403, "{\"message\":\"auth: Cannot delete root user while auth is enabled.\"}"))
        #expect(try records.call("DELETE", "/enable").status == 200)
        #expect(try records.call("DELETE", "/enable") == (409, "{\"message\":\"auth: already disabled\"}"))
    }

    @Test func `users are created, changed and removed`() throws {
        var records = Records()
        #expect(try records.call("GET", "/users") == (200, "{\"users\":null}\n"))
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"u\"}").body.contains("with an empty password"))
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"v\"}").status == 400)
        #expect(try records.call("PUT", "/users/u", "{").status == 400)
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"u\",\"password\":\"p\",\"roles\":[\"r\"]}").status == 201)
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"u\",\"password\":\"p\",\"roles\":[\"r\"]}").status == 409)
        #expect(
            try records.call("PUT", "/users/u", "{\"user\":\"u\",\"grant\":[\"s\"],\"revoke\":[\"r\"]}") == (
                200, "{\"user\":\"u\",\"roles\":[\"s\"]}\n"
            ))
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"u\",\"grant\":[\"s\"]}").status == 409)
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"u\",\"revoke\":[\"r\"]}").status == 409)
        #expect(try records.call("PUT", "/users/u", "{\"user\":\"u\"}").status == 400)
        #expect(try records.call("GET", "/users/u") == (404, "{\"message\":\"auth: Role s does not exist.\"}"))
        #expect(try records.call("GET", "/users") == (200, "{\"users\":[{\"user\":\"u\"}]}\n"))
        #expect(try records.call("DELETE", "/users/u").status == 200)
        #expect(try records.call("DELETE", "/users/u") == (404, "{\"message\":\"auth: User u does not exist\"}"))
        #expect(try records.call("GET", "/users/u/x").status == 400)
        #expect(try records.call("POST", "/users").status == 405)
    }

    /// A record that the reader refuses must not end the member.
    @Test func `records that are too long are refused, and unreadable ones reported`() throws {
        var records = Records()
        let pattern = String(repeating: "<", count: 2 << 20)
        let role = "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[\"\(pattern)\"],\"write\":[]}}}"
        #expect(try records.call("PUT", "/roles/r", role).status == 400)
        #expect(records.values["/2/roles/r"] == nil)
        var conversation = try #require(UserCalls.conversation(request("GET", "/v2/auth/roles/r"), path: "/roles/r"))
        var step = conversation.next()
        while case .ask = step { step = conversation.answered(.message(Bytes("{\"node\":"))) }
        guard case .end(let answer) = step else { return }
        #expect(answer.status == 500)
    }

    @Test func `roles are created, changed and removed`() throws {
        var records = Records()
        let role = "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[\"/a\"],\"write\":null}}}"
        #expect(try records.call("PUT", "/roles/r", role) == (201, role + "\n"))
        #expect(try records.call("PUT", "/roles/r", role).status == 409)
        let grant = "{\"role\":\"r\",\"grant\":{\"kv\":{\"write\":[\"/b/*\"]}},\"revoke\":{\"kv\":{\"read\":[\"/a\",\"/c\"]}}}"
        #expect(
            try records.call("PUT", "/roles/r", grant) == (200, "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[],\"write\":[\"/b/*\"]}}}\n"))
        #expect(try records.call("PUT", "/roles/root", "{\"role\":\"root\"}").status == 403)
        #expect(try records.call("GET", "/roles").body.hasPrefix("{\"roles\":[{\"role\":\"r\""))
        #expect(try records.call("DELETE", "/roles/root").status == 403)
        #expect(try records.call("DELETE", "/roles/r").status == 200)
        #expect(try records.call("GET", "/roles/r").status == 404)
    }

    @Test func `members are listed by id, and changes need a type and addresses`() {
        let members = [
            MemberRecord(id: MemberID(rawValue: 0xB), name: "b", peerURLs: ["http://b:2380"], clientURLs: ["http://b:2379"]),
            MemberRecord(id: MemberID(rawValue: 0xA), name: "", peerURLs: ["http://a:2380"]),
        ]
        let calls = MemberCalls(members: members, removed: [MemberID(rawValue: 0xC)], leader: MemberID(rawValue: 0xB))
        func call(_ method: String, _ path: String, _ body: String = "", type: String = "application/json") -> (Int, String) {
            var records = Records()
            var conversation = calls.conversation(request(method, "/v2/members" + path, body, type: type), path: path)
            var step = conversation.next()
            while case .ask(let question) = step { step = conversation.answered(records.answer(question)) }
            guard case .end(let answer) = step else { return (0, "") }
            return (answer.status, answer.body.string)
        }
        let a = "{\"id\":\"a\",\"name\":\"\",\"peerURLs\":[\"http://a:2380\"],\"clientURLs\":[]}"
        let b = "{\"id\":\"b\",\"name\":\"b\",\"peerURLs\":[\"http://b:2380\"],\"clientURLs\":[\"http://b:2379\"]}"
        #expect(call("GET", "") == (200, "{\"members\":[\(a),\(b)]}\n"))
        #expect(call("GET", "/leader") == (200, b + "\n"))
        #expect(call("GET", "/a").0 == 404)
        #expect(call("POST", "", "x", type: "text/plain") == (415, "{\"message\":\"Bad Content-Type text/plain, accept application/json\"}"))
        #expect(call("POST", "", "{\"peerURLs\":[\"a\"]}").0 == 400)
        #expect(call("DELETE", "").0 == 405)
        #expect(call("DELETE", "/xyz") == (404, "{\"message\":\"No such member: xyz\"}"))
        #expect(call("DELETE", "/c") == (410, "{\"message\":\"Member permanently removed: c\"}"))
        #expect(call("DELETE", "/d") == (404, "{\"message\":\"No such member: d\"}"))
        #expect(calls.machines(method: "GET").body.string == "http://b:2379")
    }
}
