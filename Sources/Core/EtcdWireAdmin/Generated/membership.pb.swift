// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase
import EtcdWireCore

extension Membershippb {
    package struct Attributes: WireMessage {
        package var name: String = ""
        package var clientURLs: [String] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                case 2: self.clientURLs.append(try cursor.string(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            for value in self.clientURLs { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
            for value in self.clientURLs { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("name,client_urls|clientUrls", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string, .repeated)])
    }
}

extension Membershippb {
    package struct ClusterMemberAttrSetRequest: WireMessage {
        package var memberID: UInt64 = 0
        package var memberAttributes: Membershippb.Attributes?
        package var hasV2: Bool = false
        package var site: String = ""
        package var neverLeads: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.memberID = try cursor.uint64(span, tag)
                case 2: try cursor.message(span, tag, into: &self.memberAttributes)
                case 100: self.hasV2 = try cursor.bool(span, tag)
                case 101: self.site = try cursor.string(span, tag)
                case 102: self.neverLeads = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.memberID)
            size &+= FieldSize.of(0x12, message: self.memberAttributes)
            size &+= FieldSize.of(0x320, bool: self.hasV2)
            size &+= FieldSize.of(0x32a, string: self.site)
            size &+= FieldSize.of(0x330, bool: self.neverLeads)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.memberID)
            buffer.field(0x12, message: self.memberAttributes)
            buffer.field(0x320, bool: self.hasV2)
            buffer.field(0x32a, string: self.site)
            buffer.field(0x330, bool: self.neverLeads)
        }
        package static let schema = MessageSchema("member_ID|memberID,member_attributes|memberAttributes,has_v2|hasV2,site,never_leads|neverLeads", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .message(Membershippb.Attributes.self), .explicit), MessageSchema.Field(100, .bool), MessageSchema.Field(101, .string), MessageSchema.Field(102, .bool)])
    }
}

extension Membershippb {
    package struct ClusterVersionSetRequest: WireMessage {
        package var ver: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.ver = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.ver)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.ver)
        }
        package static let schema = MessageSchema("ver", [MessageSchema.Field(1, .string)])
    }
}

extension Membershippb {
    package struct DowngradeInfoSetRequest: WireMessage {
        package var enabled: Bool = false
        package var ver: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.enabled = try cursor.bool(span, tag)
                case 2: self.ver = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, bool: self.enabled)
            size &+= FieldSize.of(0x12, string: self.ver)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, bool: self.enabled)
            buffer.field(0x12, string: self.ver)
        }
        package static let schema = MessageSchema("enabled,ver", [MessageSchema.Field(1, .bool), MessageSchema.Field(2, .string)])
    }
}

extension Membershippb {
    package struct Member: WireMessage {
        package var id: UInt64 = 0
        package var raftAttributes: Membershippb.RaftAttributes?
        package var memberAttributes: Membershippb.Attributes?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.uint64(span, tag)
                case 2: try cursor.message(span, tag, into: &self.raftAttributes)
                case 3: try cursor.message(span, tag, into: &self.memberAttributes)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, uint64: self.id)
            size &+= FieldSize.of(0x12, message: self.raftAttributes)
            size &+= FieldSize.of(0x1a, message: self.memberAttributes)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, uint64: self.id)
            buffer.field(0x12, message: self.raftAttributes)
            buffer.field(0x1a, message: self.memberAttributes)
        }
        package static let schema = MessageSchema("ID,raft_attributes|raftAttributes,member_attributes|memberAttributes", [MessageSchema.Field(1, .uint64), MessageSchema.Field(2, .message(Membershippb.RaftAttributes.self), .explicit), MessageSchema.Field(3, .message(Membershippb.Attributes.self), .explicit)])
    }
}

extension Membershippb {
    package struct RaftAttributes: WireMessage {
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
        package static let schema = MessageSchema("peer_urls|peerUrls,is_learner|isLearner", [MessageSchema.Field(1, .string, .repeated), MessageSchema.Field(2, .bool)])
    }
}
