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
