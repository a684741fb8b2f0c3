import EtcdBase

/// What a header field is to the server. HPACK's tables keep it, so that names are compared once and not with every request.
enum FieldKind: UInt8, Sendable {
    // Pseudo-header fields (RFC 9113 §8.3.1).
    case method, scheme, path, authority, unknownPseudo
    // Those with rules of their own in HTTP/2 (RFC 9113 §8.1.1, §8.2.2).
    case host, contentLength, te, ofConnection
    case contentType, timeout, encoding, token, authorization, clientAPIVersion, hasLeader, gatewayAccept
    case other
    /// The name has bytes that no name may have.
    case illegal

    private static let names: [(StaticString, FieldKind)] = [
        (":method", .method), (":scheme", .scheme), (":path", .path), (":authority", .authority), ("host", .host),
        ("content-length", .contentLength), ("te", .te), ("connection", .ofConnection), ("keep-alive", .ofConnection),
        ("proxy-connection", .ofConnection), ("transfer-encoding", .ofConnection), ("upgrade", .ofConnection), ("content-type", .contentType),
        ("grpc-timeout", .timeout), ("grpc-encoding", .encoding), ("token", .token), ("authorization", .authorization),
        ("client-api-version", .clientAPIVersion), ("hasleader", .hasLeader), ("grpcgateway-accept", .gatewayAccept),
    ]

    /// `name` in lower case.
    init(_ name: RawSpan) {
        for (known, kind) in Self.names where name.equals(known) {
            self = kind
            return
        }
        self = name.byteCount > 0 && name.byte(at: 0) == UInt8(ascii: ":") ? .unknownPseudo : .other
    }
}
