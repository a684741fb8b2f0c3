import EtcdBase
import EtcdWire
import Storage

/// Chooses the branches of a transaction that only reads and compares many keys: piece by piece, all as of one revision.
package final class LongCompares {
    package private(set) var plan: TxnPlan = .init()
    package let message: Bytes
    package let revision: Int64
    /// The levels that are yet to be decided, with the comparisons that are left of them. The first one of the last level is under way.
    private var open: [(level: Int, compares: Range<Int>)] = []
    private var progress: Progress = .init()

    private static let rowsPerJob: Int = 32_768

    /// Of one comparison.
    private struct Progress {
        /// Where the next piece begins. Nil: at the comparison's key.
        var start: Bytes?
        var keys: Int = 0
        var isAtEnd: Bool = false
        /// For the next job. The more it gets, the closer they lie in the database.
        var rows: [Revision] = []
        var job: RowJob?
    }

    package init(_ message: Bytes, at revision: Int64) throws(WireError) {
        (self.message, self.revision) = (message, revision)
        try plan.decode(message.span)
        precondition(plan.isReadOnly)
        plan.succeeded = Array(repeating: false, count: plan.levels.count)
        open = [(0, plan.levels[0].compares)]
    }

    /// `Store.answer` has to follow before the store changes.
    package var isDone: Bool { open.isEmpty }

    /// Looks at up to `keysMax` more keys. A job that it returns is taken up by the next call.
    package func advance(in store: borrowing Store, keysMax: Int) throws(StoreError) -> RowJob? {
        guard revision >= store.prunedRevision else { throw .compacted }
        if let job = progress.job.take() {
            try job.finish(with: store.backend)
            if !job.rows.isEmpty { decide(false) }
        }
        var left: Int = keysMax
        while left > 0, progress.job == nil, let compares = open.last?.compares {
            guard let compare = compares.first.map({ plan.compares[$0] }) else {
                decide(true)
                continue
            }
            if !progress.isAtEnd {
                if !walk(compare, in: store, &left) { decide(false) }
            } else if progress.keys > 0 || store.holdsForMissing(compare) {
                open[open.count - 1].compares.removeFirst()
                progress = Progress()
            } else {
                decide(false)
            }
        }
        return progress.job
    }

    /// False if the index shows that the comparison does not hold. Where only the rows can tell, a job reads them.
    private func walk(_ compare: TxnPlan.Compare, in store: borrowing Store, _ left: inout Int) -> Bool {
        let message: Bytes = message
        let start: Bytes = progress.start ?? Bytes(copying: message.span.subscripted(compare.key))
        let target = Etcdserverpb.Compare.CompareTarget(rawValue: compare.target)
        var walk: KeyIndex.Walk = store.index.walk(BorrowedKeyRange(start.span, message.span.subscripted(compare.rangeEnd)))
        var (rows, last, keys): ([Revision], KeyRef?, Int) = (exchange(&progress.rows, with: []), nil, progress.keys)
        while left > 0, let ref = walk.next() {
            (last, left) = (ref, left - 1)
            guard let found = ref.revision(at: revision) else { continue }
            keys += 1
            if found != ref.latest || target == .value || target == .lease && ref.hasLease {
                rows.append(found)
            } else if !store.holds(compare, ref, in: message.span) {
                return false
            }
        }
        progress = Progress(start: last.map { Bytes($0.key.array + [0]) }, keys: keys, isAtEnd: walk.position == walk.end)
        if rows.count < Self.rowsPerJob, !progress.isAtEnd {
            progress.rows = rows
        } else if !rows.isEmpty {
            progress.job = RowJob(.compare(compare, message: message), rows[...], of: store.backend)
        }
        return true
    }

    private func decide(_ succeeded: Bool) {
        let level: Int = open.removeLast().level
        plan.succeeded[level] = succeeded
        progress = Progress()
        for case .txn(let nested) in plan.operations[plan.taken(level)] { open.append((nested, plan.levels[nested].compares)) }
    }
}
