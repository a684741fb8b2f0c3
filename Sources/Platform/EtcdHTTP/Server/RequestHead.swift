import CEtcdSystem
import EtcdBase

/// The header fields of one request, in one buffer that is reused, and the positions of those that matter to the server.
package struct RequestHead: ~Copyable {
    struct Field {
        var name: ByteRange
        var value: ByteRange
    }

    /// What the server asks of every request. Plain data, so that it is emptied and copied at once.
    private struct Known {
        var fieldCount = 0
        var size = 0
        var method = ByteRange()
        var path = ByteRange()
        var authority = ByteRange()
        var contentType = ByteRange()
        var timeout = ByteRange()
        var encoding = ByteRange()
        var token = ByteRange()
        var authorization = ByteRange()
        var clientAPIVersion = ByteRange()
        var hasLeader = false
        /// A JSON gateway makes the call for a client of its own.
        var isFromGateway = false
        var hasLoginOfProxy = false
    }

    /// Each field has eight bytes with the lengths of its name and its value, and then both.
    private(set) var bytes = ByteBuffer()
    private var known = Known()
    var fieldCount: Int { known.fieldCount }
    /// Names, values and 32 for each field (RFC 9113 §6.5.2).
    var size: Int { known.size }
    var path: ByteRange { known.path }
    var timeout: ByteRange { known.timeout }
    var encoding: ByteRange { known.encoding }
    var clientAPIVersion: ByteRange { known.clientAPIVersion }
    var isGRPC = false
    /// The client asks to go over to a WebSocket. Then the method is GET, whatever the request stands for.
    package internal(set) var asksForWebSocket = false

    mutating func removeAll() {
        bytes.removeAll(keepingCapacity: bytes.capacity <= 1024)
        known = Known()
        isGRPC = false
        asksForWebSocket = false
    }

    /// Becomes the same as `other`, which is none that asks for a WebSocket. Requires an empty one.
    mutating func copy(_ other: borrowing RequestHead) {
        bytes.append(other.bytes.span)
        known = other.known
        isGRPC = other.isGRPC
    }

    /// `name` must be in lower case.
    mutating func add(name: RawSpan, value: RawSpan) {
        let start = begin(name.byteCount, value.byteCount)
        bytes.append(name)
        bytes.append(value)
        note(FieldKind(name), start, name.byteCount, value.byteCount)
    }

    /// `field`: name and value without anything between them.
    @inline(__always)
    mutating func add(_ kind: FieldKind, _ field: RawSpan, nameCount: Int) {
        let start = begin(nameCount, field.byteCount - nameCount)
        bytes.append(field)
        note(kind, start, nameCount, field.byteCount - nameCount)
    }

    /// Returns where the name goes.
    @inline(__always)
    private mutating func begin(_ nameCount: Int, _ valueCount: Int) -> Int {
        bytes.append(littleEndian: UInt64(nameCount) << 32 | UInt64(valueCount))
        return bytes.count
    }

    /// All fields in order, which only few requests need.
    var fields: [Field] {
        var fields: [Field] = []
        fields.reserveCapacity(fieldCount)
        var position = 0
        while position < bytes.count {
            let counts = bytes.span.loadLittleEndian64(at: position)
            let name = ByteRange(offset: position + 8, count: Int(counts >> 32))
            let value = ByteRange(offset: position + 8 + name.count, count: Int(counts & 0xFFFF_FFFF))
            fields.append(Field(name: name, value: value))
            position = Int(value.offset) + value.count
        }
        return fields
    }

    mutating func add(_ name: String, _ value: String) {
        let (name, value) = (Bytes(name), Bytes(value))
        add(name: name.span, value: value.span)
    }

    private mutating func note(_ kind: FieldKind, _ start: Int, _ nameCount: Int, _ valueCount: Int) {
        let value = ByteRange(offset: start + nameCount, count: valueCount)
        known.fieldCount += 1
        known.size += nameCount + valueCount + 32
        switch kind {
        case .method: known.method = value
        case .path: known.path = value
        case .authority: known.authority = value
        case .host: if known.authority.isEmpty { known.authority = value }
        case .contentType: known.contentType = value
        case .timeout: known.timeout = value
        case .encoding: known.encoding = value
        case .token: known.token = value
        case .authorization: known.authorization = value
        case .clientAPIVersion: known.clientAPIVersion = value
        case .hasLeader: known.hasLeader = span(value).equals("true")
        case .gatewayAccept: known.isFromGateway = true
        case .scheme, .unknownPseudo, .contentLength, .te, .ofConnection, .other, .illegal: break
        }
    }

    @_lifetime(borrow self)
    func span(_ range: ByteRange) -> RawSpan { bytes.span.subscripted(range) }

    func text(_ range: ByteRange) -> String {
        let part = span(range)
        return unsafe part.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) }
    }

    func metadata(deadline: Instant?) -> CallMetadata {
        metadata(deadline, token: login, clientAPIVersion: known.clientAPIVersion, hasLeader: known.hasLeader)
    }

    /// `Admission.hasLoginOfProxy`.
    var hasLoginOfProxy: Bool { known.hasLoginOfProxy }

    mutating func setLoginOfProxyAside() { (known.hasLoginOfProxy, known.authorization) = (true, ByteRange()) }

    /// Where the user's token is; empty without one.
    private var login: ByteRange { known.token.isEmpty ? known.authorization : known.token }

    private func metadata(_ deadline: Instant?, token: ByteRange, clientAPIVersion: ByteRange, hasLeader: Bool) -> CallMetadata {
        let base = unsafe bytes.span.withUnsafeBytes { unsafe $0 }
        var token = token
        if token.count > 7, span(token)._extracting(unchecked: 0, count: 7).equals("Bearer ") {
            token = ByteRange(offset: Int(token.offset) + 7, count: token.count - 7)
        }
        return unsafe CallMetadata(deadline: deadline, hasLeader: hasLeader, base: base, token: token, clientAPIVersion: clientAPIVersion)
    }

    /// The metadata of the call that a plain request stands for. As in etcd's gateway it comes from `Authorization`, and from
    /// `Grpc-Metadata-NAME` for each other NAME.
    func gatewayMetadata(deadline: Instant?) -> CallMetadata {
        var token = ByteRange()
        var version = ByteRange()
        var hasLeader = false
        for field in fields {
            switch field.name.count {
            case 19: if span(field.name).equals("grpc-metadata-token") { token = field.value }
            case 23: if span(field.name).equals("grpc-metadata-hasleader") { hasLeader = span(field.value).equals("true") }
            case 32: if span(field.name).equals("grpc-metadata-client-api-version") { version = field.value }
            default: break
            }
        }
        return metadata(deadline, token: token.isEmpty ? known.authorization : token, clientAPIVersion: version, hasLeader: hasLeader)
    }

    /// `application/grpc`, alone or followed by `+codec` or parameters.
    enum ContentType { case grpc, unknownGRPC, other }

    var contentKind: ContentType {
        let value = span(known.contentType)
        guard value.byteCount >= 16, value._extracting(unchecked: 0, count: 16).equals("application/grpc") else { return .other }
        guard value.byteCount > 16 else { return .grpc }
        let next = value.byte(at: 16)
        return next == UInt8(ascii: "+") || next == UInt8(ascii: ";") || next == UInt8(ascii: " ") ? .grpc : .unknownGRPC
    }

    var isFromGateway: Bool { known.isFromGateway }

    var isHEAD: Bool { span(known.method).equals("HEAD") }
    var isPOST: Bool { span(known.method).equals("POST") }

    func request(body: Bytes, isHTTP2: Bool) -> HTTPRequest {
        var headers: [(name: String, value: String)] = []
        headers.reserveCapacity(fieldCount)
        for field in fields where field.name.isEmpty || span(field.name).byte(at: 0) != UInt8(ascii: ":") {
            headers.append((text(field.name), text(field.value)))
        }
        let token = login.isEmpty ? Bytes() : Bytes(copying: metadata(deadline: nil).tokenBytes)
        return HTTPRequest(
            method: text(known.method), target: text(path), headers: headers, body: body, isHTTP2: isHTTP2, host: text(known.authority),
            token: token)
    }
}

/// What a `RequestGate` may see.
extension RequestHead {
    package var methodText: RawSpan {
        @_lifetime(borrow self)
        get { span(known.method) }
    }

    /// Path and query, percent-encoded.
    package var target: RawSpan {
        @_lifetime(borrow self)
        get { span(path) }
    }

    /// The Host field or :authority.
    package var host: RawSpan {
        @_lifetime(borrow self)
        get { span(known.authority) }
    }

    /// The value of the first field of that name (in lower case); nil without one.
    package func text(of name: StaticString) -> String? {
        for field in fields where field.name.count == name.utf8CodeUnitCount && span(field.name).equals(name) { return text(field.value) }
        return nil
    }
}

extension RawSpan {
    /// Whether the bytes are exactly this text.
    @inline(__always)
    package func equals(_ text: StaticString) -> Bool {
        guard byteCount == text.utf8CodeUnitCount else { return false }
        return unsafe withUnsafeBytes { unsafe memcmp($0.baseAddress!, text.utf8Start, text.utf8CodeUnitCount) == 0 }
    }
}
