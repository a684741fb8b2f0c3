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
        package static var jsonNames: StaticString { "namespace,prefix" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("namespace", bytes: self.namespace)
            json.field("prefix", bytes: self.prefix)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.namespace = value }
                case 1: if let value = try json.bytes() { self.prefix = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "namespace,prefix,separator,depth,order,limit,after,revision,serializable" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("namespace", bytes: self.namespace)
            json.field("prefix", bytes: self.prefix)
            json.field("separator", bytes: self.separator)
            json.field("depth", int64: self.depth)
            json.field("order", enumeration: self.order)
            json.field("limit", int64: self.limit)
            json.field("after", message: self.after)
            json.field("revision", int64: self.revision)
            json.field("serializable", bool: self.serializable)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.namespace = value }
                case 1: if let value = try json.bytes() { self.prefix = value }
                case 2: if let value = try json.bytes() { self.separator = value }
                case 3: if let value = try json.int64() { self.depth = value }
                case 4: if let value: Usagepb.ChildrenRequest.Order = try json.enumeration() { self.order = value }
                case 5: if let value = try json.int64() { self.limit = value }
                case 6: if let value: Usagepb.Child = try json.message() { self.after = value }
                case 7: if let value = try json.int64() { self.revision = value }
                case 8: if let value = try json.bool() { self.serializable = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "name,is_prefix|isPrefix,keys,size" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("name", bytes: self.name)
            json.field("is_prefix", bool: self.isPrefix)
            json.field("keys", int64: self.keys)
            json.field("size", int64: self.size)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.name = value }
                case 1: if let value = try json.bool() { self.isPrefix = value }
                case 2: if let value = try json.int64() { self.keys = value }
                case 3: if let value = try json.int64() { self.size = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "header,children,more,count,keys,size,revision,partial" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("header", message: self.header)
            json.field("children", list: self.children)
            json.field("more", bool: self.more)
            json.field("count", int64: self.count)
            json.field("keys", int64: self.keys)
            json.field("size", int64: self.size)
            json.field("revision", int64: self.revision)
            json.field("partial", bool: self.partial)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value: Etcdserverpb.ResponseHeader = try json.message() { self.header = value }
                case 1: try json.read(list: &self.children)
                case 2: if let value = try json.bool() { self.more = value }
                case 3: if let value = try json.int64() { self.count = value }
                case 4: if let value = try json.int64() { self.keys = value }
                case 5: if let value = try json.int64() { self.size = value }
                case 6: if let value = try json.int64() { self.revision = value }
                case 7: if let value = try json.bool() { self.partial = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "namespace,prefix,text,target,ignore_case|ignoreCase,limit,start,revision,serializable" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("namespace", bytes: self.namespace)
            json.field("prefix", bytes: self.prefix)
            json.field("text", bytes: self.text)
            json.field("target", enumeration: self.target)
            json.field("ignore_case", bool: self.ignoreCase)
            json.field("limit", int64: self.limit)
            json.field("start", bytes: self.start)
            json.field("revision", int64: self.revision)
            json.field("serializable", bool: self.serializable)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.namespace = value }
                case 1: if let value = try json.bytes() { self.prefix = value }
                case 2: if let value = try json.bytes() { self.text = value }
                case 3: if let value: Usagepb.SearchRequest.Target = try json.enumeration() { self.target = value }
                case 4: if let value = try json.bool() { self.ignoreCase = value }
                case 5: if let value = try json.int64() { self.limit = value }
                case 6: if let value = try json.bytes() { self.start = value }
                case 7: if let value = try json.int64() { self.revision = value }
                case 8: if let value = try json.bool() { self.serializable = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "key,in_key|inKey,in_value|inValue,mod_revision|modRevision,excerpt,excerpt_offset|excerptOffset,value_size|valueSize" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("key", bytes: self.key)
            json.field("in_key", bool: self.inKey)
            json.field("in_value", bool: self.inValue)
            json.field("mod_revision", int64: self.modRevision)
            json.field("excerpt", bytes: self.excerpt)
            json.field("excerpt_offset", int64: self.excerptOffset)
            json.field("value_size", int64: self.valueSize)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.key = value }
                case 1: if let value = try json.bool() { self.inKey = value }
                case 2: if let value = try json.bool() { self.inValue = value }
                case 3: if let value = try json.int64() { self.modRevision = value }
                case 4: if let value = try json.bytes() { self.excerpt = value }
                case 5: if let value = try json.int64() { self.excerptOffset = value }
                case 6: if let value = try json.int64() { self.valueSize = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "header,matches,next,searched,remaining,revision,partial" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("header", message: self.header)
            json.field("matches", list: self.matches)
            json.field("next", bytes: self.next)
            json.field("searched", int64: self.searched)
            json.field("remaining", int64: self.remaining)
            json.field("revision", int64: self.revision)
            json.field("partial", bool: self.partial)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value: Etcdserverpb.ResponseHeader = try json.message() { self.header = value }
                case 1: try json.read(list: &self.matches)
                case 2: if let value = try json.bytes() { self.next = value }
                case 3: if let value = try json.int64() { self.searched = value }
                case 4: if let value = try json.int64() { self.remaining = value }
                case 5: if let value = try json.int64() { self.revision = value }
                case 6: if let value = try json.bool() { self.partial = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "namespace,prefix,separator,depth,seconds,limit" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("namespace", bytes: self.namespace)
            json.field("prefix", bytes: self.prefix)
            json.field("separator", bytes: self.separator)
            json.field("depth", int64: self.depth)
            json.field("seconds", int64: self.seconds)
            json.field("limit", int64: self.limit)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.namespace = value }
                case 1: if let value = try json.bytes() { self.prefix = value }
                case 2: if let value = try json.bytes() { self.separator = value }
                case 3: if let value = try json.int64() { self.depth = value }
                case 4: if let value = try json.int64() { self.seconds = value }
                case 5: if let value = try json.int64() { self.limit = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "name,is_prefix|isPrefix,reads,writes,read_bytes|readBytes,write_bytes|writeBytes" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("name", bytes: self.name)
            json.field("is_prefix", bool: self.isPrefix)
            json.field("reads", int64: self.reads)
            json.field("writes", int64: self.writes)
            json.field("read_bytes", int64: self.readBytes)
            json.field("write_bytes", int64: self.writeBytes)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value = try json.bytes() { self.name = value }
                case 1: if let value = try json.bool() { self.isPrefix = value }
                case 2: if let value = try json.int64() { self.reads = value }
                case 3: if let value = try json.int64() { self.writes = value }
                case 4: if let value = try json.int64() { self.readBytes = value }
                case 5: if let value = try json.int64() { self.writeBytes = value }
                default: break
                }
            }
        }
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
        package static var jsonNames: StaticString { "header,prefixes,users,addresses,milliseconds,estimated,partial" }
        package func writeJSON(_ json: inout JSONWriter) {
            json.open()
            json.field("header", message: self.header)
            json.field("prefixes", list: self.prefixes)
            json.field("users", list: self.users)
            json.field("addresses", list: self.addresses)
            json.field("milliseconds", int64: self.milliseconds)
            json.field("estimated", bool: self.estimated)
            json.field("partial", bool: self.partial)
            json.close()
        }
        package mutating func readJSON(_ json: inout JSONReader) throws(JSONError) {
            try json.open()
            var seen: UInt64 = 0
            while let field = try json.next(Self.jsonNames, &seen) {
                switch field {
                case 0: if let value: Etcdserverpb.ResponseHeader = try json.message() { self.header = value }
                case 1: try json.read(list: &self.prefixes)
                case 2: try json.read(list: &self.users)
                case 3: try json.read(list: &self.addresses)
                case 4: if let value = try json.int64() { self.milliseconds = value }
                case 5: if let value = try json.bool() { self.estimated = value }
                case 6: if let value = try json.bool() { self.partial = value }
                default: break
                }
            }
        }
    }
}
