// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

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
