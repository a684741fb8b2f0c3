import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Synchronization

/// gRPC calls of all client loops (metrics.tsv, `grpc_server_…`). Each loop counts its own; they are added up when they are asked for.
package final class CallMetrics: Sendable {
    private let isTiming: Bool
    private let loops = Mutex<[CallCounters]>([])

    private struct Method: Sendable {
        let method: UInt8
        let isUnary: Bool
        let labels: String
    }

    package init(_ registry: MetricsRegistry, isTiming: Bool) {
        self.isTiming = isTiming
        let methods = GRPCMethod.allCases.ordered { ($0.service.rawValue, $0.name) < ($1.service.rawValue, $1.name) }.map { call in
            Method(
                method: call.rawValue, isUnary: call.kind == .unary,
                labels: MetricsRegistry.text([("grpc_method", call.name), ("grpc_service", call.service.rawValue), ("grpc_type", call.kind.label)]))
        }
        func collect(
            _ name: String, _ help: String, _ kind: MetricsRegistry.Kind = .counter,
            _ add: @escaping @Sendable (Method, CallCounters.MethodCounts, inout MetricLines) -> Void
        ) {
            registry.collected("grpc_server_" + name, help: help, kind) { [self] lines in
                for method in methods { add(method, counts(of: method), &lines) }
            }
        }
        collect("started_total", "gRPC calls started by clients.") { $2.add($0.labels, Double($1.started)) }
        collect("msg_received_total", "Messages received in gRPC calls.") { $2.add($0.labels, Double($1.received)) }
        collect("msg_sent_total", "Messages sent in gRPC calls.") { $2.add($0.labels, Double($1.sent)) }
        // Codes that have not occurred are there too: a rate needs the 0 before the first error.
        let codes = (0..<CallCounters.codes).map { MetricsRegistry.text([("grpc_code", GRPCCode.name($0))]) + "," }
        collect("handled_total", "Completed gRPC calls, by status. Subtract them from the started calls to get the open calls.") {
            method, counts, lines in
            for (code, count) in zip(codes, counts.handled) { lines.add(code + method.labels, Double(count)) }
        }
        if isTiming {
            let bounds = CallCounters.durationBounds.map(\.seconds)
            collect("handling_seconds", "Duration of gRPC calls, from the request to the end of the response.", .histogram) { method, counts, lines in
                let total = counts.handled.reduce(0, +)
                lines.add(method.labels, bounds: bounds, counts: counts.durations, total: total, sum: Double(counts.nanoseconds) / 1e9)
            }
        }
        registerClients(registry)
        registerFailures(registry)
    }

    /// The counters of one more client loop.
    package func addLoop() -> CallCounters {
        let counters = CallCounters(isTiming: isTiming)
        loops.withLock { $0.append(counters) }
        return counters
    }

    private func counts(of method: Method) -> CallCounters.MethodCounts {
        var sum = CallCounters.MethodCounts()
        for loop in loops.withLock({ $0 }) { loop.add(method.method, isUnary: method.isUnary, to: &sum) }
        return sum
    }

    private func registerClients(_ registry: MetricsRegistry) {
        registry.collected(
            "etcd_server_client_requests_total", help: "gRPC calls by the API version that the client reports on its connection.", .counter
        ) { [self] lines in
            var sums: [String: (unary: UInt64, streaming: UInt64)] = [:]
            for client in loops.withLock({ $0 }).flatMap(\.clients) {
                sums[client.version, default: (0, 0)].unary += client.unary
                sums[client.version, default: (0, 0)].streaming += client.streaming
            }
            for (version, sum) in sums.ordered(by: { $0.key < $1.key }) {
                for (type, count) in [("stream", sum.streaming), ("unary", sum.unary)] where count > 0 {
                    lines.add(MetricsRegistry.text([("client_api_version", version), ("type", type)]), Double(count))
                }
            }
        }
    }

    /// Streams that ended because a message could not be read, or because the client did not take what it had asked for.
    private func registerFailures(_ registry: MetricsRegistry) {
        let streams = GRPCMethod.allCases.filter { $0.kind.isBidirectional }.map { call in
            (Method(method: call.rawValue, isUnary: false, labels: ""), call == .watch ? "watch" : "lease-keepalive")
        }
        registry.collected(
            "etcd_network_server_stream_failures_total",
            help: "Failed streams: a message could not be read (receive), or the client did not read its messages (send).", .counter
        ) { [self] lines in
            for (method, name) in streams {
                let handled = counts(of: method).handled
                let unread = handled[GRPCCode.internal] + handled[GRPCCode.resourceExhausted]
                for (type, count) in [("receive", unread), ("send", handled[GRPCCode.aborted])] {
                    lines.add(MetricsRegistry.text([("API", name), ("Type", type)]), Double(count))
                }
            }
        }
    }
}

extension GRPCMethod.Kind {
    /// In the words of gRPC's metrics.
    fileprivate var label: String {
        switch self {
        case .unary: "unary"
        case .serverStream: "server_stream"
        case .bidirectional: "bidi_stream"
        }
    }
}
