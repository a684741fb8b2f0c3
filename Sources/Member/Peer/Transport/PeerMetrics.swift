import EtcdBase
import EtcdSystem

/// Times of databases that were received, from whichever member (metrics.tsv, `etcd_snap_db_…`).
struct ReceivedDatabaseMetrics {
    let sync: Histogram
    let save: Histogram

    init(_ registry: MetricsRegistry) {
        sync = registry.histogram(
            "etcd_snap_db_fsync_duration_seconds", help: "Time to sync a database that another member has sent.",
            bounds: Histogram.exponential(start: 0.001, factor: 2, count: 14))
        save = registry.histogram(
            "etcd_snap_db_save_total_duration_seconds", help: "Time to receive and save a database that another member sends.",
            bounds: Histogram.exponential(start: 0.1, factor: 2, count: 10))
    }
}

/// The counters of one peer (metrics.tsv, `etcd_network_…`). From any thread.
final class PeerMetrics {
    let sentBytes: Counter
    let sentFailures: Counter
    let receivedBytes: Counter
    let receivedFailures: Counter
    let roundTrip: Histogram
    let active: Gauge
    let disconnected: Counter
    let snapshotsSent: Counter
    let snapshotSendFailures: Counter
    let snapshotsInFlight: Gauge
    let snapshotSendSeconds: Histogram
    let snapshotsReceived: Counter
    let snapshotReceiveFailures: Counter
    let snapshotsComing: Gauge
    let snapshotReceiveSeconds: Histogram
    private let registry: MetricsRegistry
    private let labelSets: [MetricsRegistry.Labels]

    init(_ registry: MetricsRegistry, local: MemberID, remote: MemberID) {
        let to = [(name: "To", value: remote.hex)]
        let from = [(name: "From", value: remote.hex)]
        let pair = [(name: "Local", value: local.hex), (name: "Remote", value: remote.hex)]
        self.registry = registry
        labelSets = [to, from, pair]
        let seconds = Histogram.exponential(start: 0.1, factor: 2, count: 10)
        let prefix = "etcd_network_"
        sentBytes = registry.counter(prefix + "peer_sent_bytes_total", help: "Bytes sent to the other member.", labels: to)
        sentFailures = registry.counter(
            prefix + "peer_sent_failures_total", help: "Messages that could not be sent to the other member.", labels: to)
        receivedBytes = registry.counter(
            prefix + "peer_received_bytes_total", help: "Bytes received from the other member.", labels: from)
        receivedFailures = registry.counter(
            prefix + "peer_received_failures_total", help: "Messages from the other member that could not be read.", labels: from)
        roundTrip = registry.histogram(
            prefix + "peer_round_trip_time_seconds", help: "Round-trip time to the other member.",
            bounds: Histogram.exponential(start: 0.0001, factor: 2, count: 16), labels: to)
        active = registry.gauge(prefix + "active_peers", help: "1 while the other member is connected, 0 otherwise.", labels: pair)
        disconnected = registry.counter(
            prefix + "disconnected_peers_total", help: "Times that the connection to the other member was lost.", labels: pair)
        snapshotsSent = registry.counter(
            prefix + "snapshot_send_success", help: "Database snapshots sent successfully to the other member.", labels: to)
        snapshotSendFailures = registry.counter(
            prefix + "snapshot_send_failures", help: "Database snapshots that could not be sent to the other member.", labels: to)
        snapshotsInFlight = registry.gauge(
            prefix + "snapshot_send_inflights_total", help: "Database snapshots being sent to the other member.", labels: to)
        snapshotSendSeconds = registry.histogram(
            prefix + "snapshot_send_total_duration_seconds", help: "Time to send a database to the other member.", bounds: seconds,
            labels: to)
        snapshotsReceived = registry.counter(
            prefix + "snapshot_receive_success", help: "Database snapshots received from the other member.", labels: from)
        snapshotReceiveFailures = registry.counter(
            prefix + "snapshot_receive_failures", help: "Database snapshots that could not be received from the other member.", labels: from)
        snapshotsComing = registry.gauge(
            prefix + "snapshot_receive_inflights_total", help: "Database snapshots being received from the other member.", labels: from)
        snapshotReceiveSeconds = registry.histogram(
            prefix + "snapshot_receive_total_duration_seconds", help: "Time to receive a database from the other member.",
            bounds: seconds, labels: from)
        registry.gauge(prefix + "known_peers", help: "Always 1. The label identifies another member of the cluster.", labels: pair).set(1)
    }

    /// Removes all metrics of the peer from the registry.
    func unregister() {
        for labels in labelSets { registry.removeAll(labeled: labels) }
    }
}
