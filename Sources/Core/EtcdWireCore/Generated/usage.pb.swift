// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Usagepb {
    package struct Scope: WireMessage {
        package var namespace: [UInt8] = []
        package var prefix: [UInt8] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.namespace = try cursor.bytes(span, tag)
                case 2: self.prefix = try cursor.bytes(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.namespace)
            size &+= FieldSize.of(0x12, bytes: self.prefix)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.namespace)
            buffer.field(0x12, bytes: self.prefix)
        }
        package static let schema = MessageSchema("namespace,prefix", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes)])
    }
}

extension Usagepb {
    @usableFromInline
    package struct ChildrenRequest: WireMessage {
        package var namespace: [UInt8] = []
        package var prefix: [UInt8] = []
        package var separator: [UInt8] = []
        package var depth: Int64 = 0
        package var order: Usagepb.ChildrenRequest.Order = Usagepb.ChildrenRequest.Order()
        package var limit: Int64 = 0
        package var after: Usagepb.Child?
        package var revision: Int64 = 0
        package var serializable: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.namespace = try cursor.bytes(span, tag)
                case 2: self.prefix = try cursor.bytes(span, tag)
                case 3: self.separator = try cursor.bytes(span, tag)
                case 4: self.depth = try cursor.int64(span, tag)
                case 5: self.order = try cursor.enumeration(span, tag)
                case 6: self.limit = try cursor.int64(span, tag)
                case 7: try cursor.message(span, tag, into: &self.after)
                case 8: self.revision = try cursor.int64(span, tag)
                case 9: self.serializable = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.namespace)
            size &+= FieldSize.of(0x12, bytes: self.prefix)
            size &+= FieldSize.of(0x1a, bytes: self.separator)
            size &+= FieldSize.of(0x20, int64: self.depth)
            size &+= FieldSize.of(0x28, enumeration: self.order)
            size &+= FieldSize.of(0x30, int64: self.limit)
            size &+= FieldSize.of(0x3a, message: self.after)
            size &+= FieldSize.of(0x40, int64: self.revision)
            size &+= FieldSize.of(0x48, bool: self.serializable)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.namespace)
            buffer.field(0x12, bytes: self.prefix)
            buffer.field(0x1a, bytes: self.separator)
            buffer.field(0x20, int64: self.depth)
            buffer.field(0x28, enumeration: self.order)
            buffer.field(0x30, int64: self.limit)
            buffer.field(0x3a, message: self.after)
            buffer.field(0x40, int64: self.revision)
            buffer.field(0x48, bool: self.serializable)
        }
        package static let schema = MessageSchema("namespace,prefix,separator,depth,order,limit,after,revision,serializable", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .bytes), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .enumeration(names: Usagepb.ChildrenRequest.Order.names)), MessageSchema.Field(6, .int64), MessageSchema.Field(7, .message(Usagepb.Child.self), .explicit), MessageSchema.Field(8, .int64), MessageSchema.Field(9, .bool)])
    }
}

extension Usagepb.ChildrenRequest {
    @frozen @usableFromInline
    package struct Order: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var bytes: Order { Order(rawValue: 0) }
        @inlinable package static var keys: Order { Order(rawValue: 1) }
        @inlinable package static var name: Order { Order(rawValue: 2) }
        @inlinable package static var history: Order { Order(rawValue: 3) }
        @usableFromInline package static var names: StaticString { "BYTES=0,KEYS=1,NAME=2,HISTORY=3" }
    }
}

extension Usagepb {
    package struct Child: WireMessage {
        package var name: [UInt8] = []
        package var isPrefix: Bool = false
        package var keys: Int64 = 0
        package var size: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: self.isPrefix = try cursor.bool(span, tag)
                case 3: self.keys = try cursor.int64(span, tag)
                case 4: self.size = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            size &+= FieldSize.of(0x10, bool: self.isPrefix)
            size &+= FieldSize.of(0x18, int64: self.keys)
            size &+= FieldSize.of(0x20, int64: self.size)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            buffer.field(0x10, bool: self.isPrefix)
            buffer.field(0x18, int64: self.keys)
            buffer.field(0x20, int64: self.size)
        }
        package static let schema = MessageSchema("name,is_prefix|isPrefix,keys,size", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bool), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64)])
    }
}

extension Usagepb {
    package struct ChildrenResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var children: [Usagepb.Child] = []
        package var more: Bool = false
        package var count: Int64 = 0
        package var keys: Int64 = 0
        package var size: Int64 = 0
        package var revision: Int64 = 0
        package var partial: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.children)
                case 3: self.more = try cursor.bool(span, tag)
                case 4: self.count = try cursor.int64(span, tag)
                case 5: self.keys = try cursor.int64(span, tag)
                case 6: self.size = try cursor.int64(span, tag)
                case 7: self.revision = try cursor.int64(span, tag)
                case 8: self.partial = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.children { size &+= FieldSize.of(0x12, always: value) }
            size &+= FieldSize.of(0x18, bool: self.more)
            size &+= FieldSize.of(0x20, int64: self.count)
            size &+= FieldSize.of(0x28, int64: self.keys)
            size &+= FieldSize.of(0x30, int64: self.size)
            size &+= FieldSize.of(0x38, int64: self.revision)
            size &+= FieldSize.of(0x40, bool: self.partial)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.children { buffer.field(0x12, always: value) }
            buffer.field(0x18, bool: self.more)
            buffer.field(0x20, int64: self.count)
            buffer.field(0x28, int64: self.keys)
            buffer.field(0x30, int64: self.size)
            buffer.field(0x38, int64: self.revision)
            buffer.field(0x40, bool: self.partial)
        }
        package static let schema = MessageSchema("header,children,more,count,keys,size,revision,partial", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Usagepb.Child.self), .repeated), MessageSchema.Field(3, .bool), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .int64), MessageSchema.Field(7, .int64), MessageSchema.Field(8, .bool)])
    }
}

extension Usagepb {
    @usableFromInline
    package struct SearchRequest: WireMessage {
        package var namespace: [UInt8] = []
        package var prefix: [UInt8] = []
        package var text: [UInt8] = []
        package var target: Usagepb.SearchRequest.Target = Usagepb.SearchRequest.Target()
        package var ignoreCase: Bool = false
        package var limit: Int64 = 0
        package var start: [UInt8] = []
        package var revision: Int64 = 0
        package var serializable: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.namespace = try cursor.bytes(span, tag)
                case 2: self.prefix = try cursor.bytes(span, tag)
                case 3: self.text = try cursor.bytes(span, tag)
                case 4: self.target = try cursor.enumeration(span, tag)
                case 5: self.ignoreCase = try cursor.bool(span, tag)
                case 6: self.limit = try cursor.int64(span, tag)
                case 7: self.start = try cursor.bytes(span, tag)
                case 8: self.revision = try cursor.int64(span, tag)
                case 9: self.serializable = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.namespace)
            size &+= FieldSize.of(0x12, bytes: self.prefix)
            size &+= FieldSize.of(0x1a, bytes: self.text)
            size &+= FieldSize.of(0x20, enumeration: self.target)
            size &+= FieldSize.of(0x28, bool: self.ignoreCase)
            size &+= FieldSize.of(0x30, int64: self.limit)
            size &+= FieldSize.of(0x3a, bytes: self.start)
            size &+= FieldSize.of(0x40, int64: self.revision)
            size &+= FieldSize.of(0x48, bool: self.serializable)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.namespace)
            buffer.field(0x12, bytes: self.prefix)
            buffer.field(0x1a, bytes: self.text)
            buffer.field(0x20, enumeration: self.target)
            buffer.field(0x28, bool: self.ignoreCase)
            buffer.field(0x30, int64: self.limit)
            buffer.field(0x3a, bytes: self.start)
            buffer.field(0x40, int64: self.revision)
            buffer.field(0x48, bool: self.serializable)
        }
        package static let schema = MessageSchema("namespace,prefix,text,target,ignore_case|ignoreCase,limit,start,revision,serializable", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .bytes), MessageSchema.Field(4, .enumeration(names: Usagepb.SearchRequest.Target.names)), MessageSchema.Field(5, .bool), MessageSchema.Field(6, .int64), MessageSchema.Field(7, .bytes), MessageSchema.Field(8, .int64), MessageSchema.Field(9, .bool)])
    }
}

extension Usagepb.SearchRequest {
    @frozen @usableFromInline
    package struct Target: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var both: Target { Target(rawValue: 0) }
        @inlinable package static var keys: Target { Target(rawValue: 1) }
        @inlinable package static var values: Target { Target(rawValue: 2) }
        @usableFromInline package static var names: StaticString { "BOTH=0,KEYS=1,VALUES=2" }
    }
}

extension Usagepb {
    package struct Match: WireMessage {
        package var key: [UInt8] = []
        package var inKey: Bool = false
        package var inValue: Bool = false
        package var modRevision: Int64 = 0
        package var excerpt: [UInt8] = []
        package var excerptOffset: Int64 = 0
        package var valueSize: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.key = try cursor.bytes(span, tag)
                case 2: self.inKey = try cursor.bool(span, tag)
                case 3: self.inValue = try cursor.bool(span, tag)
                case 4: self.modRevision = try cursor.int64(span, tag)
                case 5: self.excerpt = try cursor.bytes(span, tag)
                case 6: self.excerptOffset = try cursor.int64(span, tag)
                case 7: self.valueSize = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.key)
            size &+= FieldSize.of(0x10, bool: self.inKey)
            size &+= FieldSize.of(0x18, bool: self.inValue)
            size &+= FieldSize.of(0x20, int64: self.modRevision)
            size &+= FieldSize.of(0x2a, bytes: self.excerpt)
            size &+= FieldSize.of(0x30, int64: self.excerptOffset)
            size &+= FieldSize.of(0x38, int64: self.valueSize)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.key)
            buffer.field(0x10, bool: self.inKey)
            buffer.field(0x18, bool: self.inValue)
            buffer.field(0x20, int64: self.modRevision)
            buffer.field(0x2a, bytes: self.excerpt)
            buffer.field(0x30, int64: self.excerptOffset)
            buffer.field(0x38, int64: self.valueSize)
        }
        package static let schema = MessageSchema("key,in_key|inKey,in_value|inValue,mod_revision|modRevision,excerpt,excerpt_offset|excerptOffset,value_size|valueSize", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bool), MessageSchema.Field(3, .bool), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .bytes), MessageSchema.Field(6, .int64), MessageSchema.Field(7, .int64)])
    }
}

extension Usagepb {
    package struct SearchResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var matches: [Usagepb.Match] = []
        package var next: [UInt8] = []
        package var searched: Int64 = 0
        package var remaining: Int64 = 0
        package var revision: Int64 = 0
        package var partial: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.matches)
                case 3: self.next = try cursor.bytes(span, tag)
                case 4: self.searched = try cursor.int64(span, tag)
                case 5: self.remaining = try cursor.int64(span, tag)
                case 6: self.revision = try cursor.int64(span, tag)
                case 7: self.partial = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.matches { size &+= FieldSize.of(0x12, always: value) }
            size &+= FieldSize.of(0x1a, bytes: self.next)
            size &+= FieldSize.of(0x20, int64: self.searched)
            size &+= FieldSize.of(0x28, int64: self.remaining)
            size &+= FieldSize.of(0x30, int64: self.revision)
            size &+= FieldSize.of(0x38, bool: self.partial)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.matches { buffer.field(0x12, always: value) }
            buffer.field(0x1a, bytes: self.next)
            buffer.field(0x20, int64: self.searched)
            buffer.field(0x28, int64: self.remaining)
            buffer.field(0x30, int64: self.revision)
            buffer.field(0x38, bool: self.partial)
        }
        package static let schema = MessageSchema("header,matches,next,searched,remaining,revision,partial", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Usagepb.Match.self), .repeated), MessageSchema.Field(3, .bytes), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .int64), MessageSchema.Field(7, .bool)])
    }
}

extension Usagepb {
    package struct TopRequest: WireMessage {
        package var namespace: [UInt8] = []
        package var prefix: [UInt8] = []
        package var separator: [UInt8] = []
        package var depth: Int64 = 0
        package var seconds: Int64 = 0
        package var limit: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.namespace = try cursor.bytes(span, tag)
                case 2: self.prefix = try cursor.bytes(span, tag)
                case 3: self.separator = try cursor.bytes(span, tag)
                case 4: self.depth = try cursor.int64(span, tag)
                case 5: self.seconds = try cursor.int64(span, tag)
                case 6: self.limit = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.namespace)
            size &+= FieldSize.of(0x12, bytes: self.prefix)
            size &+= FieldSize.of(0x1a, bytes: self.separator)
            size &+= FieldSize.of(0x20, int64: self.depth)
            size &+= FieldSize.of(0x28, int64: self.seconds)
            size &+= FieldSize.of(0x30, int64: self.limit)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.namespace)
            buffer.field(0x12, bytes: self.prefix)
            buffer.field(0x1a, bytes: self.separator)
            buffer.field(0x20, int64: self.depth)
            buffer.field(0x28, int64: self.seconds)
            buffer.field(0x30, int64: self.limit)
        }
        package static let schema = MessageSchema("namespace,prefix,separator,depth,seconds,limit", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .bytes), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .int64)])
    }
}

extension Usagepb {
    package struct Traffic: WireMessage {
        package var name: [UInt8] = []
        package var isPrefix: Bool = false
        package var reads: Int64 = 0
        package var writes: Int64 = 0
        package var readBytes: Int64 = 0
        package var writeBytes: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.name = try cursor.bytes(span, tag)
                case 2: self.isPrefix = try cursor.bool(span, tag)
                case 3: self.reads = try cursor.int64(span, tag)
                case 4: self.writes = try cursor.int64(span, tag)
                case 5: self.readBytes = try cursor.int64(span, tag)
                case 6: self.writeBytes = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.name)
            size &+= FieldSize.of(0x10, bool: self.isPrefix)
            size &+= FieldSize.of(0x18, int64: self.reads)
            size &+= FieldSize.of(0x20, int64: self.writes)
            size &+= FieldSize.of(0x28, int64: self.readBytes)
            size &+= FieldSize.of(0x30, int64: self.writeBytes)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.name)
            buffer.field(0x10, bool: self.isPrefix)
            buffer.field(0x18, int64: self.reads)
            buffer.field(0x20, int64: self.writes)
            buffer.field(0x28, int64: self.readBytes)
            buffer.field(0x30, int64: self.writeBytes)
        }
        package static let schema = MessageSchema("name,is_prefix|isPrefix,reads,writes,read_bytes|readBytes,write_bytes|writeBytes", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bool), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .int64), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .int64)])
    }
}

extension Usagepb {
    package struct TopResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var prefixes: [Usagepb.Traffic] = []
        package var users: [Usagepb.Traffic] = []
        package var addresses: [Usagepb.Traffic] = []
        package var milliseconds: Int64 = 0
        package var estimated: Bool = false
        package var partial: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: try cursor.message(span, tag, appendingTo: &self.prefixes)
                case 3: try cursor.message(span, tag, appendingTo: &self.users)
                case 4: try cursor.message(span, tag, appendingTo: &self.addresses)
                case 5: self.milliseconds = try cursor.int64(span, tag)
                case 6: self.estimated = try cursor.bool(span, tag)
                case 7: self.partial = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            for value in self.prefixes { size &+= FieldSize.of(0x12, always: value) }
            for value in self.users { size &+= FieldSize.of(0x1a, always: value) }
            for value in self.addresses { size &+= FieldSize.of(0x22, always: value) }
            size &+= FieldSize.of(0x28, int64: self.milliseconds)
            size &+= FieldSize.of(0x30, bool: self.estimated)
            size &+= FieldSize.of(0x38, bool: self.partial)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            for value in self.prefixes { buffer.field(0x12, always: value) }
            for value in self.users { buffer.field(0x1a, always: value) }
            for value in self.addresses { buffer.field(0x22, always: value) }
            buffer.field(0x28, int64: self.milliseconds)
            buffer.field(0x30, bool: self.estimated)
            buffer.field(0x38, bool: self.partial)
        }
        package static let schema = MessageSchema("header,prefixes,users,addresses,milliseconds,estimated,partial", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .message(Usagepb.Traffic.self), .repeated), MessageSchema.Field(3, .message(Usagepb.Traffic.self), .repeated), MessageSchema.Field(4, .message(Usagepb.Traffic.self), .repeated), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .bool), MessageSchema.Field(7, .bool)])
    }
}
