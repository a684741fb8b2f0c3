import EtcdBase
import EtcdSystem

/// Requests for keys by the v2 API (metrics.tsv, `etcd_http_…`). As in etcd, those that wait for events are not counted.
package final class MetricsV2: Sendable {
    private let registry: MetricsRegistry

    package init(_ registry: MetricsRegistry) { self.registry = registry }

    /// `method`: `QGET` for a read through the cluster.
    func received(_ method: String) {
        registry.counter("etcd_http_received_total", help: "Key requests received by the v2 API.", labels: [("method", method)]).add()
    }

    func answered(_ method: String, status: Int, after time: Interval) {
        guard status >= 400 else {
            return registry.histogram(
                "etcd_http_successful_duration_seconds", help: "Response time of successful v2 API requests.",
                bounds: Histogram.exponential(start: 0.0005, factor: 2, count: 13), labels: [("method", method)]
            ).observe(time.seconds)
        }
        registry.counter(
            "etcd_http_failed_total", help: "Key requests rejected by the v2 API.",
            labels: [("code", "\(status)"), ("method", method)]
        ).add()
    }
}
