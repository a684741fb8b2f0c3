// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension V3electionpb {
    package struct CampaignRequest: WireMessage {
        package var name: [UInt8] = []
        package var lease: Int64 = 0
        package var value: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: self.lease = try cursor.int64(span, tag)
                case 3: self.value = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            size &+= FieldSize.of(0x10, int64: self.lease)
            size &+= FieldSize.of(0x1a, bytes: self.value)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            buffer.field(0x10, int64: self.lease)
            buffer.field(0x1a, bytes: self.value)
        }
        package static let schema = MessageSchema("name,lease,value", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .bytes)])
    }
}

extension V3electionpb {
    package struct CampaignResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var leader: V3electionpb.LeaderKey?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, into: &self.leader)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, message: self.leader)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, message: self.leader)
        }
        package static let schema = MessageSchema("header,leader", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(V3electionpb.LeaderKey.self), .explicit)])
    }
}

extension V3electionpb {
    package struct LeaderKey: WireMessage {
        package var name: [UInt8] = []
        package var key: [UInt8] = []
        package var rev: Int64 = 0
        package var lease: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: self.key = try cursor.bytes(span, tag)
                case 3: self.rev = try cursor.int64(span, tag)
                case 4: self.lease = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            size &+= FieldSize.of(0x12, bytes: self.key)
            size &+= FieldSize.of(0x18, int64: self.rev)
            size &+= FieldSize.of(0x20, int64: self.lease)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            buffer.field(0x12, bytes: self.key)
            buffer.field(0x18, int64: self.rev)
            buffer.field(0x20, int64: self.lease)
        }
        package static let schema = MessageSchema("name,key,rev,lease", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64)])
    }
}

extension V3electionpb {
    package struct LeaderRequest: WireMessage {
        package var name: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
        }
        package static let schema = MessageSchema("name", [MessageSchema.Field(1, .bytes)])
    }
}

extension V3electionpb {
    package struct LeaderResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var kv: Mvccpb.KeyValue?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, into: &self.kv)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, message: self.kv)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, message: self.kv)
        }
        package static let schema = MessageSchema("header,kv", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Mvccpb.KeyValue.self), .explicit)])
    }
}

extension V3electionpb {
    package struct ProclaimRequest: WireMessage {
        package var leader: V3electionpb.LeaderKey?
        package var value: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.leader)
                case 2: self.value = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.leader)
            size &+= FieldSize.of(0x12, bytes: self.value)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.leader)
            buffer.field(0x12, bytes: self.value)
        }
        package static let schema = MessageSchema("leader,value", [MessageSchema.Field(1, .message(V3electionpb.LeaderKey.self), .explicit), MessageSchema.Field(2, .bytes)])
    }
}

extension V3electionpb {
    package struct ProclaimResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension V3electionpb {
    package struct ResignRequest: WireMessage {
        package var leader: V3electionpb.LeaderKey?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.leader)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.leader)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.leader)
        }
        package static let schema = MessageSchema("leader", [MessageSchema.Field(1, .message(V3electionpb.LeaderKey.self), .explicit)])
    }
}

extension V3electionpb {
    package struct ResignResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}
