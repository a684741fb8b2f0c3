import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import Service

/// Tells clients and probes why a member has not started yet. Start-up thread.
final class WaitNotice: GRPCService {
    private let reason: String
    private var server: HTTPServer?

    init(_ reason: String) { self.reason = reason }

    func serve(_ listeners: [Listener], on loop: EventLoop) throws {
        let refusal: HTTPRoute = HTTPRoute("/*", methods: []) { [reason] _, reply in reply.sendText(503, reason + "\n") }
        // The alerts on a member that does not serve use these metrics.
        let registry: MetricsRegistry = MetricsRegistry()
        _ = registry.gauge("etcd_server_has_leader", help: "0 until this member has started.")
        _ = registry.counter("etcd_server_proposals_failed_total", help: "0 until this member has started.")
        registry.gauge("etcd_swift_waits_without_data", help: "1 while this member has no data and waits. A member that has started lacks it.").set(1)
        let pages: PageService = PageService(HTTPRoute.standard(registry) { [reason] in reason } + [refusal])
        let server: HTTPServer = HTTPServer(loop: loop, limits: .forScrapers(connections: 256), group: ServerGroup(), grpc: self, http: pages)
        pages.server = server
        self.server = server
        for listener in listeners { try server.serve(listener) }
    }

    var isServing: Bool { server != nil }

    func shutDown() {
        server?.shutDown()
        server = nil
    }

    func route(_ path: RawSpan) -> GRPCRoute { .streaming(0) }
    func hasService(_ name: RawSpan) -> Bool { true }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        server?.fail(stream, code: GRPCCode.unavailable, message: "etcdserver: " + reason)
    }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {}
    func streamMessage(_ stream: StreamHandle, message: RawSpan) {}
    func streamHalfClosed(_ stream: StreamHandle) {}
    func streamClosed(_ stream: StreamHandle) {}
    func streamWritable(_ stream: StreamHandle) {}
}
