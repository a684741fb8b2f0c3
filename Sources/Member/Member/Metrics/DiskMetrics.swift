import DataFiles
import EtcdBase
import EtcdSystem

/// What the log's and the database's thread measure (metrics.tsv, `etcd_disk_…`, `etcd_snap_…`).
final class DiskMetrics: Sendable {
    let logWrite: Histogram
    let logSync: Histogram
    /// etcd calls this a gauge, though it only grows.
    let logBytes: Gauge
    let snapEncoding: Histogram
    let snapSync: Histogram
    let snapTotal: Histogram

    let commit: Histogram
    let snapshot: Histogram
    let defragmentation: Histogram
    let defragmentationsRunning: Gauge
    let hash: Histogram
    let hashThroughRevision: Histogram
    let compactionSlice: Histogram
    let compaction: Histogram
    let compactedRows: Counter
    let lastCompaction: Gauge
    let snapshotsBeingApplied: Gauge

    init(_ registry: MetricsRegistry) {
        let quick = Histogram.exponential(start: 0.001, factor: 2, count: 14)
        func seconds(_ name: String, _ help: String, _ bounds: [Double]) -> Histogram { registry.histogram(name, help: help, bounds: bounds) }
        logWrite = seconds("etcd_disk_wal_write_duration_seconds", "Duration of one write to the write-ahead log, excluding the sync.", quick)
        logSync = seconds(
            "etcd_disk_wal_fsync_duration_seconds", "Duration of one sync of the write-ahead log. Every client write waits for a sync.", quick)
        logBytes = registry.gauge("etcd_disk_wal_write_bytes_total", help: "Bytes written to the write-ahead log since startup.")
        snapEncoding = seconds("etcd_debugging_snap_save_marshalling_duration_seconds", "Time to encode a .snap file.", quick)
        snapSync = seconds("etcd_snap_fsync_duration_seconds", "Time to sync a .snap file.", quick)
        snapTotal = seconds("etcd_debugging_snap_save_total_duration_seconds", "Time to save a .snap file, from its encoding to the sync.", quick)

        commit = seconds("etcd_disk_backend_commit_duration_seconds", "Time to commit a batch of writes to the database.", quick)
        snapshot = seconds(
            "etcd_disk_backend_snapshot_duration_seconds", "Time to write the whole database into a snapshot file.",
            Histogram.exponential(start: 0.01, factor: 2, count: 17))
        defragmentation = seconds(
            "etcd_disk_backend_defrag_duration_seconds", "Time of one defragmentation of the database.",
            Histogram.exponential(start: 0.1, factor: 2, count: 13))
        defragmentationsRunning = registry.gauge("etcd_disk_defrag_inflight", help: "1 while the database is being defragmented, 0 otherwise.")
        let long = Histogram.exponential(start: 0.01, factor: 2, count: 15)
        hash = seconds("etcd_mvcc_hash_duration_seconds", "Time to hash the whole database (Hash).", long)
        hashThroughRevision = seconds("etcd_mvcc_hash_rev_duration_seconds", "Time to hash the keys up to one revision (HashKV).", long)

        let prefix = "etcd_debugging_mvcc_db_compaction_"
        compactionSlice = registry.histogram(
            prefix + "pause_duration_milliseconds", help: "Time for which one compaction batch blocks other database work.",
            bounds: Histogram.exponential(start: 1, factor: 2, count: 13))
        compaction = registry.histogram(
            prefix + "total_duration_milliseconds", help: "Duration of a database compaction, including the pauses between batches.",
            bounds: Histogram.exponential(start: 100, factor: 2, count: 14))
        compactedRows = registry.counter(prefix + "keys_total", help: "Old versions of keys that compactions have removed from the database.")
        lastCompaction = registry.gauge(
            prefix + "last", help: "Unix time in seconds at which the last database compaction finished, or 0 if none has.")
        snapshotsBeingApplied = registry.gauge(
            "etcd_server_snapshot_apply_in_progress_total", help: "1 while a database from the leader is being installed, 0 otherwise.")
    }

    func saved(_ times: WALSaveTimes) {
        logBytes.add(Double(times.bytes))
        logWrite.observe(times.write.seconds)
        if let sync = times.sync { logSync.observe(sync.seconds) }
    }

    func saved(_ times: SnapFiles.SaveTimes) {
        snapEncoding.observe(times.encoding.seconds)
        snapSync.observe(times.sync.seconds)
        snapTotal.observe(times.total.seconds)
    }
}
