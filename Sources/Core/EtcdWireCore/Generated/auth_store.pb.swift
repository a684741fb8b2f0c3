// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Authpb {
    @usableFromInline
    package struct Permission: WireMessage {
        package var permType: Authpb.Permission.Kind = Authpb.Permission.Kind()
        package var key: [UInt8] = []
        package var rangeEnd: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.permType = try cursor.enumeration(span, tag)
                case 2: self.key = try cursor.bytes(span, tag)
                case 3: self.rangeEnd = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, enumeration: self.permType)
            size &+= FieldSize.of(0x12, bytes: self.key)
            size &+= FieldSize.of(0x1a, bytes: self.rangeEnd)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, enumeration: self.permType)
            buffer.field(0x12, bytes: self.key)
            buffer.field(0x1a, bytes: self.rangeEnd)
        }
        package static let schema = MessageSchema("permType,key,range_end|rangeEnd", [MessageSchema.Field(1, .enumeration(names: Authpb.Permission.Kind.names)), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .bytes)])
    }
}

extension Authpb.Permission {
    @frozen @usableFromInline
    package struct Kind: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var read: Kind { Kind(rawValue: 0) }
        @inlinable package static var write: Kind { Kind(rawValue: 1) }
        @inlinable package static var readwrite: Kind { Kind(rawValue: 2) }
        @usableFromInline package static var names: StaticString { "READ=0,WRITE=1,READWRITE=2" }
    }
}

extension Authpb {
    package struct Role: WireMessage {
        package var name: [UInt8] = []
        package var keyPermission: [Authpb.Permission] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: try cursor.message(span, tag, appendingTo: &self.keyPermission)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            for value in self.keyPermission { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            for value in self.keyPermission { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("name,keyPermission", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .message(Authpb.Permission.self), .repeated)])
    }
}

extension Authpb {
    package struct User: WireMessage {
        package var name: [UInt8] = []
        package var password: [UInt8] = []
        package var roles: [String] = []
        package var options: Authpb.UserAddOptions?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: self.password = try cursor.bytes(span, tag)
                case 3: self.roles.append(try cursor.string(span, tag))
                case 4: try cursor.message(span, tag, into: &self.options)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            size &+= FieldSize.of(0x12, bytes: self.password)
            for value in self.roles { size &+= FieldSize.of(0x1a, always: value) }
            size &+= FieldSize.of(0x22, message: self.options)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            buffer.field(0x12, bytes: self.password)
            for value in self.roles { buffer.field(0x1a, always: value) }
            buffer.field(0x22, message: self.options)
        }
        package static let schema = MessageSchema("name,password,roles,options", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .string, .repeated), MessageSchema.Field(4, .message(Authpb.UserAddOptions.self), .explicit)])
    }
}

extension Authpb {
    package struct UserAddOptions: WireMessage {
        package var noPassword: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.noPassword = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, bool: self.noPassword)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, bool: self.noPassword)
        }
        package static let schema = MessageSchema("no_password|noPassword", [MessageSchema.Field(1, .bool)])
    }
}
