import CommandLine
import EtcdBase
import EtcdWire

/// The few series of a /metrics page that `etcdctl doctor` and the console use. Lines that cannot be read are left out.
package struct ScrapedMetrics {
    /// All but those of `etcd_swift_` are the official etcd's too (metrics.tsv).
    package enum Name: String {
        case id = "etcd_server_id"
        case version = "etcd_server_version"
        case hasLeader = "etcd_server_has_leader"
        case isLeader = "etcd_server_is_leader"
        case isLearner = "etcd_server_is_learner"
        case knownPeers = "etcd_network_known_peers"
        case committed = "etcd_server_proposals_committed_total"
        case applied = "etcd_server_proposals_applied_total"
        case quota = "etcd_server_quota_backend_bytes"
        case alarms = "etcd_debugging_server_alarms"
        case size = "etcd_mvcc_db_total_size_in_bytes"
        case quotaUsed = "etcd_swift_backend_quota_used_bytes"
        case sizeInUse = "etcd_mvcc_db_total_size_in_use_in_bytes"
        case revision = "etcd_debugging_mvcc_current_revision"
        case compactRevision = "etcd_debugging_mvcc_compact_revision"
        case lastCompaction = "etcd_debugging_mvcc_db_compaction_last"
        case keys = "etcd_debugging_mvcc_keys_total"
        case ranges = "etcd_mvcc_range_total"
        case puts = "etcd_mvcc_put_total"
        case deletes = "etcd_mvcc_delete_total"
        case authRevision = "etcd_debugging_auth_revision"
        case watchers = "etcd_debugging_mvcc_watcher_total"
        case slowWatchers = "etcd_debugging_mvcc_slow_watcher_total"
        case syncSeconds = "etcd_disk_wal_fsync_duration_seconds_sum"
        case syncs = "etcd_disk_wal_fsync_duration_seconds_count"
        case commitSeconds = "etcd_disk_backend_commit_duration_seconds_sum"
        case commits = "etcd_disk_backend_commit_duration_seconds_count"
        case answerSeconds = "etcd_server_request_duration_seconds_sum"
        case answers = "etcd_server_request_duration_seconds_count"
        case roundTripSeconds = "etcd_network_peer_round_trip_time_seconds_sum"
        case roundTrips = "etcd_network_peer_round_trip_time_seconds_count"
        case activePeers = "etcd_network_active_peers"
        case receivedBytes = "etcd_network_peer_received_bytes_total"
        case residentMemory = "process_resident_memory_bytes"
        case startTime = "process_start_time_seconds"
        case diskStalled = "etcd_swift_disk_stalled"
        case diskNearlyFull = "etcd_swift_disk_nearly_full"
        case memoryLimit = "etcd_swift_memory_limit_bytes"
        case build = "etcd_swift_build_info"
        case awaitedMembers = "etcd_swift_restore_awaited"
        case olderPeers = "etcd_swift_older_peers"
        case awaitsPromotion = "etcd_swift_awaits_promotion"
        case promotionWaits = "etcd_swift_promotion_waits"
        case rotation = "etcd_swift_ca_rotation"
        case moves = "etcd_swift_moves"
        case waitsWithoutData = "etcd_swift_waits_without_data"
        case keptData = "etcd_swift_kept_data_bytes"
        case processManager = "etcd_swift_process_manager"
        case forcedNewCluster = "etcd_swift_forced_new_cluster"
        case databaseLost = "etcd_swift_database_lost"
        case splitBrain = "etcd_swift_split_brain"
        case otherOrigins = "etcd_swift_members_of_other_origin"
        case status = "etcd_swift_status"
        case shutOut = "etcd_swift_shut_out"
        case standbyConnected = "etcd_swift_standby_connected"
        case standbyRevisions = "etcd_swift_standby_lag_revisions"
        case standbySeconds = "etcd_swift_standby_lag_seconds"
        case clientWatches = "etcd_swift_client_watches"
        case certificateExpiry = "etcd_swift_tls_certificate_expiry_seconds"
    }

    struct Series {
        /// As written, without the braces.
        var labels = ""
        var value: Double

        func label(_ name: String) -> String? {
            let start = name + "=\""
            return labels.split(separator: ",").first { $0.hasPrefix(start) }.map { String($0.dropFirst(start.count).prefix { $0 != "\"" }) }
        }
    }

    /// Larger values are left out, so that each converts to an integer.
    private static let valueMax = 9e18

    var series: [Name: [Series]] = [:]

    init() {}

    package init(page: [UInt8]) {
        var (start, position) = (0, 0)
        while position <= page.count {
            if position == page.count || page[position] == UInt8(ascii: "\n") {
                if start < position, page[start] == UInt8(ascii: "e") || page[start] == UInt8(ascii: "p") { add(page, start, position) }
                start = position + 1
            }
            position += 1
        }
    }

    private mutating func add(_ page: [UInt8], _ start: Int, _ end: Int) {
        var nameEnd = start
        while nameEnd < end, page[nameEnd] != UInt8(ascii: "{"), page[nameEnd] != UInt8(ascii: " ") { nameEnd += 1 }
        // Most lines are buckets of histograms, which are never needed.
        guard !page[start..<nameEnd].reversed().starts(with: "_bucket".utf8.reversed()) else { return }
        guard nameEnd < end, let name = Name(rawValue: String(decoding: page[start..<nameEnd], as: UTF8.self)) else { return }
        let rest = page[nameEnd..<end]
        let brace = rest.lastIndex(of: UInt8(ascii: "}"))
        let number = rest[(brace.map { $0 + 1 } ?? nameEnd)...].split { $0 <= UInt8(ascii: " ") }.first ?? []
        guard let value = Double(String(decoding: number, as: UTF8.self)), value.magnitude < Self.valueMax else { return }
        series[name, default: []].append(Series(labels: brace.map { String(decoding: rest[(nameEnd + 1)..<$0], as: UTF8.self) } ?? "", value: value))
    }

    package subscript(name: Name) -> Double? { series[name]?.first?.value }

    /// The series whose `label` names a member.
    package subscript(name: Name, label: String, member: UInt64) -> Double? {
        series[name]?.first { $0.label(label) == String(member, radix: 16) }?.value
    }

    /// The values of `label` in the series that are not 0.
    package func labels(_ name: Name, _ label: String) -> [String] {
        series[name, default: []].filter { $0.value != 0 }.compactMap { $0.label(label) }
    }

    /// It is the page of one of our members, and not of the official etcd.
    package var isOurs: Bool { self[.diskStalled] != nil }

    /// Nil: the page does not tell.
    package var processManager: ProcessManager? { labels(.processManager, "manager").first.flatMap { ProcessManager(rawValue: $0) } }

    /// The sum of the series of `answers` or `answerSeconds` for reads, or for all other requests.
    package func total(_ name: Name, ofReads: Bool) -> Double {
        series[name, default: []].filter { ["Range", "ReadonlyTxn"].contains($0.label("type") ?? "") == ofReads }.reduce(0) { $0 + $1.value }
    }

    /// Whose page this is; nil for that of a proxy.
    package var memberID: UInt64? { labels(.id, "server_id").first.flatMap { UInt64($0, radix: 16) } }

    /// The members that the page's `label` names in the series that are not 0.
    package func members(_ name: Name, _ label: String) -> [UInt64] { labels(name, label).compactMap { UInt64($0, radix: 16) } }

    /// Those that are raised.
    package var alarms: [(member: UInt64, kind: String)] {
        series[.alarms, default: []].filter { $0.value != 0 }.map {
            ($0.label("server_id").flatMap { UInt64($0, radix: 16) } ?? 0, $0.label("alarm_type") ?? "UNKNOWN")
        }
    }

    /// What the member `id`, whose page this is, would answer to a Status call.
    package func status(of id: UInt64) -> Etcdserverpb.StatusResponse {
        func number(_ name: Name) -> Int64 { Int64(max(0, self[name] ?? 0)) }
        var status = Etcdserverpb.StatusResponse()
        status.header = .with { $0.revision = number(.revision) }
        status.version = labels(.version, "server_version").first ?? ""
        // The metrics do not say which other member leads.
        status.leader = number(.isLeader) == 1 ? id : number(.hasLeader) == 1 ? .max : 0
        (status.raftIndex, status.raftAppliedIndex) = (UInt64(number(.committed)), UInt64(number(.applied)))
        (status.dbSize, status.dbSizeInUse) = (number(.size), number(.sizeInUse))
        status.errors = labels(.alarms, "alarm_type").map { "alarm:" + $0 }
        if number(.shutOut) == 1 { status.errors.append(Etcdserverpb.StatusResponse.shutOut) }
        return status
    }

    /// What a leader's status says of these members.
    package func standbys(among ids: [UInt64]) -> [Etcdserverpb.Standby] {
        ids.compactMap { id in
            guard let connected = self[.standbyConnected, "To", id] else { return nil }
            var standby: Etcdserverpb.Standby = .with { ($0.id, $0.silent) = (id, connected == 0) }
            guard let revisions = self[.standbyRevisions, "To", id], let seconds = self[.standbySeconds, "To", id] else { return standby }
            (standby.known, standby.revisions, standby.milliseconds) = (
                true, Int64(min(max(0, revisions), 1e18)), Int64(min(max(0, seconds), 1e12) * 1000)
            )
            return standby
        }
    }
}
