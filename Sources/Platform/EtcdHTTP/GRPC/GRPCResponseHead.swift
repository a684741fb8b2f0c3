import CEtcdNGHTTP2
import EtcdBase

/// The header fields of a response and its trailers, and the status that follows from them and from the way in which the stream
/// ended (PROTOCOL-HTTP2, "Responses" and "Errors").
///
/// Unlike in that specification, a response that breaks off without a status is Unavailable, like a broken connection. A load balancer that loses its
/// connection to the server keeps the client's connection, and only ends or resets the stream.
struct GRPCResponseHead {
    enum Closing {
        /// With an HTTP/2 error code.
        case stream(UInt32)
        /// The connection has ended, for this reason.
        case connection(String)
    }

    private var httpStatus = 0
    private var contentType = ""
    private var hasGRPCContent = false
    private var grpcStatus: Int?
    private var grpcMessage = ""
    private var metadata = GRPCMetadata()
    private var bytes = 0
    private var hasBegun = false

    var isGRPC: Bool { httpStatus == 200 && hasGRPCContent }

    /// False when all fields together are larger than allowed.
    mutating func add(_ name: RawSpan, _ value: RawSpan, bytesMax: Int) -> Bool {
        bytes += name.byteCount + value.byteCount
        guard bytes <= bytesMax else { return false }
        // Every answer has the first three, so no text is made of them.
        switch name.byteCount {
        case 7 where name.equals(":status"): httpStatus = value.decimal(digitsMax: 9) ?? 0
        case 11 where name.equals("grpc-status"): grpcStatus = value.decimal(digitsMax: 9) ?? GRPCCode.unknown
        case 12 where name.equals("content-type"):
            hasGRPCContent = value.byteCount >= 16 && value._extracting(unchecked: 0, count: 16).equals("application/grpc")
            if !hasGRPCContent { contentType = GRPCResponseHead.text(value) }
        case 12 where name.equals("grpc-message"): grpcMessage = String(decoding: PercentEncoding.decoded(value.array), as: UTF8.self)
        default: if !GRPCMetadata.isReserved(name) { metadata.append(GRPCResponseHead.text(name), GRPCResponseHead.text(value)) }
        }
        return true
    }

    private static func text(_ bytes: RawSpan) -> String { unsafe bytes.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) } }

    /// The head is complete. Returns its metadata if messages may follow; later fields are trailers.
    mutating func begin() -> GRPCMetadata? {
        guard isGRPC, !hasBegun else { return nil }
        hasBegun = true
        defer { metadata = GRPCMetadata() }
        return metadata
    }

    /// `isCutOff`: part of a message has come and not its end.
    func status(_ closing: Closing, isCutOff: Bool, wasSent: Bool) -> GRPCStatus {
        if let grpcStatus, !isCutOff || grpcStatus != GRPCCode.ok {
            return GRPCStatus(code: grpcStatus, message: grpcMessage, trailers: metadata)
        }
        switch closing {
        case .connection(let reason): return GRPCStatus(code: GRPCCode.unavailable, message: reason, mayHaveRun: wasSent)
        case .stream where grpcStatus != nil: return GRPCStatus(code: GRPCCode.internal, message: "unexpected EOF")
        // A load balancer may reset the stream after its error page. The page's HTTP status is the better explanation.
        case .stream(let code) where code != NGHTTP2_NO_ERROR.rawValue && (httpStatus == 0 || isGRPC): return reset(code)
        case .stream: break
        }
        guard httpStatus == 200 else {
            return GRPCStatus(
                code: GRPCResponseHead.code(httpStatus: httpStatus), message: "unexpected HTTP status code received from server: \(httpStatus)")
        }
        guard isGRPC else {
            return GRPCStatus(code: GRPCCode.unknown, message: "transport: received unexpected content-type \"\(contentType)\"")
        }
        return GRPCStatus(code: GRPCCode.unavailable, message: "server closed the stream without sending trailers")
    }

    /// The server does not process a refused stream (RFC 9113 §8.7), nor one beyond the last stream of a GOAWAY, which nghttp2 closes
    /// with the same code.
    private func reset(_ code: UInt32) -> GRPCStatus {
        let text = "stream terminated by RST_STREAM with error code: "
        return switch code {
        case NGHTTP2_REFUSED_STREAM.rawValue:
            GRPCStatus(code: GRPCCode.unavailable, message: text + "REFUSED_STREAM", mayHaveRun: false)
        case NGHTTP2_CANCEL.rawValue: GRPCStatus(code: GRPCCode.unavailable, message: text + "CANCEL")
        // Before a response has begun, this code means that the server rejects the request's header fields.
        case NGHTTP2_INTERNAL_ERROR.rawValue where hasBegun: GRPCStatus(code: GRPCCode.unavailable, message: text + "INTERNAL_ERROR")
        case NGHTTP2_ENHANCE_YOUR_CALM.rawValue: GRPCStatus(code: GRPCCode.resourceExhausted, message: text + "ENHANCE_YOUR_CALM")
        case NGHTTP2_INADEQUATE_SECURITY.rawValue:
            GRPCStatus(code: GRPCCode.permissionDenied, message: text + "INADEQUATE_SECURITY")
        default: GRPCStatus(code: GRPCCode.internal, message: unsafe text + String(cString: nghttp2_http2_strerror(code)))
        }
    }

    /// gRPC's http-grpc-status-mapping
    private static func code(httpStatus: Int) -> Int {
        switch httpStatus {
        case 400: GRPCCode.internal
        case 401: GRPCCode.unauthenticated
        case 403: GRPCCode.permissionDenied
        case 404: GRPCCode.unimplemented
        case 429, 502, 503, 504: GRPCCode.unavailable
        default: GRPCCode.unknown
        }
    }
}
