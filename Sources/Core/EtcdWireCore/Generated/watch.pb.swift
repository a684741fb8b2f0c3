// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase

extension Etcdserverpb {
    package struct WatchCancelRequest: WireMessage {
        package var watchID: Int64 = 0
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.watchID = try cursor.int64(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, int64: self.watchID)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, int64: self.watchID)
        }
        package static let schema = MessageSchema("watch_id|watchId", [MessageSchema.Field(1, .int64)])
    }
}

extension Etcdserverpb {
    @usableFromInline
    package struct WatchCreateRequest: WireMessage {
        package var key: [UInt8] = []
        package var rangeEnd: [UInt8] = []
        package var startRevision: Int64 = 0
        package var progressNotify: Bool = false
        package var filters: [Etcdserverpb.WatchCreateRequest.FilterType] = []
        package var prevKv: Bool = false
        package var watchID: Int64 = 0
        package var fragment: Bool = false
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.key = try cursor.bytes(span, tag)
                case 2: self.rangeEnd = try cursor.bytes(span, tag)
                case 3: self.startRevision = try cursor.int64(span, tag)
                case 4: self.progressNotify = try cursor.bool(span, tag)
                case 5: try cursor.enumerations(span, tag, into: &self.filters)
                case 6: self.prevKv = try cursor.bool(span, tag)
                case 7: self.watchID = try cursor.int64(span, tag)
                case 8: self.fragment = try cursor.bool(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, bytes: self.key)
            size &+= FieldSize.of(0x12, bytes: self.rangeEnd)
            size &+= FieldSize.of(0x18, int64: self.startRevision)
            size &+= FieldSize.of(0x20, bool: self.progressNotify)
            size &+= FieldSize.of(0x2a, packed: self.filters.map { UInt64(bitPattern: Int64($0.rawValue)) })
            size &+= FieldSize.of(0x30, bool: self.prevKv)
            size &+= FieldSize.of(0x38, int64: self.watchID)
            size &+= FieldSize.of(0x40, bool: self.fragment)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, bytes: self.key)
            buffer.field(0x12, bytes: self.rangeEnd)
            buffer.field(0x18, int64: self.startRevision)
            buffer.field(0x20, bool: self.progressNotify)
            buffer.field(0x2a, packed: self.filters.map { UInt64(bitPattern: Int64($0.rawValue)) })
            buffer.field(0x30, bool: self.prevKv)
            buffer.field(0x38, int64: self.watchID)
            buffer.field(0x40, bool: self.fragment)
        }
        package static let schema = MessageSchema("key,range_end|rangeEnd,start_revision|startRevision,progress_notify|progressNotify,filters,prev_kv|prevKv,watch_id|watchId,fragment", [MessageSchema.Field(1, .bytes), MessageSchema.Field(2, .bytes), MessageSchema.Field(3, .int64), MessageSchema.Field(4, .bool), MessageSchema.Field(5, .enumeration(names: Etcdserverpb.WatchCreateRequest.FilterType.names), .packed), MessageSchema.Field(6, .bool), MessageSchema.Field(7, .int64), MessageSchema.Field(8, .bool)])
    }
}

extension Etcdserverpb.WatchCreateRequest {
    @frozen @usableFromInline
    package struct FilterType: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var noput: FilterType { FilterType(rawValue: 0) }
        @inlinable package static var nodelete: FilterType { FilterType(rawValue: 1) }
        @usableFromInline package static var names: StaticString { "NOPUT=0,NODELETE=1" }
    }
}

extension Etcdserverpb {
    package struct WatchProgressRequest: FieldlessMessage {
        package init() {}
    }
}

extension Etcdserverpb {
    package struct WatchRequest: WireMessage {
        package var requestUnion: RequestUnion?
        package enum RequestUnion: Sendable, Equatable {
            case createRequest(Etcdserverpb.WatchCreateRequest)
            case cancelRequest(Etcdserverpb.WatchCancelRequest)
            case progressRequest(Etcdserverpb.WatchProgressRequest)
        }
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1:
                    var value = Etcdserverpb.WatchCreateRequest()
                    if case .createRequest(let present)? = self.requestUnion { (value, self.requestUnion) = (present, nil) }
                    try cursor.message(span, tag, into: &value)
                    self.requestUnion = .createRequest(value)
                case 2:
                    var value = Etcdserverpb.WatchCancelRequest()
                    if case .cancelRequest(let present)? = self.requestUnion { (value, self.requestUnion) = (present, nil) }
                    try cursor.message(span, tag, into: &value)
                    self.requestUnion = .cancelRequest(value)
                case 3:
                    var value = Etcdserverpb.WatchProgressRequest()
                    if case .progressRequest(let present)? = self.requestUnion { (value, self.requestUnion) = (present, nil) }
                    try cursor.message(span, tag, into: &value)
                    self.requestUnion = .progressRequest(value)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            if case .createRequest(let value)? = self.requestUnion { size &+= FieldSize.of(0xa, always: value) }
            if case .cancelRequest(let value)? = self.requestUnion { size &+= FieldSize.of(0x12, always: value) }
            if case .progressRequest(let value)? = self.requestUnion { size &+= FieldSize.of(0x1a, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            if case .createRequest(let value)? = self.requestUnion { buffer.field(0xa, always: value) }
            if case .cancelRequest(let value)? = self.requestUnion { buffer.field(0x12, always: value) }
            if case .progressRequest(let value)? = self.requestUnion { buffer.field(0x1a, always: value) }
        }
        package static let schema = MessageSchema("create_request|createRequest,cancel_request|cancelRequest,progress_request|progressRequest", [MessageSchema.Field(1, .message(Etcdserverpb.WatchCreateRequest.self), .oneof), MessageSchema.Field(2, .message(Etcdserverpb.WatchCancelRequest.self), .oneof), MessageSchema.Field(3, .message(Etcdserverpb.WatchProgressRequest.self), .oneof)])
    }
}

extension Etcdserverpb {
    package struct WatchResponse: WireMessage {
        package var header: Etcdserverpb.ResponseHeader?
        package var watchID: Int64 = 0
        package var created: Bool = false
        package var canceled: Bool = false
        package var compactRevision: Int64 = 0
        package var cancelReason: String = ""
        package var fragment: Bool = false
        package var events: [Mvccpb.Event] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, into: &self.header)
                case 2: self.watchID = try cursor.int64(span, tag)
                case 3: self.created = try cursor.bool(span, tag)
                case 4: self.canceled = try cursor.bool(span, tag)
                case 5: self.compactRevision = try cursor.int64(span, tag)
                case 6: self.cancelReason = try cursor.string(span, tag)
                case 7: self.fragment = try cursor.bool(span, tag)
                case 11: try cursor.message(span, tag, appendingTo: &self.events)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, message: self.header)
            size &+= FieldSize.of(0x10, int64: self.watchID)
            size &+= FieldSize.of(0x18, bool: self.created)
            size &+= FieldSize.of(0x20, bool: self.canceled)
            size &+= FieldSize.of(0x28, int64: self.compactRevision)
            size &+= FieldSize.of(0x32, string: self.cancelReason)
            size &+= FieldSize.of(0x38, bool: self.fragment)
            for value in self.events { size &+= FieldSize.of(0x5a, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, message: self.header)
            buffer.field(0x10, int64: self.watchID)
            buffer.field(0x18, bool: self.created)
            buffer.field(0x20, bool: self.canceled)
            buffer.field(0x28, int64: self.compactRevision)
            buffer.field(0x32, string: self.cancelReason)
            buffer.field(0x38, bool: self.fragment)
            for value in self.events { buffer.field(0x5a, always: value) }
        }
        package static let schema = MessageSchema("header,watch_id|watchId,created,canceled,compact_revision|compactRevision,cancel_reason|cancelReason,fragment,events", [MessageSchema.Field(1, .message(Etcdserverpb.ResponseHeader.self), .explicit), MessageSchema.Field(2, .int64), MessageSchema.Field(3, .bool), MessageSchema.Field(4, .bool), MessageSchema.Field(5, .int64), MessageSchema.Field(6, .string), MessageSchema.Field(7, .bool), MessageSchema.Field(11, .message(Mvccpb.Event.self), .repeated)])
    }
}
