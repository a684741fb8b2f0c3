import CommandLine
import EtcdHTTP
import EtcdSystem
import Service

/// What the proxy counts. Each part registers its own in `registry`.
struct ProxyMetrics: Sendable {
    let registry = MetricsRegistry()

    init() { ProcessMetrics.register(in: registry) }

    /// Adds the families that etcd's proxies have in common with a member. Returns the counters for the server that clients use.
    func registerServerFamilies() -> CallCounters {
        registry.gauge(
            "etcd_server_version", help: "Always 1. The label is the etcd release whose behaviour this proxy implements.",
            labels: [("server_version", Release.etcd)]
        ).set(1)
        return CallMetrics(registry, isTiming: false).addLoop()
    }
}
