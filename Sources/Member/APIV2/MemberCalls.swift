import EtcdBase
import EtcdHTTP
import EtcdWire
import Membership

/// `/v2/members` and `/v2/machines`: the cluster's members, as this one knows them, and changes of the membership.
package struct MemberCalls {
    private typealias Interruption = Conversation.Interruption

    package var members: [MemberRecord]
    package var removed: [MemberID]
    package var leader: MemberID

    package init(members: [MemberRecord], removed: [MemberID], leader: MemberID) {
        self.members = members.ordered { $0.id.rawValue < $1.id.rawValue }
        self.removed = removed
        self.leader = leader
    }

    /// The addresses for clients, in one line of text.
    package func machines(method: String) -> PlainAnswer {
        guard ["GET", "HEAD"].contains(method) else { return MessageAnswer.methodNotAllowed(["GET", "HEAD"]) }
        let urls = members.flatMap(\.clientURLs).ordered()
        return PlainAnswer(status: 200, headers: [("Content-Type", "text/plain; charset=utf-8")], body: Bytes(urls.joined(separator: ", ")))
    }

    /// `path`: what follows `/v2/members`.
    package func conversation(_ request: HTTPRequest, path: String) -> Conversation {
        let name = String(path.dropFirst())
        return Conversation { dialogue throws(Conversation.Interruption) in
            if request.method == "GET" { return try list(name) }
            guard ["POST", "DELETE", "PUT"].contains(request.method) else {
                throw .refusal(MessageAnswer.methodNotAllowed(["GET", "POST", "DELETE", "PUT"]))
            }
            try dialogue.requireRoot(isFresh: false)
            if request.method == "POST" { return try add(request, &dialogue) }
            guard !name.isEmpty else { throw .refusal(MessageAnswer.methodNotAllowed(["GET", "POST"])) }
            guard let number = UInt64(name, radix: 16) else { throw .refused(404, "No such member: \(name)") }
            if request.method == "DELETE" { return try remove(MemberID(rawValue: number), &dialogue) }
            return try update(MemberID(rawValue: number), request, &dialogue)
        }
    }

    private func list(_ name: String) throws(Interruption) -> PlainAnswer {
        if name.isEmpty {
            return MessageAnswer.json { json in
                json.open()
                json.list("members", values: members) { Self.write($0, to: &$1) }
                json.close()
            }
        }
        guard name == "leader" else { throw .refused(404, "Not found") }
        guard let member = members.first(where: { $0.id == leader }) else { throw .refused(503, "During election") }
        return MessageAnswer.json { Self.write(member, to: &$0) }
    }

    private static func write(_ member: MemberRecord, to json: inout JSONWriter) {
        json.open()
        json.field("id", always: member.id.hex)
        json.field("name", always: member.name)
        json.list("peerURLs", texts: member.peerURLs)
        json.list("clientURLs", texts: member.clientURLs)
        json.close()
    }

    // MARK: Changes

    private func add(_ request: HTTPRequest, _ dialogue: inout Conversation.Dialogue) throws(Interruption) -> PlainAnswer {
        let urls = try Self.peerURLs(request)
        switch try dialogue.ask(.addMember(.with { $0.peerURLs = urls })) {
        case .message(let response):
            guard let member = (try? Etcdserverpb.MemberAddResponse(decoding: response.span))?.member else {
                preconditionFailure("this member's own answer names the new member")
            }
            return MessageAnswer.json(201) { Self.write(MemberRecord(id: MemberID(rawValue: member.id), name: "", peerURLs: urls), to: &$0) }
        case .refused(let error): throw .refusal(error.answer)
        case .failure(let code, let text): throw Self.refusal(code, text, id: nil)
        }
    }

    private func remove(_ id: MemberID, _ dialogue: inout Conversation.Dialogue) throws(Interruption) -> PlainAnswer {
        guard !removed.contains(id) else { throw .refused(410, "Member permanently removed: \(id.hex)") }
        return try change(id, try dialogue.ask(.removeMember(.with { $0.id = id.rawValue })))
    }

    private func update(
        _ id: MemberID, _ request: HTTPRequest, _ dialogue: inout Conversation.Dialogue
    ) throws(Interruption) -> PlainAnswer {
        let urls = try Self.peerURLs(request)
        return try change(id, try dialogue.ask(.updateMember(.with { ($0.id, $0.peerURLs) = (id.rawValue, urls) })))
    }

    private func change(_ id: MemberID, _ answer: Conversation.Answer) throws(Interruption) -> PlainAnswer {
        switch answer {
        case .message: return PlainAnswer(status: 204)
        case .refused(let error): throw .refusal(error.answer)
        case .failure(let code, let text): throw Self.refusal(code, text, id: id)
        }
    }

    /// The texts of errors.tsv, "v2-http". What etcd calls "Internal Server Error" is said in the words of the gRPC call.
    private static func refusal(_ code: Int, _ text: String, id: MemberID?) -> Interruption {
        if text == GRPCError.memberNotFound.text, let id { return .refused(404, "No such member: \(id.hex)") }
        if text == GRPCError.peerURLExist.text { return .refused(409, "membership: peerURL exists") }
        if text == GRPCError.memberExist.text { return .refused(409, "membership: ID exists") }
        return .refused(code == 7 || code == 16 ? 401 : 500, text)
    }

    private static func peerURLs(_ request: HTTPRequest) throws(Interruption) -> [String] {
        let type = (request.header("content-type") ?? "").prefix { $0 != ";" }.filter { $0 != " " }.lowercased()
        guard type == "application/json" else { throw .refused(415, "Bad Content-Type \(type), accept application/json") }
        var texts: [String] = []
        do throws(JSONError) {
            var reader = try JSONReader(request.body.span)
            if try reader.beginObject() {
                while let member = try reader.nextMember() {
                    if member == "peerURLs" { try reader.read(list: &texts) } else { try reader.skip() }
                }
            }
        } catch {
            throw .refused(400, "\(error)")
        }
        guard !texts.isEmpty else { throw .refused(400, "no valid URLs given") }
        var urls: [String] = []
        do throws(TransportURLError) {
            for text in texts { urls.append(try TransportURL(text).text) }
        } catch {
            throw .refused(400, error.reason)
        }
        return urls.ordered()
    }
}
