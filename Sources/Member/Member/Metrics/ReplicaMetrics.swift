import EtcdBase
import EtcdSystem
import MVCC
import Membership
import Replica
import StateMachine
import StoreV2
import Synchronization

/// Gauges and counters that repeat the replica's numbers.
final class ReplicaMetrics: Sendable {
    private struct Latest {
        var counters = ReplicaCounters()
        var status = ReplicaStatus()
        var watchers: [(host: String, use: WatchUse)] = []
    }

    private let latest = Mutex(Latest())
    private let refusedWrites: Atomic<UInt64> = Atomic(0)

    private struct Row {
        var name: String
        var help: String
        var isCounter = false
        var value: @Sendable (ReplicaCounters) -> Double
    }

    init(_ registry: MetricsRegistry) {
        for row in Self.requests + Self.store + Self.watches + Self.leases + Self.v2 {
            registry.sampled(row.name, help: row.help, isCounter: row.isCounter) { [self] in row.value(latest.withLock { $0.counters }) }
        }
        let roles: [(String, String, @Sendable (ReplicaStatus) -> Bool)] = [
            ("etcd_server_has_leader", "1 if this member has a leader, 0 if not.", { $0.leader != .zero }),
            ("etcd_server_is_leader", "1 if this member is the leader, 0 if not.", { $0.isLeader }),
            ("etcd_server_is_learner", "1 if this member is a learner, 0 if not.", { $0.isLearner }),
            (
                "etcd_swift_disk_stalled", "1 while the disk that holds the write-ahead log or the database is unresponsive, 0 otherwise.",
                { $0.isDiskStalled }
            ),
            ("etcd_swift_disk_nearly_full", "1 while the disk that holds the write-ahead log is nearly full, 0 otherwise.", { $0.isDiskLow }),
            (
                "etcd_swift_split_brain", "1 while this member and a peer serve different histories of the cluster, 0 otherwise.",
                { $0.isInSplitBrain }
            ),
            (
                "etcd_swift_shut_out", "1 while this member is fenced after a forced failover to another site, 0 otherwise.",
                { $0.service == .shutOut }
            ),
        ]
        registry.sampled(
            "etcd_swift_members_of_other_origin", help: "Number of members that started from different data than this member, or that contradict it."
        ) {
            [self] in
            Double(latest.withLock { $0.status.membersOfOtherOrigin })
        }
        for (name, help, isTrue) in roles { registry.sampled(name, help: help) { [self] in isTrue(latest.withLock { $0.status }) ? 1 : 0 } }
        registry.collected("etcd_swift_status", help: "1 for this member's current status, 0 for every other status.", .gauge) { [self] lines in
            let present: ServiceStatus = latest.withLock { $0.status.service }
            for status in ServiceStatus.allCases { lines.add(MetricsRegistry.text([("status", status.rawValue)]), status == present ? 1.0 : 0.0) }
        }
        registerTimes(registry)
        registerWatchers(registry)
        registerV2(registry)
        registerQuotas(registry)
        registerStandbys(registry)
        registry.collected("etcd_debugging_server_alarms", help: "1 for each active alarm.", .gauge) { [self] lines in
            for alarm in latest.withLock({ $0.status.alarms }) {
                lines.add(MetricsRegistry.text([("alarm_type", alarm.name ?? "UNKNOWN"), ("server_id", alarm.member.hex)]), 1)
            }
        }
        registry.collected(
            "etcd_server_learner_promote_failures", help: "Learner promotions that this member has rejected as leader, by reason.", .counter
        ) { [self] lines in
            for (reason, count) in latest.withLock({ $0.counters.refusedPromotions }).ordered(by: { $0.key < $1.key }) {
                lines.add(MetricsRegistry.text([("Reason", reason)]), Double(count))
            }
        }
    }

    func update(_ counters: ReplicaCounters, _ status: ReplicaStatus) {
        var counters: ReplicaCounters = counters
        counters.failedProposals += refusedWrites.load(ordering: .relaxed)
        latest.withLock { ($0.counters, $0.status) = (counters, status) }
    }

    /// A client loop has refused a write that demands a leader. The replica never sees it.
    func countRefusedWrite() { refusedWrites.add(1, ordering: .relaxed) }

    func update(watchers: [(host: String, use: WatchUse)]) { latest.withLock { $0.watchers = watchers } }

    /// For `/debug/vars`.
    var counters: ReplicaCounters { latest.withLock { $0.counters } }

    private func registerTimes(_ registry: MetricsRegistry) {
        func collect(_ name: String, _ help: String, _ rows: @escaping @Sendable (ReplicaCounters) -> [(MetricsRegistry.Labels, Distribution)]) {
            registry.collected(name, help: help, .histogram) { [self] lines in
                for (labels, times) in rows(counters) {
                    lines.add(MetricsRegistry.text(labels), bounds: times.bounds, counts: times.counts, total: times.total, sum: times.sum)
                }
            }
        }
        collect(
            "etcd_server_apply_duration_seconds",
            "Time to apply a request from the log, by type. Single-key requests that are applied together share the time of their batch."
        ) { counters in
            (counters.work?.rows ?? []).compactMap { row in
                guard case .applied = row.kind else { return nil }
                return ([("op", row.kind.name), ("success", "\(row.succeeded)"), ("version", "v3")], row.times)
            }
        }
        collect("etcd_server_range_duration_seconds", "Time to read a range from the store, without waiting for the cluster.") { counters in
            (counters.work?.rows ?? []).filter { $0.kind == .range }.map { ([("success", "\($0.succeeded)")], $0.times) }
        }
        collect(
            "etcd_server_request_duration_seconds", "Time that clients wait for requests that involve the cluster, by request type."
        ) { counters in
            (counters.answers?.rows ?? []).map { ([("success", "\($0.succeeded)"), ("type", $0.kind.name)], $0.times) }
        }
        collect(
            "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
            "Time for which one compaction batch blocks all requests."
        ) { $0.compactionPauses.map { [([], $0)] } ?? [] }
        collect("etcd_debugging_lease_ttl_total", "TTLs of granted leases, in seconds.") { [([], $0.leaseTTLs)] }
    }

    /// Hosts without their ports, and only the first few: a client that connects anew must not make further series. Users are left out,
    /// because metrics are read without a login; `/debug/watches` has them.
    private func registerWatchers(_ registry: MetricsRegistry) {
        func collect(_ name: String, _ help: String, _ value: @escaping @Sendable (WatchUse) -> Int) {
            registry.collected("etcd_swift_client_" + name, help: help, .gauge) { [self] lines in
                for (host, use) in latest.withLock({ $0.watchers }) { lines.add(MetricsRegistry.text([("client", host)]), Double(value(use))) }
            }
        }
        collect("watches", "Open watches per client host, for the ten hosts with the most. GET /debug/watches lists all hosts and their users.") {
            $0.watches
        }
        collect("slow_watches", "Watches of the client host that are still catching up on past events.") { $0.slowWatches }
        collect("pending_events", "Approximate number of watch events not yet delivered to the client host.") { $0.pendingEvents }
    }

    private func registerV2(_ registry: MetricsRegistry) {
        func collect(
            _ name: String, _ help: String, _ counts: @escaping @Sendable (V2Activity) -> [(action: String, count: V2Activity.Count)],
            _ value: @escaping @Sendable (V2Activity.Count) -> UInt64
        ) {
            registry.collected("etcd_debugging_store_" + name, help: help, .counter) { [self] lines in
                for (action, count) in counts(counters.v2) {
                    lines.add(MetricsRegistry.text([("action", action)]), Double(value(count)))
                }
            }
        }
        let reads: @Sendable (V2Activity) -> [(action: String, count: V2Activity.Count)] = {
            [("get", $0.reads), ("getRecursive", $0.recursiveReads)]
        }
        collect("reads_total", "Reads of v2 keys from this member.", reads, { $0.total })
        collect("reads_failed_total", "Failed reads of v2 keys, such as reads of missing keys.", reads, { $0.failed })
        collect(
            "writes_total", "Writes of v2 keys that this member has applied, including writes of the members' own data.", { $0.writes }, { $0.total })
        collect("writes_failed_total", "Writes of v2 keys that have changed nothing, such as failed comparisons.", { $0.writes }, { $0.failed })
    }

    // Some that are named `_total` only grow and are gauges all the same: so they are in etcd.

    private static let requests = [
        Row(name: "etcd_server_leader_changes_seen_total", help: "Leader changes that this member has seen.", isCounter: true) {
            Double($0.leaderChanges)
        },
        Row(name: "etcd_server_learner_promote_successes", help: "Learners that this member has promoted as leader.", isCounter: true) {
            Double($0.learnerPromotions)
        },
        Row(name: "etcd_server_proposals_committed_total", help: "Index of the last committed entry of the log.") { Double($0.committedIndex) },
        Row(name: "etcd_server_proposals_applied_total", help: "Index of the last log entry that this member has applied.") {
            Double($0.appliedIndex)
        },
        Row(name: "etcd_server_proposals_pending", help: "Writes that are waiting to be committed.") { Double($0.pendingProposals) },
        Row(name: "etcd_server_proposals_failed_total", help: "Writes that timed out, or that this member could not propose.", isCounter: true) {
            Double($0.failedProposals)
        },
        Row(
            name: "etcd_swift_proposals_repeated_total",
            help: "Writes that were proposed again after being lost in a leader change or a connection failure.",
            isCounter: true
        ) { Double($0.repeatedProposals) },
        Row(name: "etcd_server_read_indexes_failed_total", help: "Rounds of linearizable reads that could not begin.", isCounter: true) {
            Double($0.failedReadIndexes)
        },
        Row(
            name: "etcd_server_slow_apply_total", help: "Requests that kept this member busy for longer than --warning-apply-duration.",
            isCounter: true
        ) { Double($0.slowRequests) },
        Row(
            name: "etcd_server_heartbeat_send_failures_total", help: "Heartbeats that this member, as leader, sent a whole interval too late.",
            isCounter: true
        ) { Double($0.lateHeartbeats) },
        Row(
            name: "etcd_swift_rollback_risk",
            help: "With --keep-bbolt: 1 if a rollback to upstream etcd is at risk, 2 if it is not possible; otherwise 0."
        ) {
            Double($0.rollbackRisk)
        },
        Row(
            name: "etcd_server_slow_read_indexes_total", help: "Rounds of linearizable reads that no leader has confirmed in time.",
            isCounter: true
        ) { Double($0.slowReadIndexes) },
    ]

    private static let store = [
        Row(name: "etcd_mvcc_put_total", help: "Puts that this member has applied.", isCounter: true) { Double($0.puts) },
        Row(name: "etcd_mvcc_delete_total", help: "Deletions that this member has applied.", isCounter: true) { Double($0.deletes) },
        Row(name: "etcd_mvcc_range_total", help: "Ranges that this member has read.", isCounter: true) { Double($0.ranges) },
        Row(name: "etcd_mvcc_txn_total", help: "Transactions that this member has applied.", isCounter: true) { Double($0.transactions) },
        Row(name: "etcd_mvcc_db_total_size_in_bytes", help: "Size of the database.") { Double($0.databaseBytes) },
        Row(name: "etcd_mvcc_db_total_size_in_use_in_bytes", help: "Part of the database that holds data; a defragmentation frees the rest.") {
            Double($0.databaseBytesInUse)
        },
        Row(name: "etcd_swift_backend_quota_used_bytes", help: "Bytes counted against --quota-backend-bytes.") { Double($0.quotaUsedBytes) },
        Row(name: "etcd_swift_database_lost", help: "1 while this member has lost its database and is waiting for a copy, 0 otherwise.") {
            $0.isWithoutDatabase ? 1 : 0
        },
        Row(
            name: "etcd_mvcc_db_open_read_transactions",
            help: "Open read transactions. Long-running transactions prevent the database from freeing space."
        ) {
            Double($0.openReaders)
        },
        Row(name: "etcd_debugging_mvcc_total_put_size_in_bytes", help: "Bytes of the keys and values of all puts.") { Double($0.putBytes) },
        Row(name: "etcd_debugging_mvcc_range_total", help: "The same as etcd_mvcc_range_total, for older dashboards.", isCounter: true) {
            Double($0.ranges)
        },
        Row(name: "etcd_debugging_mvcc_keys_total", help: "Keys that exist now.") { Double($0.keys) },
        Row(name: "etcd_debugging_mvcc_current_revision", help: "The newest revision.") { Double($0.currentRevision) },
        Row(
            name: "etcd_debugging_mvcc_compact_revision",
            help: "Revision of the last compaction, or -1 if there has been none. Older revisions cannot be read."
        ) {
            Double($0.compactRevision)
        },
        Row(name: "etcd_debugging_auth_revision", help: "Number of changes to users and roles.") { Double($0.authRevision) },
    ]

    private static let watches = [
        Row(name: "etcd_debugging_mvcc_events_total", help: "Events sent to watches.", isCounter: true) { Double($0.sentEvents) },
        Row(name: "etcd_debugging_mvcc_pending_events_total", help: "Approximate number of watch events not yet delivered to clients.") {
            Double($0.pendingEvents)
        },
        Row(name: "etcd_debugging_mvcc_watch_stream_total", help: "Open watch streams of clients.") { Double($0.watchStreams) },
        Row(name: "etcd_debugging_mvcc_watcher_total", help: "Open watches; one stream may have many.") { Double($0.watchers) },
        Row(name: "etcd_debugging_mvcc_slow_watcher_total", help: "Watches that are still catching up on past events.") { Double($0.slowWatchers) },
    ]

    private static let v2 = [
        Row(name: "etcd_debugging_store_expires_total", help: "Keys of the v2 API that have expired.", isCounter: true) {
            Double($0.v2.expired)
        },
        Row(name: "etcd_debugging_store_watch_requests_total", help: "Watch requests received by the v2 API.", isCounter: true) {
            Double($0.v2.watches)
        },
        Row(name: "etcd_debugging_store_watchers", help: "Open watches of the v2 API.") { Double($0.v2Watchers) },
    ]

    private static let leases = [
        Row(
            name: "etcd_debugging_server_lease_expired_total", help: "Expired leases that this member has revoked as leader.",
            isCounter: true
        ) { Double($0.leaseExpirations) },
        Row(name: "etcd_debugging_lease_granted_total", help: "Leases granted.", isCounter: true) { Double($0.leaseGrants) },
        Row(name: "etcd_debugging_lease_revoked_total", help: "Leases that were revoked by a client or that expired.", isCounter: true) {
            Double($0.leaseRevocations)
        },
        Row(name: "etcd_debugging_lease_renewed_total", help: "Lease renewals that this member has handled as leader.", isCounter: true) {
            Double($0.leaseRenewals)
        },
    ]
}

extension RequestTimes.Kind {
    /// In the words of etcd's metrics.
    var name: String {
        switch self {
        case .applied(let body):
            let text = "\(body)"
            return text.prefix(1).uppercased() + text.dropFirst()
        case .range: return "Range"
        case .readOnlyTxn: return "ReadonlyTxn"
        }
    }
}
