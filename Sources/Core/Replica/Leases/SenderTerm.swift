import EtcdBase
import EtcdWire

/// The member that forwards a call about a lease, and its term after the client's call arrived.
///
/// If that member and the leader of the term are a majority, no later leader was elected before the call began. The leader then needs no round of
/// heartbeats, so the call takes one round trip, as in upstream etcd. Members that do not know the two extra fields ignore them.
struct SenderTerm {
    var member: MemberID = .zero
    var term: Term = .zero

    private static let memberTag: UInt64 = 1000 << 3
    private static let termTag: UInt64 = 1001 << 3

    func encode(into buffer: inout ByteBuffer) {
        buffer.append(varint: Self.memberTag)
        buffer.append(varint: member.rawValue)
        buffer.append(varint: Self.termTag)
        buffer.append(varint: term.rawValue)
    }

    /// Reads the fields from a `LeaseKeepAliveRequest` or `LeaseTimeToLiveRequest`, which consist only of varints. A missing field is zero.
    static func decode(_ request: RawSpan) throws(WireError) -> SenderTerm {
        var sender = SenderTerm()
        var cursor = try FieldCursor(request)
        while !cursor.isAtEnd {
            let tag: UInt64 = try cursor.varint(request)
            let isVarint: Bool = tag & 7 == 0
            guard isVarint else { break }
            let value: UInt64 = try cursor.varint(request)
            if tag == memberTag { sender.member = MemberID(value) }
            if tag == termTag { sender.term = Term(value) }
        }
        return sender
    }
}
