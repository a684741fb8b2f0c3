import EtcdSystem

/// What the relay counts, under etcd's names (metrics.tsv).
struct RelayMetrics {
    let cacheKeys: Gauge
    let cacheHits: Gauge
    let cacheMisses: Gauge
    let recoveredCalls: Counter

    init(_ registry: MetricsRegistry) {
        cacheKeys = registry.gauge("etcd_grpc_proxy_cache_keys_total", help: "Responses to serializable reads that are currently cached.")
        cacheHits = registry.gauge("etcd_grpc_proxy_cache_hits_total", help: "Serializable reads that were answered from memory.")
        cacheMisses = registry.gauge("etcd_grpc_proxy_cache_misses_total", help: "Serializable reads that had to be forwarded to a member.")
        recoveredCalls = registry.counter(
            "etcd_swift_proxy_calls_recovered_total",
            help: "Writes whose outcome was obtained from another member after the original member was lost.")
    }
}
