import EtcdBase
import EtcdHTTP
import EtcdWire

/// Finds a `GRPCMethod` by its path.
///
/// Looked up once per call: the candidates of the path's length are compared, which is at most four comparisons of memory
/// and no hashing.
package struct ServiceTable {
    private var byLength: [[(path: Bytes, route: GRPCRoute)]] = []
    private let services: Set<String>

    package init(_ methods: [GRPCMethod] = GRPCMethod.allCases) {
        services = Set(methods.map(\.service.rawValue))
        for method in methods {
            let path = Bytes(method.path)
            while byLength.count <= path.count { byLength.append([]) }
            byLength[path.count].append((path, method.kind == .unary ? .unary(method.rawValue) : .streaming(method.rawValue)))
        }
    }

    package func hasService(_ name: RawSpan) -> Bool { services.contains(String(decoding: name.array, as: UTF8.self)) }

    package func route(_ path: RawSpan) -> GRPCRoute {
        guard path.byteCount < byLength.count else { return .unimplemented }
        for candidate in byLength[path.byteCount] where candidate.path.span.equals(path) { return candidate.route }
        return .unimplemented
    }
}
