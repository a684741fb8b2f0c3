// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase
import EtcdWireCore

extension Etcdserverpb {
    package struct AuthDisableRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthDisableResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthEnableRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthEnableResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthRoleAddRequest: WireMessage {
        package var name: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
        }
        package static let schema = MessageSchema("name", [MessageSchema.Field(1, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleAddResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthRoleDeleteRequest: WireMessage {
        package var role: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.role = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.role)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.role)
        }
        package static let schema = MessageSchema("role", [MessageSchema.Field(1, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleDeleteResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthRoleGetRequest: WireMessage {
        package var role: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.role = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.role)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.role)
        }
        package static let schema = MessageSchema("role", [MessageSchema.Field(1, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleGetResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var perm: [Authpb.Permission] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.perm)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.perm { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.perm { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,perm", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Authpb.Permission.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleGrantPermissionRequest: WireMessage {
        package var name: String = ""
        package var perm: Authpb.Permission?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                case 2: try cursor.message(span, tag, into: &self.perm)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            size &+= FieldSize.of(0x12, message: self.perm)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
            buffer.field(0x12, message: self.perm)
        }
        package static let schema = MessageSchema("name,perm", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .message(Authpb.Permission.self), .explicit)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleGrantPermissionResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthRoleListRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthRoleListResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var roles: [String] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.roles.append(try cursor.string(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.roles { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.roles { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,roles", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string, .repeated)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleRevokePermissionRequest: WireMessage {
        package var role: String = ""
        package var key: [UInt8] = []
        package var rangeEnd: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.role = try cursor.string(span, tag)
                case 2: self.key = try cursor.bytes(span, tag)
                case 3: self.rangeEnd = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.role)
            size &+= FieldSize.of(0x12, bytes: self.key)
            size &+= FieldSize.of(0x1a, bytes: self.rangeEnd)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.role)
            buffer.field(0x12, bytes: self.key)
            buffer.field(0x1a, bytes: self.rangeEnd)
        }
        package static let schema = MessageSchema("role,key,range_end|rangeEnd", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .bytes)])
    }
}

extension Etcdserverpb {
    package struct AuthRoleRevokePermissionResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthStatusRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthStatusResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var enabled: Bool = false
        package var authRevision: UInt64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.enabled = try cursor.bool(span, tag)
                case 3: self.authRevision = try cursor.uint64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, bool: self.enabled)
            size &+= FieldSize.of(0x18, uint64: self.authRevision)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, bool: self.enabled)
            buffer.field(0x18, uint64: self.authRevision)
        }
        package static let schema = MessageSchema("header,enabled,authRevision", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .bool), MessageSchema.Field(3, .uint64)])
    }
}

extension Etcdserverpb {
    package struct AuthUserAddRequest: WireMessage {
        package var name: String = ""
        package var password: String = ""
        package var options: Authpb.UserAddOptions?
        package var hashedPassword: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                case 2: self.password = try cursor.string(span, tag)
                case 3: try cursor.message(span, tag, into: &self.options)
                case 4: self.hashedPassword = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            size &+= FieldSize.of(0x12, string: self.password)
            size &+= FieldSize.of(0x1a, message: self.options)
            size &+= FieldSize.of(0x22, string: self.hashedPassword)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
            buffer.field(0x12, string: self.password)
            buffer.field(0x1a, message: self.options)
            buffer.field(0x22, string: self.hashedPassword)
        }
        package static let schema = MessageSchema("name,password,options,hashedPassword", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string), MessageSchema.Field(3, .message(Authpb.UserAddOptions.self), .explicit), MessageSchema.Field(4, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthUserAddResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthUserChangePasswordRequest: WireMessage {
        package var name: String = ""
        package var password: String = ""
        package var hashedPassword: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                case 2: self.password = try cursor.string(span, tag)
                case 3: self.hashedPassword = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            size &+= FieldSize.of(0x12, string: self.password)
            size &+= FieldSize.of(0x1a, string: self.hashedPassword)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
            buffer.field(0x12, string: self.password)
            buffer.field(0x1a, string: self.hashedPassword)
        }
        package static let schema = MessageSchema("name,password,hashedPassword", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string), MessageSchema.Field(3, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthUserChangePasswordResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthUserDeleteRequest: WireMessage {
        package var name: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
        }
        package static let schema = MessageSchema("name", [MessageSchema.Field(1, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthUserDeleteResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthUserGetRequest: WireMessage {
        package var name: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
        }
        package static let schema = MessageSchema("name", [MessageSchema.Field(1, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthUserGetResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var roles: [String] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.roles.append(try cursor.string(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.roles { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.roles { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,roles", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string, .repeated)])
    }
}

extension Etcdserverpb {
    package struct AuthUserGrantRoleRequest: WireMessage {
        package var user: String = ""
        package var role: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.user = try cursor.string(span, tag)
                case 2: self.role = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.user)
            size &+= FieldSize.of(0x12, string: self.role)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.user)
            buffer.field(0x12, string: self.role)
        }
        package static let schema = MessageSchema("user,role", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthUserGrantRoleResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthUserListRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthUserListResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var users: [String] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.users.append(try cursor.string(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.users { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.users { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,users", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string, .repeated)])
    }
}

extension Etcdserverpb {
    package struct AuthUserRevokeRoleRequest: WireMessage {
        package var name: String = ""
        package var role: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                case 2: self.role = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            size &+= FieldSize.of(0x12, string: self.role)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
            buffer.field(0x12, string: self.role)
        }
        package static let schema = MessageSchema("name,role", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthUserRevokeRoleResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct AuthenticateRequest: WireMessage {
        package var name: String = ""
        package var password: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.string(span, tag)
                case 2: self.password = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.name)
            size &+= FieldSize.of(0x12, string: self.password)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.name)
            buffer.field(0x12, string: self.password)
        }
        package static let schema = MessageSchema("name,password", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .string)])
    }
}

extension Etcdserverpb {
    package struct AuthenticateResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var token: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.token = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x12, string: self.token)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x12, string: self.token)
        }
        package static let schema = MessageSchema("header,token", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .string)])
    }
}
