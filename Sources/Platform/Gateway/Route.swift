import EtcdBase
import EtcdHTTP
import EtcdWire

/// A path of the gateway and the gRPC call behind it.
struct Route {
    /// After "/v3/".
    let path: String
    let method: GRPCMethod
    /// The method's path.
    let call: Bytes
    /// If it is bidirectional, the body is a sequence of JSON objects, each a request.
    let kind: GRPCMethod.Kind
    let messages: (request: any WireMessage.Type, response: any WireMessage.Type)
    let fields: ResponseFields

    static func all() -> [Route] {
        let fields = ResponseFields([("Content-Type", "application/json"), ("Grpc-Metadata-Content-Type", "application/grpc")])
        return GRPCMethod.allCases.flatMap { method in
            method.jsonPaths.map {
                Route(path: $0, method: method, call: Bytes(method.path), kind: method.kind, messages: method.messages, fields: fields)
            }
        }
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
