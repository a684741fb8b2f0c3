// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Leasepb {
    package struct Lease: WireMessage {
        package var id: Int64 = 0
        package var ttl: Int64 = 0
        package var remainingTTL: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.int64(span, tag)
                case 2: self.ttl = try cursor.int64(span, tag)
                case 3: self.remainingTTL = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.id)
            size &+= FieldSize.of(0x10, int64: self.ttl)
            size &+= FieldSize.of(0x18, int64: self.remainingTTL)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.id)
            buffer.field(0x10, int64: self.ttl)
            buffer.field(0x18, int64: self.remainingTTL)
        }
        package static let schema = MessageSchema("ID,TTL,RemainingTTL", [MessageSchema.Field(1, .int64), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .int64)])
    }
}
