// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase
import EtcdWireCore

extension Etcdserverpb {
    package struct Member: WireMessage {
        package var id: UInt64 = 0
        package var name: String = ""
        package var peerURLs: [String] = []
        package var clientURLs: [String] = []
        package var isLearner: Bool = false
        package var site: String = ""
        package var neverLeads: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                case 2: self.name = try cursor.string(span, tag)
                case 3: self.peerURLs.append(try cursor.string(span, tag))
                case 4: self.clientURLs.append(try cursor.string(span, tag))
                case 5: self.isLearner = try cursor.bool(span, tag)
                case 1001: self.site = try cursor.string(span, tag)
                case 1002: self.neverLeads = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            size &+= FieldSize.of(0x12, string: self.name)
            for value in self.peerURLs { size &+= FieldSize.of(0x1a, always: value) }
            for value in self.clientURLs { size &+= FieldSize.of(0x22, always: value) }
            size &+= FieldSize.of(0x28, bool: self.isLearner)
            size &+= FieldSize.of(0x1f4a, string: self.site)
            size &+= FieldSize.of(0x1f50, bool: self.neverLeads)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
            buffer.field(0x12, string: self.name)
            for value in self.peerURLs { buffer.field(0x1a, always: value) }
            for value in self.clientURLs { buffer.field(0x22, always: value) }
            buffer.field(0x28, bool: self.isLearner)
            buffer.field(0x1f4a, string: self.site)
            buffer.field(0x1f50, bool: self.neverLeads)
        }
        package static let schema = MessageSchema("ID,name,peerURLs,clientURLs,isLearner,site,neverLeads", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .string), MessageSchema.Field(3, .string, .repeated), MessageSchema.Field(4, .string, .repeated), MessageSchema.Field(5, .bool), MessageSchema.Field(1001, .string), MessageSchema.Field(1002, .bool)])
    }
}

extension Etcdserverpb {
    package struct MemberAddRequest: WireMessage {
        package var peerURLs: [String] = []
        package var isLearner: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.peerURLs.append(try cursor.string(span, tag))
                case 2: self.isLearner = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            for value in self.peerURLs { size &+= FieldSize.of(0xa, always: value) }
            size &+= FieldSize.of(0x10, bool: self.isLearner)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            for value in self.peerURLs { buffer.field(0xa, always: value) }
            buffer.field(0x10, bool: self.isLearner)
        }
        package static let schema = MessageSchema("peerURLs,isLearner", [MessageSchema.Field(1, .string, .repeated), MessageSchema.Field(2, .bool)])
    }
}

extension Etcdserverpb {
    package struct MemberAddResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var member: Etcdserverpb.Member?
        package var members: [Etcdserverpb.Member] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, into: &self.member)
                case 3: try cursor.message(span, tag, appendingTo: &self.members)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, message: self.member)
            for value in self.members { size &+= FieldSize.of(0x1a, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, message: self.member)
            for value in self.members { buffer.field(0x1a, always: value) }
        }
        package static let schema = MessageSchema("header,member,members", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.Member.self), .explicit), MessageSchema.Field(3, .message(Etcdserverpb.Member.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct MemberListRequest: WireMessage {
        package var linearizable: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.linearizable = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, bool: self.linearizable)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, bool: self.linearizable)
        }
        package static let schema = MessageSchema("linearizable", [MessageSchema.Field(1, .bool)])
    }
}

extension Etcdserverpb {
    package struct MemberListResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var members: [Etcdserverpb.Member] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.members)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.members { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.members { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,members", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.Member.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct MemberPromoteRequest: WireMessage {
        package var id: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
        }
        package static let schema = MessageSchema("ID", [MessageSchema.Field(1, .uint64)])
    }
}

extension Etcdserverpb {
    package struct MemberPromoteResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var members: [Etcdserverpb.Member] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.members)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.members { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.members { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,members", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.Member.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct MemberRemoveRequest: WireMessage {
        package var id: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
        }
        package static let schema = MessageSchema("ID", [MessageSchema.Field(1, .uint64)])
    }
}

extension Etcdserverpb {
    package struct MemberRemoveResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var members: [Etcdserverpb.Member] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.members)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.members { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.members { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,members", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.Member.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct MemberUpdateRequest: WireMessage {
        package var id: UInt64 = 0
        package var peerURLs: [String] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                case 2: self.peerURLs.append(try cursor.string(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            for value in self.peerURLs { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
            for value in self.peerURLs { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("ID,peerURLs", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .string, .repeated)])
    }
}

extension Etcdserverpb {
    package struct MemberUpdateResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var members: [Etcdserverpb.Member] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.members)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.members { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.members { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,members", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.Member.self), .repeated)])
    }
}
