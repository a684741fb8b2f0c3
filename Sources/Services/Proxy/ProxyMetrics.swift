import EtcdPlatform

/// What the proxy counts. Each part registers its own in `registry`.
struct ProxyMetrics: Sendable {
    let registry = MetricsRegistry()

    init() { ProcessMetrics.register(in: registry) }
}
