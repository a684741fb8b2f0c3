import EtcdBase
import EtcdSystem

/// What `/metrics` shows of the service itself.
struct MetadMetrics {
    /// The answers of one listener.
    struct Answers {
        fileprivate let byClass: [Counter]

        func count(_ status: Int) { byClass[status / 100 - 2].add() }
    }

    let registry = MetricsRegistry()
    let waiting: Gauge
    let woken: Counter
    let loads: Counter
    let failures: Counter
    private let loaded: Gauge
    private let version: Gauge
    private let age: Gauge

    init() {
        ProcessMetrics.register(in: registry)
        waiting = registry.gauge("etcd_metad_waiting_polls", help: "Long polls that wait for a change.")
        woken = registry.counter("etcd_metad_woken_polls_total", help: "Long polls that returned because of a change.")
        loads = registry.counter(
            "etcd_metad_loads_total", help: "Number of times all keys were read: at startup, and after compactions and restores.")
        failures = registry.counter("etcd_metad_cluster_failures_total", help: "Attempts to read or watch the cluster that have failed.")
        loaded = registry.gauge("etcd_metad_loaded", help: "1 when there is metadata to serve, 0 before the first load.")
        version = registry.gauge("etcd_metad_version", help: "The revision of the metadata that is served.")
        age = registry.gauge("etcd_metad_age_seconds", help: "Time since the cluster last confirmed that the served metadata is up to date.")
    }

    func answers(api: String) -> Answers {
        let help = "Requests answered, by API and status class."
        return Answers(
            byClass: (2...5).map { registry.counter("etcd_metad_requests_total", help: help, labels: [("api", api), ("code", "\($0)xx")]) })
    }

    func sample(_ store: MetadataStore) {
        loaded.set(store.isLoaded ? 1 : 0)
        version.set(Double(store.version))
        age.set(store.isLoaded ? store.age(at: Clock.now).seconds : 0)
    }
}
