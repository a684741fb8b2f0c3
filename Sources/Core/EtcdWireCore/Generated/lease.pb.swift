// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Etcdserverpb {
    package struct LeaseCheckpoint: WireMessage {
        package var id: Int64 = 0
        package var remainingTTL: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.int64(span, tag)
                case 2: self.remainingTTL = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.id)
            size &+= FieldSize.of(0x10, int64: self.remainingTTL)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.id)
            buffer.field(0x10, int64: self.remainingTTL)
        }
        package static let schema = MessageSchema("ID,remaining_TTL|remainingTTL", [MessageSchema.Field(1, .int64), MessageSchema.Field(2, .int64)])
    }
}

extension Etcdserverpb {
    package struct LeaseCheckpointRequest: WireMessage {
        package var checkpoints: [Etcdserverpb.LeaseCheckpoint] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, appendingTo: &self.checkpoints)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            for value in self.checkpoints { size &+= FieldSize.of(0xa, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            for value in self.checkpoints { buffer.field(0xa, always: value) }
        }
        package static let schema = MessageSchema("checkpoints", [MessageSchema.Field(1, .message(Etcdserverpb.LeaseCheckpoint.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct LeaseCheckpointResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct LeaseGrantRequest: WireMessage {
        package var ttl: Int64 = 0
        package var id: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.ttl = try cursor.int64(span, tag)
                case 2: self.id = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.ttl)
            size &+= FieldSize.of(0x10, int64: self.id)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.ttl)
            buffer.field(0x10, int64: self.id)
        }
        package static let schema = MessageSchema("TTL,ID", [MessageSchema.Field(1, .int64), MessageSchema.Field(2, .int64)])
    }
}

extension Etcdserverpb {
    package struct LeaseGrantResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var id: Int64 = 0
        package var ttl: Int64 = 0
        package var error: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.id = try cursor.int64(span, tag)
                case 3: self.ttl = try cursor.int64(span, tag)
                case 4: self.error = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, int64: self.id)
            size &+= FieldSize.of(0x18, int64: self.ttl)
            size &+= FieldSize.of(0x22, string: self.error)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, int64: self.id)
            buffer.field(0x18, int64: self.ttl)
            buffer.field(0x22, string: self.error)
        }
        package static let schema = MessageSchema("header,ID,TTL,error", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .string)])
    }
}

extension Etcdserverpb {
    package struct LeaseKeepAliveRequest: WireMessage {
        package var id: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.id)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.id)
        }
        package static let schema = MessageSchema("ID", [MessageSchema.Field(1, .int64)])
    }
}

extension Etcdserverpb {
    package struct LeaseKeepAliveResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var id: Int64 = 0
        package var ttl: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.id = try cursor.int64(span, tag)
                case 3: self.ttl = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, int64: self.id)
            size &+= FieldSize.of(0x18, int64: self.ttl)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, int64: self.id)
            buffer.field(0x18, int64: self.ttl)
        }
        package static let schema = MessageSchema("header,ID,TTL", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .int64)])
    }
}

extension Etcdserverpb {
    package struct LeaseLeasesRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct LeaseLeasesResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var leases: [Etcdserverpb.LeaseStatus] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.leases)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.leases { size &+= FieldSize.of(0x12, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.leases { buffer.field(0x12, always: value) }
        }
        package static let schema = MessageSchema("header,leases", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Etcdserverpb.LeaseStatus.self), .repeated)])
    }
}

extension Etcdserverpb {
    package struct LeaseRevokeRequest: WireMessage {
        package var id: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.id)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.id)
        }
        package static let schema = MessageSchema("ID", [MessageSchema.Field(1, .int64)])
    }
}

extension Etcdserverpb {
    package struct LeaseRevokeResponse: HeaderOnlyMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package init() {}
    }
}

extension Etcdserverpb {
    package struct LeaseStatus: WireMessage {
        package var id: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.id)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.id)
        }
        package static let schema = MessageSchema("ID", [MessageSchema.Field(1, .int64)])
    }
}

extension Etcdserverpb {
    package struct LeaseTimeToLiveRequest: WireMessage {
        package var id: Int64 = 0
        package var keys: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.id = try cursor.int64(span, tag)
                case 2: self.keys = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.id)
            size &+= FieldSize.of(0x10, bool: self.keys)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.id)
            buffer.field(0x10, bool: self.keys)
        }
        package static let schema = MessageSchema("ID,keys", [MessageSchema.Field(1, .int64), MessageSchema.Field(2, .bool)])
    }
}

extension Etcdserverpb {
    package struct LeaseTimeToLiveResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var id: Int64 = 0
        package var ttl: Int64 = 0
        package var grantedTTL: Int64 = 0
        package var keys: [[UInt8]] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.id = try cursor.int64(span, tag)
                case 3: self.ttl = try cursor.int64(span, tag)
                case 4: self.grantedTTL = try cursor.int64(span, tag)
                case 5: self.keys.append(try cursor.bytes(span, tag))
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, int64: self.id)
            size &+= FieldSize.of(0x18, int64: self.ttl)
            size &+= FieldSize.of(0x20, int64: self.grantedTTL)
            for value in self.keys { size &+= FieldSize.of(0x2a, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, int64: self.id)
            buffer.field(0x18, int64: self.ttl)
            buffer.field(0x20, int64: self.grantedTTL)
            for value in self.keys { buffer.field(0x2a, always: value) }
        }
        package static let schema = MessageSchema("header,ID,TTL,grantedTTL,keys", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .bytes, .repeated)])
    }
}
