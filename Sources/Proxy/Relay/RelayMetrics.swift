import EtcdPlatform

/// What the relay counts, under etcd's names (metrics.tsv).
struct RelayMetrics {
    let cacheKeys: Gauge
    let cacheHits: Gauge
    let cacheMisses: Gauge

    init(_ registry: MetricsRegistry) {
        cacheKeys = registry.gauge("etcd_grpc_proxy_cache_keys_total", help: "Answers to serializable reads that are kept now.")
        cacheHits = registry.gauge("etcd_grpc_proxy_cache_hits_total", help: "Serializable reads that were answered from memory.")
        cacheMisses = registry.gauge("etcd_grpc_proxy_cache_misses_total", help: "Serializable reads for which a member had to be asked.")
    }
}
