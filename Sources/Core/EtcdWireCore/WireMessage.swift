import EtcdBase

/// A protobuf message. Conformances are generated from Protos/*.proto by `wire-generator`.
///
/// A repeated scalar takes its last value, repeated sub-messages are merged, unknown fields are dropped, and invalid UTF-8 in
/// strings is repaired. Encoding writes known fields in ascending order of their numbers and is deterministic.
package protocol WireMessage: Sendable, Equatable {
    init()

    /// Reads fields up to the cursor's end into this message.
    mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError)

    /// The exact number of bytes that `encode` appends.
    var encodedSize: Int { get }

    /// Appends the encoded message. After `reserve(encodedSize)` this allocates nothing.
    func encode(into buffer: inout ByteBuffer)

    static var schema: MessageSchema { get }
}

extension WireMessage {
    package init(decoding span: RawSpan) throws(WireError) {
        self.init()
        var cursor = try FieldCursor(span)
        try merge(&cursor, span)
    }

    package init(decoding bytes: Bytes) throws(WireError) { try self.init(decoding: bytes.span) }

    package init(decoding bytes: [UInt8]) throws(WireError) { try unsafe self.init(decoding: bytes.span.bytes) }

    /// Decodes the part `range` of `span`, for a sub-message that a view left encoded.
    package init(decoding span: RawSpan, _ range: ByteRange) throws(WireError) { try self.init(decoding: span.subscripted(range)) }

    /// A message that `fill` has filled in.
    package static func with(_ fill: (inout Self) -> Void) -> Self {
        var message = Self()
        fill(&message)
        return message
    }

    /// The encoded message in its own block.
    package func encoded() -> Bytes {
        var buffer = ByteBuffer(capacity: encodedSize)
        encode(into: &buffer)
        return Bytes(buffer.freeze())
    }

    /// The message as protobuf JSON in the form of etcd's gateway: proto names, no fields with zero values, no white space.
    package func json() -> [UInt8] {
        var writer = JSONWriter()
        writer.value(self)
        return writer.text
    }

    /// Reads protobuf JSON: one object, surrounded only by white space.
    package init(json text: RawSpan) throws(JSONError) {
        var reader = try JSONReader(text)
        self = try reader.message()
        try reader.endOfDocument()
    }

    package init(json text: [UInt8]) throws(JSONError) { try unsafe self.init(json: text.span.bytes) }
}

/// An enumeration as in protobuf 3: values that are unknown to this release survive decoding and encoding.
@usableFromInline
package protocol OpenEnum: RawRepresentable, Hashable, Sendable, CustomStringConvertible where RawValue == Int32 {
    init(rawValue: Int32)
    /// All names, the value of each after it: "NONE=0,ASCEND=1".
    static var names: StaticString { get }
}

extension OpenEnum {
    /// The name, or the number of a value without one.
    @usableFromInline package var description: String { NameTable(Self.names).name(of: rawValue) ?? String(rawValue) }
}
