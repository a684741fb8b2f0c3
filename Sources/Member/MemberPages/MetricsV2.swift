import EtcdBase
import EtcdPlatform
import Synchronization

/// Requests for keys by the v2 API (metrics.tsv, `etcd_http_…`). As in etcd, those that wait for events are not counted.
package final class MetricsV2: Sendable {
    private let registry: MetricsRegistry

    package init(_ registry: MetricsRegistry) { self.registry = registry }

    /// `method`: `QGET` for a read through the cluster.
    func received(_ method: String) {
        registry.counter("etcd_http_received_total", help: "Requests of the v2 API for keys.", labels: [("method", method)]).add()
    }

    func answered(_ method: String, status: Int, after time: Interval) {
        guard status >= 400 else {
            return registry.histogram(
                "etcd_http_successful_duration_seconds", help: "Time that clients of the v2 API wait for an answer.",
                bounds: Histogram.exponential(start: 0.0005, factor: 2, count: 13), labels: [("method", method)]
            ).observe(time.seconds)
        }
        registry.counter(
            "etcd_http_failed_total", help: "Requests of the v2 API for keys that were refused.",
            labels: [("code", "\(status)"), ("method", method)]
        ).add()
    }
}
