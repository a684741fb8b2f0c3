import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Joining
import MemberFlags
import MemberPages
import Membership
import Replica
import Service
import Synchronization

/// The member's metrics, under etcd's names where etcd has them (metrics.tsv) and as `etcd_swift_…` where they are ours alone.
///
/// Times are observed by the thread that measures them. What the replica counts is taken over from it ten times a second
/// (`ReplicaMetrics`), and gRPC calls are counted by each client loop (`CallMetrics`).
final class MemberMetrics: Sendable {
    let registry = MetricsRegistry()
    let disk: DiskMetrics
    let calls: CallMetrics
    let health: HealthMetrics
    /// Of all client loops together.
    let clientTraffic: HTTPCounters
    let replica: ReplicaMetrics
    let v2: MetricsV2
    let timeline = Timeline()
    let checkpointAge: Gauge
    /// `major.minor` of the cluster's version as last seen; its gauge is 1, those of former ones are 0.
    private let clusterVersion = Mutex<String?>(nil)
    private let ownID = Atomic<UInt64>(0)

    /// `isExtensive`: also the time of each gRPC call (`--metrics extensive`).
    init(isExtensive: Bool = false) {
        disk = DiskMetrics(registry)
        calls = CallMetrics(registry, isTiming: isExtensive)
        health = HealthMetrics(registry)
        clientTraffic = HTTPCounters(
            received: registry.counter("etcd_network_client_grpc_received_bytes_total", help: "Bytes received from clients."),
            sent: registry.counter("etcd_network_client_grpc_sent_bytes_total", help: "Bytes sent to clients."))
        replica = ReplicaMetrics(registry)
        v2 = MetricsV2(registry)
        checkpointAge = registry.gauge(
            "etcd_swift_bbolt_checkpoint_age_seconds",
            help: "Seconds by which member/snap/db lags behind the database, or -1 if the member does not keep that file.")
        checkpointAge.set(-1)
        ProcessMetrics.register(in: registry)
        registry.gauge(
            "etcd_swift_build_info", help: "Always 1. The label is the commit from which this member was built.", labels: [("commit", Release.commit)]
        ).set(1)
        registry.sampled("etcd_swift_memory_limit_bytes", help: "Memory that this member may use.") { Double(MemoryLimit.ofProcess.bytes) }
        registry.gauge(
            "etcd_server_version", help: "Always 1. The label is the etcd release whose behaviour this member implements.",
            labels: [("server_version", Release.etcdVersion.description)]
        ).set(1)
    }

    func update(_ counters: ReplicaCounters, _ status: ReplicaStatus) {
        replica.update(counters, status)
        let version = status.clusterVersion.map { "\($0.major).\($0.minor)" }
        clusterVersion.withLock { known in
            guard known != version else { return }
            if let known { gauge(clusterVersion: known).set(0) }
            if let version { gauge(clusterVersion: version).set(1) }
            known = version
        }
    }

    private func gauge(clusterVersion version: String) -> Gauge {
        registry.gauge(
            "etcd_cluster_version", help: "1 for the current cluster version, 0 for earlier versions.",
            labels: [("cluster_version", version)])
    }

    /// Zero before `register`.
    var memberID: MemberID { MemberID(ownID.load(ordering: .relaxed)) }

    /// What is known from the start on.
    func register(_ id: MemberID, quotaBytes: Int64, features: FeatureGates) {
        ownID.store(id.rawValue, ordering: .relaxed)
        registry.gauge("etcd_server_id", help: "Always 1. The label is this member's ID.", labels: [("server_id", id.hex)]).set(1)
        show(quotaBytes: quotaBytes)
        for gate in FeatureGates.Gate.allCases {
            registry.gauge(
                "etcd_server_feature_enabled", help: "1 if the feature is on, 0 if it is off (--feature-gates).",
                labels: [("name", gate.rawValue), ("stage", gate.isBeta ? "BETA" : "ALPHA")]
            ).set(features[gate] ? 1 : 0)
        }
    }

    /// How this process was started. `isForced`: with `--force-new-cluster`.
    func show(_ manager: ProcessManager, isForced: Bool) {
        registry.gauge(
            "etcd_swift_process_manager", help: "Always 1. The label is this member's process manager: systemd, container, kubernetes or unknown.",
            labels: [("manager", manager.rawValue)]
        ).set(1)
        registry.gauge("etcd_swift_forced_new_cluster", help: "1 if this process was started with --force-new-cluster, 0 otherwise.")
            .set(isForced ? 1 : 0)
        let name: String = TimelineEvent.member(memberID.rawValue)
        let forced = TimelineEvent(.member, .warning, "\(name) started with --force-new-cluster, which removes all other members")
        timeline.note(isForced ? forced : TimelineEvent(.member, .info, "\(name) started"))
    }

    func show(quotaBytes: Int64) {
        registry.gauge(
            "etcd_server_quota_backend_bytes", help: "Database size in bytes at which writes are rejected. A negative value means no limit."
        )
        .set(Double(quotaBytes))
    }
}
