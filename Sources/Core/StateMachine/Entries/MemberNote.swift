import EtcdBase
import EtcdWire

/// What a member tells the others in a further field of an AlarmRequest in the log. etcd and earlier releases skip the field, and apply the request alike.
package enum MemberNote: UInt8, Sendable {
    /// With ACTIVATE: a member has raised this alarm, and no operator.
    case raisedByMember = 1
    /// With GET, which changes nothing: the steps of a `DefragmentationTurn`.
    case wantsTurn = 2
    case usesTurn = 3
    case endsTurn = 4

    private static let field: UInt32 = 2001

    /// Nil if the request has none.
    init?(in request: RawSpan) {
        var number: UInt64 = 0
        do throws(WireError) {
            var cursor = try FieldCursor(request)
            while !cursor.isAtEnd {
                let tag = try cursor.tag(request)
                if tag.number == Self.field { number = try cursor.number(request, tag) } else { try cursor.skip(request, tag) }
            }
        } catch { return nil }
        self.init(rawValue: UInt8(clamping: number))
    }

    package func append(to request: inout ByteBuffer) {
        request.append(varint: UInt64(Self.field) << 3)
        request.append(varint: UInt64(rawValue))
    }
}
