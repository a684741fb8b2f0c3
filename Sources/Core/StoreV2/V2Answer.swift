import EtcdBase

/// The head of the replica's answer to a v2 request: what becomes the HTTP status and headers. The rest of the answer's bytes is the body:
/// the JSON of an event, a listing or an error, with its newline, and with keys as clients know them (without `/1`).
///
/// How the client's side asks the replica, with an encoded `etcdserverpb.Request` whose path begins with `/1` or `/2`:
///
/// ```
///   RequestMethod.v2         one answer: head and body. `Quorum` sends a GET through the log
///   RequestMethod.v2Watch    a stream: first a head without a body, then the text of one event with its newline in each message, to be
///                            sent as it is; the stream ends after the first event unless `Stream` is set. A refused watch is answered
///                            like `v2`, with one message
///   FlowSignal.v2WatchClosed      the client has left
///   RequestMethod.v2Statistics    the text of /v2/stats/store; no bytes
/// ```
/// A request without a result, as during an election, fails as a gRPC call does: its text is the cause of an error 300.
package struct V2Answer: Equatable, Sendable {
    /// 200 or 201, or the error's.
    package var status: UInt16
    /// Nil for an error.
    package var action: V2Event.Action?
    /// X-Etcd-Index
    package var etcdIndex: UInt64
    /// X-Raft-Index
    package var raftIndex: UInt64
    /// X-Raft-Term
    package var raftTerm: UInt64

    package init(status: UInt16, action: V2Event.Action?, etcdIndex: UInt64, raftIndex: UInt64, raftTerm: UInt64) {
        self.status = status
        self.action = action
        self.etcdIndex = etcdIndex
        self.raftIndex = raftIndex
        self.raftTerm = raftTerm
    }

    /// Length of the head. The body follows.
    package static let headBytes = 32

    package func encode(into out: inout ByteBuffer) {
        out.append(littleEndian: etcdIndex)
        out.append(littleEndian: raftIndex)
        out.append(littleEndian: raftTerm)
        let number = action.flatMap { V2Event.Action.allCases.firstIndex(of: $0) }.map { UInt64($0) + 1 } ?? 0
        out.append(littleEndian: UInt64(status) | number << 16)
    }

    /// Requires an answer's bytes.
    package init(decoding answer: RawSpan) {
        etcdIndex = answer.loadLittleEndian64(at: 0)
        raftIndex = answer.loadLittleEndian64(at: 8)
        raftTerm = answer.loadLittleEndian64(at: 16)
        let rest = answer.loadLittleEndian64(at: 24)
        status = UInt16(truncatingIfNeeded: rest)
        let number = Int(rest >> 16)
        action = number == 0 ? nil : V2Event.Action.allCases[number - 1]
    }
}
