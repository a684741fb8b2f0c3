import EtcdBase
import EtcdWire
import Storage

/// The key-value store. Owned by the replica's thread.
///
/// Decides what a request reads and changes, exactly as etcd does. Its owner decides whether a request may run (quorum, permissions,
/// space), informs watchers, and has dropped rows deleted from the backend. Requests are views over their encoded bytes. Responses are
/// written into a buffer, and rows are copied as they are stored.
package struct Store: ~Copyable {
    package var backend: Backend
    var index: KeyIndex

    /// Main revision of the latest write transaction; an empty store is at 1.
    package internal(set) var currentRevision: Int64
    /// Reads below it are refused; −1 before the first compaction.
    package internal(set) var compactRevision: Int64
    /// The compaction of the index that is under way, if there is one.
    var compaction: CompactionWalk?
    /// The revision of the next one, which begins when that is done and serves all that were asked for meanwhile.
    var compactionToCome: Int64?
    /// The next compaction must not begin to change the index yet.
    package var isCompactionHeld = false
    /// Revisions before this one are no longer complete in the index.
    var prunedRevision: Int64
    /// Compactions whose rows have to be deleted from the backend, oldest first. The first `givenJobs` have been handed out.
    var jobs: [CompactionJob] = []
    var givenJobs = 0
    var hashes = CompactionHashes()
    /// For counting at a past revision: reading one change costs about as much as visiting so many keys.
    var keysPerChange = 10
    /// Where the answer that was written last lacks rows.
    private var gaps: [AnswerGap] = []

    // MARK: single writes

    /// Applies a put and writes its PutResponse. False: it was applied, but the budget was too small for the answer.
    @discardableResult
    package mutating func put(
        _ request: Etcdserverpb.PutRequest.View, in message: RawSpan, stamp: ResponseStamp?, leaseExists: (LeaseID) -> Bool,
        budget: AnswerBudget = .message, changes: inout ChangeSet, into out: inout ByteBuffer
    ) throws(StoreError) -> Bool {
        if request.lease != 0, !leaseExists(LeaseID(request.lease)) { throw .leaseNotFound }
        var transaction = Transaction(after: currentRevision, budget)
        try apply(request, in: message, &transaction, stamp: stamp, &changes, into: &out)
        finish(transaction)
        return !request.prevKv || transaction.isAnswered
    }

    /// Applies a range deletion and writes its DeleteRangeResponse. False: it was applied, but the budget was too small for the
    /// answer.
    @discardableResult
    package mutating func deleteRange(
        _ request: Etcdserverpb.DeleteRangeRequest.View, in message: RawSpan, stamp: ResponseStamp?,
        budget: AnswerBudget = .message, changes: inout ChangeSet, into out: inout ByteBuffer
    ) throws(StoreError) -> Bool {
        var transaction = Transaction(after: currentRevision, budget)
        try apply(request, in: message, &transaction, stamp: stamp, &changes, into: &out)
        finish(transaction)
        return !request.prevKv || transaction.isAnswered
    }

    /// Writes the RangeResponse. Requires that the request was validated.
    ///
    /// Returns what the budget has left for later. It belongs at the end of what was written.
    package func range(
        _ request: Etcdserverpb.RangeRequest.View, in message: RawSpan, stamp: ResponseStamp?, _ budget: inout AnswerBudget,
        into out: inout ByteBuffer
    ) throws(StoreError) -> RangeCursor? {
        try appendRange(request, in: message, at: Revision(main: currentRevision, sub: .max), stamp: stamp, &budget, into: &out)
    }

    mutating func finish(_ transaction: Transaction) {
        if transaction.hasChanges { currentRevision = transaction.main }
        if !transaction.gaps.isEmpty, transaction.isAnswered { gaps = transaction.gaps }
    }

    /// Where the answer that was written last lacks rows. Nil if it is whole.
    package mutating func takeGaps() -> [AnswerGap]? {
        guard !gaps.isEmpty else { return nil }
        defer { gaps = [] }
        return gaps
    }

    /// Frees the index of a store that is about to be replaced. No key may be read or written afterwards.
    package mutating func unloadKeys() {
        index = KeyIndex(hashSeed: Self.fixedHashSeed)
        index.isUnloaded = true
    }

    // MARK: lookups for watches

    /// Revision of the row that a reader at main revision `main` sees for `key`; nil if the key did not exist then. Requires
    /// main ≥ compactRevision for a right answer.
    package func revision(of key: RawSpan, at main: Int64) -> Revision? { index.revision(of: key, at: main) }

    /// Keys that exist at present. The row with which a restore raises the revision has the empty key, which no client sees.
    package var keyCount: Int { index.liveCount - (!index.isUnloaded && index.find(RawSpan())?.isAlive == true ? 1 : 0) }
}
