// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Snappb {
    package struct Snapshot: WireMessage {
        package var crc: UInt32 = 0
        package var data: [UInt8]?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.crc = try cursor.uint32(span, tag)
                case 2: self.data = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, always: UInt64(self.crc))
            if let value = self.data { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, always: UInt64(self.crc))
            if let value = self.data { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("crc,data", [MessageSchema.Field(1, .uint32, .explicit), MessageSchema.Field(2, .bytes, .explicit)])
    }
}
