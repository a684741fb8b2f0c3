import EtcdPlatform

/// What the service counts.
struct ServiceMetrics {
    let registry = MetricsRegistry()
    let tokens: Counter
    let registrations: Counter
    let refusals: Counter

    init() {
        tokens = registry.counter("etcd_discovery_tokens_created_total", help: "Tokens that were made.")
        registrations = registry.counter("etcd_discovery_registrations_total", help: "Members that have registered, again or for the first time.")
        refusals = registry.counter("etcd_discovery_tokens_refused_total", help: "Tokens that were refused because an address had made too many.")
        ProcessMetrics.register(in: registry)
    }
}
