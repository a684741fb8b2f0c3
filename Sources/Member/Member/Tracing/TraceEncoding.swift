import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdWire
import MemberFlags

/// Traced calls as OpenTelemetry's protocol has them (opentelemetry-proto, `ExportTraceServiceRequest`), with the attributes that etcd sends.
/// Only the encoding of the few fields that are needed: nothing of it is ever read here.
struct TraceEncoding {
    private let resource: Bytes
    private let names: [UInt8: (service: String, method: String)]

    init(_ settings: EtcdConfiguration.Tracing) {
        var resource = ByteBuffer()
        TraceEncoding.attribute(0x0A, "service.name", settings.serviceName, to: &resource)
        if !settings.instanceID.isEmpty { TraceEncoding.attribute(0x0A, "service.instance.id", settings.instanceID, to: &resource) }
        self.resource = Bytes(resource.freeze())
        names = Dictionary(uniqueKeysWithValues: GRPCMethod.allCases.map { ($0.rawValue, ($0.service.rawValue, $0.name)) })
    }

    func request(_ spans: [CallSpan]) -> Bytes {
        var scope = ByteBuffer()
        scope.field(0x0A, always: Release.name)
        scope.field(0x12, always: Release.version)
        var scopeSpans = ByteBuffer()
        scopeSpans.field(0x0A, always: scope.span)
        for span in spans { scopeSpans.field(0x12, always: encoded(span).span) }
        var resourceSpans = ByteBuffer()
        resourceSpans.field(0x0A, always: resource.span)
        resourceSpans.field(0x12, always: scopeSpans.span)
        var request = ByteBuffer()
        request.field(0x0A, always: resourceSpans.span)
        return Bytes(request.freeze())
    }

    private func encoded(_ span: CallSpan) -> ByteBuffer {
        var out = ByteBuffer()
        var id = ByteBuffer()
        id.append(bigEndian: span.context.traceHigh)
        id.append(bigEndian: span.context.traceLow)
        out.field(0x0A, always: id.span)
        TraceEncoding.id(0x12, span.context.span, to: &out)
        if span.context.parent != 0 { TraceEncoding.id(0x22, span.context.parent, to: &out) }
        let name = names[span.method] ?? ("unknown", "unknown")
        out.field(0x2A, always: name.service + "/" + name.method)
        let server: UInt64 = 2
        out.field(0x30, always: server)
        TraceEncoding.fixed(0x39, UInt64(bitPattern: span.begin), to: &out)
        TraceEncoding.fixed(0x41, UInt64(bitPattern: span.begin + span.duration.nanoseconds), to: &out)
        TraceEncoding.attribute(0x4A, "rpc.system", "grpc", to: &out)
        TraceEncoding.attribute(0x4A, "rpc.service", name.service, to: &out)
        TraceEncoding.attribute(0x4A, "rpc.method", name.method, to: &out)
        addClient(span.client.string, to: &out)
        TraceEncoding.attribute(0x4A, "rpc.grpc.status_code", UInt64(span.code), to: &out)
        if TraceEncoding.serverErrors.contains(span.code) {
            var status = ByteBuffer()
            let error: UInt64 = 2
            status.field(0x18, always: error)
            out.field(0x7A, always: status.span)
        }
        return out
    }

    /// Codes that are no fault of the client (OpenTelemetry, "Semantic conventions for gRPC").
    private static let serverErrors: Set = [2, 4, 12, 13, 14, 15]

    private func addClient(_ address: String, to out: inout ByteBuffer) {
        guard let colon = address.lastIndex(of: ":"), let port = UInt64(address[address.index(after: colon)...]) else { return }
        TraceEncoding.attribute(0x4A, "net.sock.peer.addr", address[..<colon].filter { $0 != "[" && $0 != "]" }, to: &out)
        TraceEncoding.attribute(0x4A, "net.sock.peer.port", port, to: &out)
    }

    // MARK: Fields

    private static func id(_ tag: UInt32, _ value: UInt64, to out: inout ByteBuffer) {
        var id = ByteBuffer()
        id.append(bigEndian: value)
        out.field(tag, always: id.span)
    }

    private static func fixed(_ tag: UInt32, _ value: UInt64, to out: inout ByteBuffer) {
        out.append(varint: UInt64(tag))
        out.append(littleEndian: value)
    }

    private static func attribute(_ tag: UInt32, _ key: String, _ text: String, to out: inout ByteBuffer) {
        var value = ByteBuffer()
        value.field(0x0A, always: text)
        attribute(tag, key, value, to: &out)
    }

    private static func attribute(_ tag: UInt32, _ key: String, _ number: UInt64, to out: inout ByteBuffer) {
        var value = ByteBuffer()
        value.field(0x18, always: number)
        attribute(tag, key, value, to: &out)
    }

    private static func attribute(_ tag: UInt32, _ key: String, _ value: borrowing ByteBuffer, to out: inout ByteBuffer) {
        var pair = ByteBuffer()
        pair.field(0x0A, always: key)
        pair.field(0x12, always: value.span)
        out.field(tag, always: pair.span)
    }
}
