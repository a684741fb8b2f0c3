import EtcdBase
import EtcdWire
import Storage

extension Store {
    /// Starts a compaction and writes the CompactionResponse. From now on reads below the revision are refused. `advanceCompaction`
    /// compacts the index in slices and returns the background thread's part.
    package mutating func compact(
        _ request: Etcdserverpb.CompactionRequest.View, stamp: ResponseStamp?, into out: inout ByteBuffer
    ) throws(StoreError) {
        try compact(to: request.revision)
        out.appendResponseHeader(stamp, revision: currentRevision)
    }

    package mutating func compact(to revision: Int64) throws(StoreError) {
        if revision <= compactRevision { throw .compacted }
        if revision > currentRevision { throw .futureRevision }
        startCompaction(to: revision, remembersHash: !isCompacting)
        backend.scheduleCompaction(to: revision)
    }

    /// Goes on from a later revision, and compacts all before it. The compaction's row is what keeps the revision over a restart.
    package mutating func skip(to revision: Int64) {
        precondition(revision > currentRevision, "a revision never goes back")
        currentRevision = revision
        startCompaction(to: revision, remembersHash: false)
        backend.scheduleCompaction(to: revision)
    }

    mutating func startCompaction(to revision: Int64, remembersHash: Bool) {
        defer { compactRevision = revision }
        guard let present = compaction else {
            compaction = index.startCompaction(to: revision, previous: compactRevision, remembersHash: remembersHash)
            return
        }
        guard isCompactionHeld, untouchedCompaction != nil else {
            compactionToCome = revision
            return
        }
        // The one before waits for a reader and has done nothing yet. One walk serves all.
        compaction = index.startCompaction(to: revision, previous: present.previous, remembersHash: false)
        compactionToCome = nil
    }

    /// True until all rows that the last compactions dropped have been deleted from the backend.
    package var isCompacting: Bool { compaction != nil || !jobs.isEmpty }

    /// Continues the compaction of the index, looking at no more than `budget` keys (about 0.1 µs each). Gives each
    /// job once; to be called until `needsCompactionTurn` is false, and again after the next compaction began.
    package mutating func advanceCompaction(budget: Int) -> CompactionJob? {
        if budget > 0 { finishWalk(budget: budget) }
        guard givenJobs < jobs.count else { return nil }
        givenJobs += 1
        return jobs[givenJobs - 1]
    }

    /// The revision of a compaction that has not touched the index yet: earlier revisions can still be read in parts.
    package var untouchedCompaction: Int64? {
        guard let walk = compaction, prunedRevision < walk.revision else { return nil }
        return walk.revision
    }

    package var needsCompactionTurn: Bool { compaction != nil || givenJobs < jobs.count }

    private mutating func finishWalk(budget: Int) {
        guard var walk = compaction else { return }
        prunedRevision = walk.revision
        // Otherwise its list would be copied when it grows.
        compaction = nil
        guard index.advance(&walk, budget: budget) else {
            compaction = walk
            return
        }
        jobs.append(
            CompactionJob(
                revision: walk.revision, previous: walk.previous, dropped: walk.dropped, keepsNothing: walk.keepsNothing,
                remembersHash: walk.remembersHash))
        guard let next = compactionToCome.take() else { return }
        compaction = index.startCompaction(to: next, previous: walk.revision, remembersHash: false)
    }

    /// To be called when the job's rows have been deleted from the backend. `hash` is nil if there is none.
    package mutating func compacted(_ revision: Int64, hash: UInt32?) {
        guard let place = jobs.firstIndex(where: { $0.revision == revision }) else { return }
        let job = jobs.remove(at: place)
        if place < givenJobs { givenJobs -= 1 }
        guard let hash, job.remembersHash else { return }
        hashes.insert(KeyValueHash(hash: hash, compactRevision: job.previous, revision: job.revision))
    }
}
