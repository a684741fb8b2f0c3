import EtcdSystem

/// What the service counts.
struct ServiceMetrics {
    let registry = MetricsRegistry()
    let tokens: Counter
    let registrations: Counter
    let refusals: Counter

    init() {
        tokens = registry.counter("etcd_discovery_tokens_created_total", help: "Tokens that were made.")
        registrations = registry.counter("etcd_discovery_registrations_total", help: "Member registrations, including repeated registrations.")
        refusals = registry.counter(
            "etcd_discovery_tokens_refused_total", help: "Token requests rejected because the client address had created too many tokens.")
        ProcessMetrics.register(in: registry)
    }
}
