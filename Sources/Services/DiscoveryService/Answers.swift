import APIV2
import EtcdBase
import EtcdHTTP
import StoreV2

// What the service answers to plain requests. The v2 protocol's JSON has the keys as the public service shows them, below
// `/_etcd/registry`, and revisions of the store as indexes.

extension PlainAnswer {
    static func text(_ status: Int, _ text: String) -> PlainAnswer {
        PlainAnswer(
            status: status, headers: [("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")], body: Bytes(text))
    }

    /// Pages load nothing, run nothing, and cannot be framed.
    static func page(_ html: String) -> PlainAnswer {
        let policy = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'"
        let headers = [
            ("Content-Type", "text/html; charset=utf-8"), ("Content-Security-Policy", policy), ("Referrer-Policy", "no-referrer"),
            ("Cache-Control", "no-store"),
        ]
        return PlainAnswer(status: 200, headers: headers, body: Bytes(html))
    }

    static func headers(revision: Int64) -> [(String, String)] {
        [("Content-Type", "application/json"), ("X-Etcd-Index", String(revision))]
    }

    /// `revision`: the store's.
    static func event(_ action: V2Event.Action, _ token: String, _ founder: Registry.Founder, revision: Int64) -> PlainAnswer {
        PlainAnswer(status: action == .create ? 201 : 200, headers: headers(revision: revision), body: .event(action, token, founder))
    }

    /// The listing of a token.
    static func founders(_ token: String, _ founders: Registry.Founders) -> PlainAnswer {
        var json = ByteBuffer()
        json.append("{\"action\":\"get\",\"node\":{\"key\":\"\(Registry.root)\(token)\",\"dir\":true,")
        if !founders.members.isEmpty {
            json.append("\"nodes\":[")
            for (place, founder) in founders.members.enumerated() {
                if place > 0 { json.append(",") }
                founder.node(token).write(into: &json)
            }
            json.append("],")
        }
        json.append("\"modifiedIndex\":\(founders.created),\"createdIndex\":\(founders.created)}}\n")
        return PlainAnswer(status: 200, headers: headers(revision: founders.revision), body: json.freezeWhole())
    }

    static func size(_ token: String, _ founders: Registry.Founders) -> PlainAnswer {
        let index = UInt64(max(0, founders.created))
        let node = V2Node(
            key: Array("\(Registry.root)\(token)/_config/size".utf8), value: Array(String(founders.size).utf8), modifiedIndex: index,
            createdIndex: index)
        return PlainAnswer(status: 200, headers: headers(revision: founders.revision), body: .event(V2Event(.get, node)))
    }
}

extension Bytes {
    static func event(_ action: V2Event.Action, _ token: String, _ founder: Registry.Founder) -> Bytes {
        var node = founder.node(token)
        if action == .delete { node.value = nil }
        return event(V2Event(action, node))
    }

    fileprivate static func event(_ event: V2Event) -> Bytes {
        var json = ByteBuffer()
        event.write(into: &json)
        json.append("\n")
        return json.freezeWhole()
    }
}

extension ByteBuffer {
    fileprivate func freezeWhole() -> Bytes { Bytes(copying: span) }
}

extension Registry.Founder {
    fileprivate func node(_ token: String) -> V2Node {
        V2Node(
            key: Array("\(Registry.root)\(token)/\(id)".utf8), value: value, modifiedIndex: UInt64(max(0, modified)),
            createdIndex: UInt64(max(0, created)))
    }
}

extension Registry.Failure {
    /// `place`: what the request named, for the error's cause.
    func answer(for place: String) -> PlainAnswer {
        switch self {
        case .noSuchToken(let revision), .notRegistered(let revision): V2Error(.keyNotFound, place, index: UInt64(max(0, revision))).answer
        case .registered(_, let revision): V2Error(.nodeExists, place, index: UInt64(max(0, revision))).answer
        case .full(let reason): .text(403, reason + "\n")
        case .store(let status): V2Error(.raftInternal, "the discovery service's store does not answer: \(status.message)").answer
        }
    }
}
