import EtcdSystem

/// What shared watches save. The names are etcd's.
final class WatchMetrics {
    private let sharedWatchers: Gauge
    private let sharedEvents: Counter
    private let feeds: Gauge

    init(_ registry: MetricsRegistry) {
        sharedWatchers = registry.gauge(
            "etcd_grpc_proxy_watchers_coalescing_total",
            help: "Client watches that share a watch on a member, excluding the first client watch of each group.")
        sharedEvents = registry.counter(
            "etcd_grpc_proxy_events_coalescing_total", help: "Events that members did not have to send because watches share them.")
        feeds = registry.gauge("etcd_swift_proxy_member_watches", help: "Watches that the proxy has open on members.")
    }

    func update(_ watches: borrowing SharedWatches) {
        feeds.set(Double(watches.feedCount))
        sharedWatchers.set(Double(max(0, watches.watcherCount - watches.feedCount)))
        let saved = UInt64(watches.sharedEvents)
        if saved > sharedEvents.value { sharedEvents.add(saved - sharedEvents.value) }
    }
}
