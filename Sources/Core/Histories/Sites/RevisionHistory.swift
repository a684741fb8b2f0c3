import EtcdBase

/// When a member had applied which entry and revision. From it a leader tells how far a standby is behind. Owned by the replica's thread.
package struct RevisionHistory: Sendable {
    private struct Sample {
        var index: LogIndex
        var revision: Int64
        var at: Instant
    }

    /// Oldest first.
    private var samples: [Sample] = []
    private static let samplesMax: Int = 1024

    package init() {}

    /// With every tick.
    package mutating func note(_ index: LogIndex, revision: Int64, now: Instant) {
        guard samples.last.map({ index > $0.index }) ?? true else { return }
        if samples.count >= Self.samplesMax { thin(now: now) }
        samples.append(Sample(index: index, revision: revision, at: now))
    }

    /// Old samples become sparse, but no gap grows beyond a sixteenth of its age.
    private mutating func thin(now: Instant) {
        var kept: [Sample] = [samples[0]]
        for (sample, next) in zip(samples.dropFirst(), samples.dropFirst(2))
        where (next.at - kept[kept.count - 1].at).nanoseconds > (now - next.at).nanoseconds / 16 {
            kept.append(sample)
        }
        samples = kept + samples.suffix(1)
    }

    /// Nothing before this entry is needed any more.
    package mutating func forget(before index: LogIndex) {
        if let last = samples.lastIndex(where: { $0.index <= index }) { samples.removeFirst(last) }
    }

    /// How far a member with the entries up to `match` is behind this one: at most so many revisions, and at least so long.
    package func lag(of match: LogIndex, behind index: LogIndex, revision: Int64, now: Instant) -> (revisions: Int64, time: Interval) {
        guard match < index else { return (0, .zero) }
        let known: Int64 = samples.last { $0.index <= match }?.revision ?? 0
        let revisions: Int64 = min(revision - known, Int64(clamping: index.rawValue - match.rawValue))
        return (revisions, samples.first { $0.index > match }.map { now - $0.at } ?? .zero)
    }
}
