import EtcdBase
import EtcdHTTP
import EtcdWire

/// A path of the gateway and the gRPC call behind it.
struct Route {
    /// Between a call's JSON and its messages.
    struct Codec {
        let readRequest: (RawSpan, _ bytesAreText: Bool, inout ByteBuffer) throws(JSONError) -> Void
        let writeResponse: (RawSpan, inout JSONWriter) throws(WireError) -> Void
    }

    /// After "/v3/".
    let path: String
    let method: GRPCMethod
    /// The method's path.
    let call: Bytes
    /// If it is bidirectional, the body is a sequence of JSON objects, each a request.
    let kind: GRPCMethod.Kind
    let codec: Codec
    let fields: ResponseFields

    static func all() -> [Route] {
        let fields = ResponseFields([("Content-Type", "application/json"), ("Grpc-Metadata-Content-Type", "application/grpc")])
        return GRPCMethod.allCases.flatMap { method in
            let (request, response) = method.messages
            let codec = Codec(request, response)
            return method.jsonPaths.map { Route(path: $0, method: method, call: Bytes(method.path), kind: method.kind, codec: codec, fields: fields) }
        }
    }
}

extension Route.Codec {
    init<Request: WireMessage, Response: WireMessage>(_ request: Request.Type, _ response: Response.Type) {
        readRequest = { (text, bytesAreText, message) throws(JSONError) in
            // What follows the object is ignored, as in etcd.
            var position = 0
            let request = try Request(json: text, at: &position, bytesAreText: bytesAreText)
            message.reserve(request.encodedSize)
            request.encode(into: &message)
        }
        writeResponse = { (message, json) throws(WireError) in try Response(decoding: message).writeJSON(&json) }
    }
}

/// The routes, found by path.
struct RouteTable {
    /// The translations of one route's calls. A class, because every request asks for one: a copy of the route would count ten references.
    final class Calls {
        let route: Route
        private let shared: (base64: JSONCall, text: JSONCall)

        init(_ route: Route, _ long: LongTranslations) {
            self.route = route
            shared = (JSONCall(route, bytesAreText: false, long), JSONCall(route, bytesAreText: true, long))
        }

        func translation(bytesAreText: Bool) -> JSONCall {
            switch route.kind {
            case .unary: break
            // A snapshot is no text, whatever its pieces look like.
            case .serverStream(.snapshot):
                return JSONCall(route, bytesAreText: false, shared.text.longTranslations)
            case .serverStream, .bidirectional: return JSONCall(route, bytesAreText: bytesAreText, shared.text.longTranslations)
            }
            return bytesAreText ? shared.text : shared.base64
        }
    }

    /// By the length of the path: few have the same.
    private var byLength: [[(path: Bytes, calls: Calls)]] = []

    init() {
        let long = LongTranslations()
        for route in Route.all() {
            let path = Bytes(route.path)
            while byLength.count <= path.count { byLength.append([]) }
            byLength[path.count].append((path, Calls(route, long)))
        }
    }

    /// What follows "/v3/" or "/v3beta/" in the target, without the query; nil for other targets.
    @_lifetime(copy target)
    static func name(_ target: RawSpan) -> RawSpan? {
        var end = 0
        while end < target.byteCount, target.byte(at: end) != UInt8(ascii: "?") { end += 1 }
        if end >= 4, target._extracting(unchecked: 0, count: 4).equals("/v3/") { return target._extracting(unchecked: 4, count: end - 4) }
        if end >= 8, target._extracting(unchecked: 0, count: 8).equals("/v3beta/") { return target._extracting(unchecked: 8, count: end - 8) }
        return nil
    }

    func calls(_ name: RawSpan) -> Calls? {
        guard name.byteCount < byLength.count else { return nil }
        return byLength[name.byteCount].first { $0.path.span.equals(name) }?.calls
    }
}
