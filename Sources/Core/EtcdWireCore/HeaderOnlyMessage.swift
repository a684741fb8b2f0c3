import EtcdBase

/// The codec of all responses whose only field is the header, with the number 1.
package protocol HeaderOnlyMessage: WireMessage {
    var header: Etcdserverpb.ResponseHeader? { get set }
}

private let headerOnlySchema: MessageSchema = MessageSchema("header", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit)])

extension HeaderOnlyMessage {
    package static var schema: MessageSchema { headerOnlySchema }
    package var encodedSize: Int { FieldSize.of(0xa, message: header) }

    package func encode(into buffer: inout ByteBuffer) { buffer.field(0xa, message: header) }

    package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
        while !cursor.isAtEnd {
            let tag: FieldTag = try cursor.tag(span)
            if tag.number == 1 { try cursor.message(span, tag, into: &header) } else { try cursor.skip(span, tag) }
        }
    }
}
