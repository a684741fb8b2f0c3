import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// The health check of `etcd grpc-proxy`: a linearizable read over gRPC. It succeeds under NOSPACE, and needs no HTTP port on the members.
///
/// Concurrent checks share one read. Loop's thread.
final class ReadHealthCheck {
    private let channel: Channel
    private let directory: MemberDirectory
    private let successes: Counter
    private let failures: Counter
    private var waiting: [(String?) -> Void] = []

    private static let timeout: Interval = .seconds(1)

    init(_ channel: Channel, _ directory: MemberDirectory, _ registry: MetricsRegistry) {
        self.channel = channel
        self.directory = directory
        successes = registry.counter("etcd_server_health_success", help: "Health checks in which the proxy could read from the cluster.")
        failures = registry.counter("etcd_server_health_failures", help: "Health checks in which the proxy could not read from the cluster.")
    }

    /// `done` gets the reason for a failure, or nil.
    func check(_ done: @escaping (String?) -> Void) {
        waiting.append(done)
        guard waiting.count == 1 else { return }
        let request = Etcdserverpb.RangeRequest.with {
            $0.key = Array("a".utf8)
            $0.countOnly = true
        }
        channel.unary(.range, request.encoded(), deadline: Clock.now + Self.timeout + channel.allowance) { [self] outcome in
            let reason: String? = fault(in: outcome)
            let checks: [(String?) -> Void] = waiting
            waiting = []
            (reason == nil ? successes : failures).add(UInt64(checks.count))
            for done in checks { done(reason) }
        }
    }

    private func fault(in outcome: Result<Bytes, GRPCStatus>) -> String? {
        guard case .failure(let status) = outcome else { return nil }
        // A member may reject an anonymous read before it has contacted a leader.
        let needsLogin: Bool = status.code == GRPCCode.permissionDenied || status.message == GRPCError.userEmpty.text
        return needsLogin && directory.members.contains(where: \.state.takesCalls) ? nil : "GET ERROR:" + status.message
    }
}
