import EtcdBase
import EtcdWire
import Storage

extension Store {
    /// The keys whose last change has a revision after `revision`, in the order of those changes. A deleted key has only its name, and may come more
    /// than once. A page has whole revisions, and ends after about `bytesMax`. `last` is the last revision that it covers.
    package func latestChanges(after revision: Int64, bytesMax: Int) throws(StoreError) -> (pairs: [Mvccpb.KeyValue], last: Int64) {
        var pairs: [Mvccpb.KeyValue] = []
        var (bytes, last, isComplete): (Int, Int64, Bool) = (0, revision, true)
        var damaged: Revision?
        guard revision < currentRevision else { return ([], currentRevision) }
        backend.scanRows(from: Revision(main: revision + 1, sub: 0)) { changed, isTombstone, row in
            if changed.main != last, bytes >= bytesMax { isComplete = false }
            guard isComplete else { return false }
            guard let pair = try? Mvccpb.KeyValue(decoding: row) else {
                damaged = changed
                return false
            }
            // Rows that are left out take time too.
            (bytes, last) = (bytes + row.byteCount + 256, changed.main)
            let latest: Revision? = self.revision(of: pair.key.rawSpan, at: currentRevision)
            if isTombstone ? latest == nil : latest == changed { pairs.append(pair) }
            return true
        }
        if let damaged { throw self.damaged(damaged) }
        return (pairs, isComplete ? currentRevision : last)
    }
}
