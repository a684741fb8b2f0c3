import EtcdBase
import EtcdWire

/// Checks whether a request that changes keys has its canonical encoding, and produces that encoding. Pure functions.
///
/// Protobuf has many valid encodings of one message, and decoders disagree about some of them. For example, upstream etcd reads a `range_end` that is
/// present but empty as "this key and all later keys". Upstream encodes each request again before it logs it, so its members only meet the canonical
/// encoding: known fields in ascending order, each singular field once, no default value outside a oneof, and varints of minimal length.
package enum RequestEncoding {
    /// The messages of kv.proto that occur in such a request.
    package enum Message {
        case put, deleteRange, txn
        case range, compare, operation
    }

    private enum Field {
        /// A singular field, which is left out if it has its default value.
        case plain
        /// A case of the message's oneof. It has a `Message` unless it is a number or bytes.
        case oneof(Message?)
        case repeated(Message)
    }

    /// Returns nil for an unknown field.
    @inline(__always)
    private static func field(_ number: UInt32, of message: Message) -> Field? {
        switch (message, number) {
        case (.put, 1...6), (.deleteRange, 1...3), (.range, 1...13), (.compare, 1...3), (.compare, 64): .plain
        case (.compare, 4...8): .oneof(nil)
        case (.txn, 1): .repeated(.compare)
        case (.txn, 2...3): .repeated(.operation)
        case (.operation, 1): .oneof(.range)
        case (.operation, 2): .oneof(.put)
        case (.operation, 3): .oneof(.deleteRange)
        case (.operation, 4): .oneof(.txn)
        default: nil
        }
    }

    /// Allocates nothing. Returns false for bytes that cannot be decoded.
    package static func isCanonical(_ bytes: RawSpan, as message: Message) -> Bool {
        do throws(WireError) { return try isCanonical(FieldCursor(bytes), in: bytes, as: message) } catch { return false }
    }

    private static func isCanonical(_ fields: FieldCursor, in bytes: RawSpan, as message: Message) throws(WireError) -> Bool {
        var cursor: FieldCursor = fields
        var lastNumber: UInt32 = 0
        var hasOneof: Bool = false
        while !cursor.isAtEnd {
            let tag: FieldTag = try cursor.tag(bytes)
            guard let field = field(tag.number, of: message), endsMinimalVarint(cursor.position, in: bytes) else { return false }
            // The value of a number, or the length of the content.
            var ahead: FieldCursor = cursor
            let value: UInt64 = try ahead.varint(bytes)
            guard ahead.position == cursor.position &+ 1 || endsMinimalVarint(ahead.position, in: bytes) else { return false }
            var content: Message?
            switch field {
            case .plain:
                guard tag.number > lastNumber, value != 0 else { return false }
            case .oneof(let inner):
                guard tag.number > lastNumber, !hasOneof else { return false }
                hasOneof = true
                content = inner
            case .repeated(let inner):
                guard tag.number >= lastNumber else { return false }
                content = inner
            }
            lastNumber = tag.number
            if content == nil, tag.type == varintType {
                cursor = ahead
                continue
            }
            let range: ByteRange = try cursor.range(bytes, tag)
            if let content, try !isCanonical(cursor.nested(range), in: bytes, as: content) { return false }
        }
        return true
    }

    private static var varintType: UInt8 { 0 }

    /// A varint of several bytes is longer than necessary if its last byte is zero.
    @inline(__always)
    private static func endsMinimalVarint(_ end: Int, in bytes: RawSpan) -> Bool { bytes.byte(at: end &- 1) != 0 }

    /// Returns the canonical encoding of the request that the store would read from `bytes`.
    package static func canonical(_ bytes: RawSpan, as message: Message) throws(WireError) -> Bytes {
        switch message {
        case .put: return try Etcdserverpb.PutRequest(decoding: bytes).encoded()
        case .deleteRange: return try Etcdserverpb.DeleteRangeRequest(decoding: bytes).encoded()
        case .txn: return try txn(FieldCursor(bytes), in: bytes).encoded()
        case .range, .compare, .operation: preconditionFailure("\(message) is only a part of a request")
        }
    }

    /// Differs from the generated decoder only in `operation`.
    private static func txn(_ fields: FieldCursor, in bytes: RawSpan) throws(WireError) -> Etcdserverpb.TxnRequest {
        var request = Etcdserverpb.TxnRequest()
        var cursor: FieldCursor = fields
        while !cursor.isAtEnd {
            let tag: FieldTag = try cursor.tag(bytes)
            guard field(tag.number, of: .txn) != nil else {
                try cursor.skip(bytes, tag)
                continue
            }
            let content: ByteRange = try cursor.range(bytes, tag)
            switch tag.number {
            case 1: request.compare.append(try Etcdserverpb.Compare(decoding: bytes, content))
            case 2: request.success.append(try operation(cursor.nested(content), in: bytes))
            default: request.failure.append(try operation(cursor.nested(content), in: bytes))
            }
        }
        return request
    }

    /// If an operation has its request in several parts, `TxnPlan` and etcd 3.5 use only the last part. The generated decoder would merge the parts.
    private static func operation(_ fields: FieldCursor, in bytes: RawSpan) throws(WireError) -> Etcdserverpb.RequestOp {
        var operation = Etcdserverpb.RequestOp()
        var cursor: FieldCursor = fields
        while !cursor.isAtEnd {
            let tag: FieldTag = try cursor.tag(bytes)
            switch tag.number {
            case 1: operation.request = .requestRange(try .init(decoding: bytes, cursor.range(bytes, tag)))
            case 2: operation.request = .requestPut(try .init(decoding: bytes, cursor.range(bytes, tag)))
            case 3: operation.request = .requestDeleteRange(try .init(decoding: bytes, cursor.range(bytes, tag)))
            case 4:
                let content: ByteRange = try cursor.range(bytes, tag)
                operation.request = .requestTxn(try txn(cursor.nested(content), in: bytes))
            default: try cursor.skip(bytes, tag)
            }
        }
        return operation
    }
}
