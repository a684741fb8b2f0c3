import EtcdBase
import EtcdWire

/// Decides whether a cluster still has the history that was recorded. A restore may keep the cluster's id, and then revisions are used twice.
/// Pure functions.
enum HistoryCheck {
    /// Why the cluster has another history than `recorded`; nil if nothing says so. `header` is of a linearizable read that was sent when all of
    /// `recorded` was known, and `status` was asked for after it.
    ///
    /// An entry of the log makes one revision at most. So the log's index minus the revision never falls, while a restore begins the log anew and keeps
    /// the revision. `ChangeFile.idleEntries` is a lower bound of that difference.
    static func objection(to recorded: ChangeFile, _ header: Etcdserverpb.ResponseHeader, _ status: Etcdserverpb.StatusResponse) -> String? {
        guard header.clusterID == recorded.cluster.rawValue else { return "the cluster has another id now, \(ClusterID(header.clusterID).hex)" }
        guard header.revision >= recorded.last else { return "the cluster is back at revision \(header.revision): it was restored" }
        // Behind a proxy, the status may be of a member that lags.
        guard status.header?.revision ?? 0 >= header.revision else { return nil }
        let idleEntriesMax = saturatingDifference(Int64(clamping: max(status.raftIndex, status.raftAppliedIndex)), header.revision)
        return idleEntriesMax < recorded.idleEntries ? "the cluster's log has begun anew: it was restored" : nil
    }

    /// Of one revision, and never 0. It is even and of the puts alone, since a compaction to that revision may have removed its deletions; without
    /// puts it is odd and of the deleted keys. The number is stored in the clear, and so must not help to guess a value that is encrypted.
    static func fingerprint(of events: ArraySlice<Mvccpb.Event>, withValues: Bool) -> UInt32 {
        var rows = ByteBuffer()
        for event in events where event.type != .delete {
            guard var row = event.kv else { continue }
            rows.append(varint: UInt64(row.value.count))
            if !withValues { row.value = [] }
            row.encode(into: &rows)
        }
        guard rows.isEmpty else { return max(2, CRC32C.checksum(rows.span) & ~1) }
        for event in events { Mvccpb.KeyValue.with { $0.key = event.kv?.key ?? [] }.encode(into: &rows) }
        return CRC32C.checksum(rows.span) | 1
    }

    /// Whether a watch has to report the revision with that fingerprint again.
    static func hasPuts(_ fingerprint: UInt32) -> Bool { fingerprint != 0 && fingerprint % 2 == 0 }
}
