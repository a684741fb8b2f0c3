import EtcdBase
import EtcdSystem

/// What etcd's proxy for the v2 API counts. Loop's thread.
struct ReverseMetrics {
    /// Why a request got no answer of a member.
    enum Loss: String {
        case noMember = "zero_endpoints"
        case notSent = "failed_sending_request"
        case noAnswer = "failed_getting_response"
    }

    private let registry: MetricsRegistry
    private static let methods: Set = ["GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS", "PATCH"]

    init(_ metrics: ProxyMetrics) { registry = metrics.registry }

    /// Clients may send any word as a method, and each would be a metric of its own.
    private static func label(_ method: String) -> (name: String, value: String) { ("method", methods.contains(method) ? method : "other") }

    func began(_ method: String) { requests(method).add() }

    func answered(_ method: String, status: Int, after time: Interval) {
        responses(method, status: status).add()
        durations(method).observe(time.seconds)
    }

    func requests(_ method: String) -> Counter {
        registry.counter("etcd_proxy_requests_total", help: "Plain HTTP requests received from clients.", labels: [Self.label(method)])
    }

    func responses(_ method: String, status: Int) -> Counter {
        let labels = [Self.label(method), ("code", String(status))]
        return registry.counter(
            "etcd_proxy_handled_total", help: "Plain HTTP requests that a member has answered, by response status.", labels: labels)
    }

    func durations(_ method: String) -> Histogram {
        registry.histogram(
            "etcd_proxy_handling_duration_seconds", help: "Time until a member began to respond to a plain HTTP request.",
            bounds: Histogram.exponential(start: 0.0005, factor: 2, count: 13), labels: [Self.label(method)])
    }

    func lost(_ method: String, _ loss: Loss) {
        let labels = [Self.label(method), ("proxying_error", loss.rawValue)]
        registry.counter("etcd_proxy_dropped_total", help: "Failed attempts to forward a plain HTTP request.", labels: labels).add()
    }
}
