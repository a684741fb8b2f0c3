// Generated from the .proto files by wire-generator; `make generate` updates it.
import EtcdBase
import EtcdWireCore

extension Grpchealth {
    package struct HealthCheckRequest: WireMessage {
        package var service: String = ""
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.service = try cursor.string(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.service)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.service)
        }
        package static let schema = MessageSchema("service", [MessageSchema.Field(1, .string)])
    }
}

extension Grpchealth {
    @usableFromInline
    package struct HealthCheckResponse: WireMessage {
        package var status: Grpchealth.HealthCheckResponse.ServingStatus = Grpchealth.HealthCheckResponse.ServingStatus()
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.status = try cursor.enumeration(span, tag)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0x8, enumeration: self.status)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0x8, enumeration: self.status)
        }
        package static let schema = MessageSchema("status", [MessageSchema.Field(1, .enumeration(names: Grpchealth.HealthCheckResponse.ServingStatus.names))])
    }
}

extension Grpchealth.HealthCheckResponse {
    @frozen @usableFromInline
    package struct ServingStatus: OpenEnum {
        @usableFromInline package var rawValue: Int32
        @inlinable package init(rawValue: Int32) { self.rawValue = rawValue }
        @inlinable package init() { self.init(rawValue: 0) }
        @inlinable package static var unknown: ServingStatus { ServingStatus(rawValue: 0) }
        @inlinable package static var serving: ServingStatus { ServingStatus(rawValue: 1) }
        @inlinable package static var notServing: ServingStatus { ServingStatus(rawValue: 2) }
        @inlinable package static var serviceUnknown: ServingStatus { ServingStatus(rawValue: 3) }
        @usableFromInline package static var names: StaticString { "UNKNOWN=0,SERVING=1,NOT_SERVING=2,SERVICE_UNKNOWN=3" }
    }
}

extension Grpchealth {
    package struct HealthListRequest: FieldlessMessage {
        package init() {}
    }
}

extension Grpchealth {
    package struct HealthListResponse: WireMessage {
        package var statuses: [Grpchealth.HealthListResponse.StatusesEntry] = []
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: try cursor.message(span, tag, appendingTo: &self.statuses)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            for value in self.statuses { size &+= FieldSize.of(0xa, always: value) }
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            for value in self.statuses { buffer.field(0xa, always: value) }
        }
        package static let schema = MessageSchema("statuses", [MessageSchema.Field(1, .message(Grpchealth.HealthListResponse.StatusesEntry.self), .repeated)])
    }
}

extension Grpchealth.HealthListResponse {
    package struct StatusesEntry: WireMessage {
        package var key: String = ""
        package var value: Grpchealth.HealthCheckResponse?
        package init() {}
        package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError) {
            while !cursor.isAtEnd {
                let tag = try cursor.tag(span)
                switch tag.number {
                case 1: self.key = try cursor.string(span, tag)
                case 2: try cursor.message(span, tag, into: &self.value)
                default: try cursor.skip(span, tag)
                }
            }
        }
        package var encodedSize: Int {
            var size = 0
            size &+= FieldSize.of(0xa, string: self.key)
            size &+= FieldSize.of(0x12, message: self.value)
            return size
        }
        package func encode(into buffer: inout ByteBuffer) {
            buffer.field(0xa, string: self.key)
            buffer.field(0x12, message: self.value)
        }
        package static let schema = MessageSchema("key,value", [MessageSchema.Field(1, .string), MessageSchema.Field(2, .message(Grpchealth.HealthCheckResponse.self), .explicit)])
    }
}
