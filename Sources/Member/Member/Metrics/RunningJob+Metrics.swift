import EtcdBase
import EtcdSystem
import EtcdWire
import Storage

/// What the background thread's jobs show of themselves.
extension RunningJob {
    func noteBegin(in metrics: DiskMetrics) { running(in: metrics)?.set(1) }

    func noteFailure(in metrics: DiskMetrics) { running(in: metrics)?.set(0) }

    func noteSlice(_ time: Interval, in metrics: DiskMetrics) {
        if case .compaction(_, _, _, false) = self { metrics.compactionSlice.observe(time.seconds * 1000) }
    }

    func noteEnd(after time: Interval, in metrics: DiskMetrics, _ timeline: Timeline) {
        running(in: metrics)?.set(0)
        switch self {
        case .compaction(let compaction, _, _, _):
            metrics.compaction.observe(time.seconds * 1000)
            metrics.compactedRows.add(UInt64(compaction.deletedRows))
            metrics.lastCompaction.set(Double(Clock.wallNanoseconds / 1_000_000_000))
            let text: String = "the history before revision \(compaction.revision) was compacted"
            timeline.note(TimelineEvent(.compaction, .info, text, milliseconds: time.milliseconds))
        case .hashRows: metrics.hashThroughRevision.observe(time.seconds)
        case .hashBuckets: metrics.hash.observe(time.seconds)
        case .snapshot: metrics.snapshot.observe(time.seconds)
        case .defragment: metrics.defragmentation.observe(time.seconds)
        case .install: break
        }
    }

    private func running(in metrics: DiskMetrics) -> Gauge? {
        switch self {
        case .defragment: metrics.defragmentationsRunning
        case .install: metrics.snapshotsBeingApplied
        case .compaction, .hashRows, .hashBuckets, .snapshot: nil
        }
    }
}
