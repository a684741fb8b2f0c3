// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension V3lockpb {
    package struct LockRequest: WireMessage {
        package var name: [UInt8] = []
        package var lease: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: self.lease = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            size &+= FieldSize.of(0x10, int64: self.lease)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            buffer.field(0x10, int64: self.lease)
        }
        package static let schema = MessageSchema("name,lease", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .int64)])
    }
}

extension V3lockpb {
    package struct LockResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var key: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.key = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, bytes: self.key)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, bytes: self.key)
        }
        package static let schema = MessageSchema("header,key", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .bytes)])
    }
}

extension V3lockpb {
    package struct UnlockRequest: WireMessage {
        package var key: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.key = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.key)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.key)
        }
        package static let schema = MessageSchema("key", [MessageSchema.Field(1, .bytes)])
    }
}

extension V3lockpb {
    package struct UnlockResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}
