// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Etcdserverpb {
    package struct ResponseHeader: WireMessage {
        package var clusterID: UInt64 = 0
        package var memberID: UInt64 = 0
        package var revision: Int64 = 0
        package var raftTerm: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.clusterID = try cursor.uint64(span, tag)
                case 2: self.memberID = try cursor.uint64(span, tag)
                case 3: self.revision = try cursor.int64(span, tag)
                case 4: self.raftTerm = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.clusterID)
            size &+= FieldSize.of(0x10, uint64: self.memberID)
            size &+= FieldSize.of(0x18, int64: self.revision)
            size &+= FieldSize.of(0x20, uint64: self.raftTerm)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.clusterID)
            buffer.field(0x10, uint64: self.memberID)
            buffer.field(0x18, int64: self.revision)
            buffer.field(0x20, uint64: self.raftTerm)
        }
        package static let schema = MessageSchema("cluster_id|clusterId,member_id|memberId,revision,raft_term|raftTerm", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .uint64), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .uint64)])
    }
}
