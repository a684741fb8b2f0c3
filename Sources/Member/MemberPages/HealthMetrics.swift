import EtcdSystem

/// What the pages about health have answered.
package final class HealthMetrics: Sendable {
    private let registry: MetricsRegistry
    let successes: Counter
    let failures: Counter

    package init(_ registry: MetricsRegistry) {
        self.registry = registry
        successes = registry.counter("etcd_server_health_success", help: "Requests to /health that found the member healthy.")
        failures = registry.counter("etcd_server_health_failures", help: "Requests to /health that found a fault.")
    }

    /// The outcome of one check under /livez or /readyz.
    func checked(_ check: String, under path: String, isHealthy: Bool) {
        let labels = [(name: "name", value: check), (name: "type", value: String(path.dropFirst()))]
        registry.gauge("etcd_server_healthcheck", help: "1 if the most recent run of the check succeeded, 0 if not.", labels: labels)
            .set(isHealthy ? 1 : 0)
        let status = [(name: "name", value: check), (name: "status", value: isHealthy ? "success" : "error"), labels[1]]
        registry.counter("etcd_server_healthchecks_total", help: "Health checks requested, by outcome.", labels: status).add()
    }
}
