// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Walpb {
    package struct Record: WireMessage {
        package var type: Int64 = 0
        package var crc: UInt32 = 0
        package var data: [UInt8]?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.type = try cursor.int64(span, tag)
                case 2: self.crc = try cursor.uint32(span, tag)
                case 3: self.data = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, always: UInt64(bitPattern: self.type))
            size &+= FieldSize.of(0x10, always: UInt64(self.crc))
            if let value = self.data { size &+= FieldSize.of(0x1a, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, always: UInt64(bitPattern: self.type))
            buffer.field(0x10, always: UInt64(self.crc))
            if let value = self.data { buffer.field(0x1a, always: value) }
        }
        package static let schema = MessageSchema("type,crc,data", [MessageSchema.Field(1, .int64, .explicit), MessageSchema.Field(2, .uint32, .explicit), MessageSchema.Field(3, .bytes, .explicit)])
    }
}

extension Walpb {
    package struct Snapshot: WireMessage {
        package var index: UInt64 = 0
        package var term: UInt64 = 0
        package var confState: Raftpb.ConfState?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.index = try cursor.uint64(span, tag)
                case 2: self.term = try cursor.uint64(span, tag)
                case 3: try cursor.message(span, tag, into: &self.confState)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, always: self.index)
            size &+= FieldSize.of(0x10, always: self.term)
            size &+= FieldSize.of(0x1a, message: self.confState)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, always: self.index)
            buffer.field(0x10, always: self.term)
            buffer.field(0x1a, message: self.confState)
        }
        package static let schema = MessageSchema("index,term,conf_state|confState", [MessageSchema.Field(1, .uint64, .explicit), MessageSchema.Field(2, .uint64, .explicit), MessageSchema.Field(3, .message(Raftpb.ConfState.self), .explicit)])
    }
}
