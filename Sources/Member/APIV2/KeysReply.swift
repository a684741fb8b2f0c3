import EtcdBase
import EtcdHTTP
import StoreV2

/// What a client gets of the replica's answer to a v2 request.
package enum KeysReply {
    /// Of a complete answer. `omitsNodes`: the client has asked for none after a write.
    package static func make(_ answer: Bytes, omitsNodes: Bool) -> PlainAnswer {
        let head = V2Answer(decoding: answer.span)
        return PlainAnswer(status: Int(head.status), headers: headers(head), body: body(of: answer, head, omitsNodes))
    }

    private static func body(of answer: Bytes, _ head: V2Answer, _ omitsNodes: Bool) -> Bytes {
        if omitsNodes, let action = head.action {
            switch action {
            case .set, .create, .update, .compareAndSwap: return Bytes("{\"action\":\"\(action.rawValue)\"}\n")
            case .get, .delete, .compareAndDelete, .expire: break
            }
        }
        return answer.slice(V2Answer.headBytes, count: answer.count - V2Answer.headBytes)
    }

    /// http.tsv, "/v2/keys/{key}". Errors have the store's index alone.
    package static func headers(_ head: V2Answer) -> [(String, String)] {
        let always = [("Content-Type", "application/json"), ("X-Etcd-Index", String(head.etcdIndex))]
        guard head.action != nil || head.status < 300 else { return always }
        return always + [("X-Raft-Index", String(head.raftIndex)), ("X-Raft-Term", String(head.raftTerm))]
    }
}

extension V2Error {
    package var answer: PlainAnswer {
        var body = ByteBuffer()
        write(into: &body)
        body.append("\n")
        return PlainAnswer(
            status: Int(httpStatus), headers: [("Content-Type", "application/json"), ("X-Etcd-Index", String(index))],
            body: Bytes(copying: body.span))
    }
}
