import EtcdBase

/// The codec of all messages that have no fields.
package protocol FieldlessMessage: WireMessage {}

private let fieldlessSchema: MessageSchema = MessageSchema("", [])

extension FieldlessMessage {
    package static var schema: MessageSchema { fieldlessSchema }
    package var encodedSize: Int { 0 }

    package func encode(into buffer: inout ByteBuffer) {}

    package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
        while !cursor.isAtEnd {
            let tag: FieldTag = try cursor.tag(span)
            try cursor.skip(span, tag)
        }
    }
}
