import EtcdBase
import StateMachine

/// Decides when the leader compacts by itself, in etcd's two modes (limits.tsv, "mvcc"), and knows the revision of a period ago.
///
/// Every member notes when it had which revision, and keeps that in its database. So neither a restart nor a new leader begins the period anew. A running
/// member measures by the monotonic clock; only the time between two processes is taken from the system's clock.
struct AutoCompactor {
    private typealias Sample = (at: Instant, revision: Int64)

    /// How far the samples reach back; zero if there is no automatic compaction.
    private let period: Interval
    /// Oldest first. Only the first may be older than the period.
    private var samples: [Sample] = []
    private var lastCompaction: Instant
    private var lastRevision: Int64 = 0
    /// The Unix time of instant zero, as the stored row assumes it.
    private var storedOffset: Int64 = 0

    private static let revisionInterval = Interval.seconds(300)
    private static let longestInterval = Interval.seconds(3600)
    private static let samplesMax: Int64 = 1000
    /// A compaction that has not been applied is proposed again after this.
    private static let retryPause = Interval.seconds(10)

    init(_ rule: AutoCompaction, now: Instant) {
        lastCompaction = now
        period =
            switch rule {
            case .off: .zero
            case .periodic(let period): period
            case .revision: Self.revisionInterval
            }
    }

    var isOn: Bool { period > .zero }

    /// Between two compactions.
    private var interval: Interval { min(period, Self.longestInterval) }

    /// 0 if it is not known.
    func revisionOfPeriodAgo(now: Instant) -> Int64 { samples.first.map { now - $0.at >= period ? $0.revision : 0 } ?? 0 }

    /// With every tick. Returns the row if it has to be stored anew, which is also the case after the system's clock was set.
    mutating func note(revision: Int64, now: Instant, unixOffset: Int64) -> [UInt8]? {
        while samples.count > 1, now - samples[1].at >= period { samples.removeFirst() }
        let spacing = Interval(nanoseconds: max(interval.nanoseconds / 10, period.nanoseconds / Self.samplesMax))
        if samples.last.map({ revision > $0.revision && now - $0.at >= spacing }) ?? true {
            samples.append((now, revision))
        } else if saturatingDifference(unixOffset, storedOffset).magnitude < Interval.seconds(1).nanoseconds {
            return nil
        }
        storedOffset = unixOffset
        return samples.flatMap { saturatingSum($0.at.nanoseconds, unixOffset).bigEndianBytes + $0.revision.bigEndianBytes }
    }

    /// At the start. `row`: for each sample, the nanoseconds since 1970 and the revision, in 8 bytes each, big-endian.
    mutating func recall(_ row: [UInt8], revision: Int64, now: Instant, unixOffset: Int64) {
        func number(at start: Int) -> Int64 { row[start..<start + 8].reduce(0) { $0 << 8 | Int64($1) } }
        for start in stride(from: 0, to: row.count - 15, by: 16) where number(at: start + 8) <= revision {
            samples.append((min(now, Instant(nanoseconds: saturatingDifference(number(at: start), unixOffset))), number(at: start + 8)))
        }
        storedOffset = unixOffset
        lastCompaction = samples.first?.at ?? now
    }

    /// Whether the leader is to compact to `revision` now.
    mutating func takeDue(_ revision: Int64, compactRevision: Int64, now: Instant) -> Bool {
        guard now - lastCompaction >= (compactRevision < lastRevision ? min(interval, Self.retryPause) : interval) else { return false }
        (lastRevision, lastCompaction) = (revision, now)
        return true
    }
}
