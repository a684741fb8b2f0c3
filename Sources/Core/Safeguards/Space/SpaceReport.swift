import Auth
import EtcdBase
import EtcdWire
import MVCC

/// The log message that says what has filled the quota. Makes the passes of a `SpaceSurvey` in slices, one with each tick. Replica's thread.
struct SpaceReport {
    /// One pass over the keys of a prefix.
    private final class Scan {
        var cursor: UsageCursor
        var tally: ChildTally

        init(_ cursor: UsageCursor, _ tally: consuming ChildTally) {
            self.cursor = cursor
            self.tally = tally
        }
    }

    private var survey: SpaceSurvey?
    private var scan: Scan?
    /// There is one message for each time that the quota is full, and at most one a minute.
    private var isTold = false
    private var nextAt = Instant(nanoseconds: 0)

    /// About 5 ms. Writes are refused meanwhile, but reads go on.
    private static let sliceEffort = 1 << 18

    /// Returns the message when it is complete.
    mutating func advance(isFull: Bool, in store: borrowing Store, quotaBytes: Int64, now: Instant) -> String? {
        if !isFull { isTold = false }
        if isFull, !isTold, survey == nil, nextAt <= now { (survey, isTold, nextAt) = (SpaceSurvey(), true, now + .seconds(60)) }
        guard let request = survey?.next else { return nil }
        if let response = advance(request, in: store) { survey?.take(response) }
        guard let done = survey, done.next == nil else { return nil }
        survey = nil
        return "the database has reached its quota of \(Self.size(quotaBytes)): \(done.text(size: Self.size, name: QuotaRule.readable)). "
            + (done.isMostlyHistory ? Self.cureForHistory : Self.cureForLiveData)
    }

    private static let cureForHistory =
        "To keep the history, raise --quota-backend-bytes, which needs no restart. Otherwise compact (etcdctl compaction, --auto-compaction-retention)"
    private static let cureForLiveData =
        "Raise --quota-backend-bytes, which needs no restart. Otherwise delete keys that are not needed (etcdctl du), and then compact"

    /// Nil while the pass goes on. One that a compaction has overtaken begins anew.
    private mutating func advance(_ request: Usagepb.ChildrenRequest, in store: borrowing Store) -> Usagepb.ChildrenResponse? {
        do {
            if scan == nil {
                let cursor = try store.cursor(over: KeyIntervals.all.parts(ofPrefix: request.prefix), namespaceBytes: 0, revision: 0)
                scan = Scan(cursor, try ChildTally(request))
            }
            guard let scan else { return nil }
            try store.advance(&scan.cursor, effort: Self.sliceEffort, into: &scan.tally)
            guard scan.cursor.isAtEnd else { return nil }
            self.scan = nil
            var response: Usagepb.ChildrenResponse = scan.tally.finish()
            response.revision = scan.cursor.revision
            return response
        } catch {
            scan = nil
            return nil
        }
    }

    private static func size(_ bytes: Int64) -> String {
        let (unit, name): (Int64, String) = bytes >= 10_000_000 ? (1_000_000, "MB") : bytes >= 10_000 ? (1000, "kB") : (1, "B")
        return "\(bytes / unit) \(name)"
    }
}
