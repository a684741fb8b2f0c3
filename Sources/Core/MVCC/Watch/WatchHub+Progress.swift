import EtcdBase

/// Progress notifications. They promise that all events up to their revision have been sent on the stream.
///
/// So none is sent while one of its watchers still needs events from the history (etcd #15220), or for a watcher whose first revision is in
/// the future (etcd #20221).
extension WatchHub {
    /// A progress request gets one answer for all watchers of the stream, with watch id −1. It gets none if one of them is not synced, and
    /// the client repeats its request.
    package mutating func progress(_ id: WatchStreamID, into outputs: inout WatchOutputs) {
        guard let stream = slot(id) else { return }
        let record = streams[Int(stream)]
        #if PLANTED_BUGS
            if PlantedBug.isActive(.progressAhead) { return send(stream, .init(watchID: -1, revision: published), into: &outputs) }
        #endif
        guard record.watcherCount > 0, record.unsyncedCount == 0, record.waitingCount == 0, !record.isBlocked else { return }
        send(stream, .init(watchID: -1, revision: published), into: &outputs)
    }

    /// When `tick` is to be called next.
    package var nextDeadline: Instant? { progressRounds.first.map { Instant(nanoseconds: $0.rank) } }

    /// Sends the progress notifications that are due. Early and spurious calls do nothing.
    package mutating func tick(_ now: Instant, into outputs: inout WatchOutputs) {
        while let (deadline, stream) = progressRounds.first, deadline <= now.nanoseconds {
            progressRounds.set(stream, rank: (now + jitteredInterval()).nanoseconds)
            notify(stream, into: &outputs)
        }
    }

    /// To be called when the store has begun a compaction. A watcher without events knows only an old revision. If its connection broke, it could
    /// not go on from there any more. So it learns the present one now, within a second (etcd #20262).
    package mutating func historyCompacted(_ now: Instant) {
        for stream in streams.indices where streams[stream].progressCount > 0 {
            streams[stream].isNotifiedWhole = true
            progressRounds.set(UInt32(stream), rank: now.nanoseconds + Int64(random.next() % 1_000_000_000))
        }
    }

    mutating func expectProgress(_ stream: UInt32, now: Instant) {
        guard !progressRounds.contains(stream) else { return }
        progressRounds.set(stream, rank: (now + jitteredInterval()).nanoseconds)
    }

    private mutating func notify(_ stream: UInt32, into outputs: inout WatchOutputs) {
        let isWhole = streams[Int(stream)].isNotifiedWhole
        streams[Int(stream)].isNotifiedWhole = false
        var watcher = streams[Int(stream)].firstWatcher
        while watcher != Self.none {
            let record = watchers[Int(watcher)]
            if record.options.contains(.progress) {
                if isWhole || record.options.contains(.progressIsDue), record.state == .live, !streams[Int(stream)].isBlocked {
                    send(stream, .init(watchID: record.id, revision: published), into: &outputs)
                }
                watchers[Int(watcher)].options.insert(.progressIsDue)
            }
            watcher = record.nextInStream
        }
    }

    private mutating func jitteredInterval() -> Interval {
        let tenth = limits.progressInterval.nanoseconds / 10
        return limits.progressInterval + Interval(nanoseconds: tenth > 0 ? Int64(random.next() % UInt64(tenth)) : 0)
    }
}
