import EtcdBase
import EtcdWire
import MVCC
import Membership
import Raft
import Storage
import StoreV2

/// Applies a stopped member's log to a copy of its database, for the offline tools. No clock runs and nothing is proposed, so no lease expires.
///
/// Decides which entries are certain: those up to the commit index, and all that the only voter has, since it would commit them at its next start.
/// What an entry does is left to `ReplicatedState`. For one thread.
package struct LogReplay: ~Copyable {
    private var state: ReplicatedState
    private let writer: BackendWriter
    private let log: FoundLog
    private static let batchBytes = 16 << 20

    /// The last entry that the database reflects.
    package var applied: LogIndex { max(state.applied, state.consistentIndex) }
    /// The last entry that is known to be committed, of those that `run` has met.
    package private(set) var certain = LogIndex.zero

    /// Requires a log that begins at or before the position of the database, and whose terms do not descend.
    package init(_ log: FoundLog, engine: Engine, hashSeed: UInt64) throws(RecoveryError) {
        var configuration = ReplicatedState.Configuration()
        (configuration.memberID, configuration.clusterID) = (log.memberID, log.clusterID)
        // The member's flags are unknown. It has checked the quota before it proposed anything, and our entries carry the limit on learners.
        (configuration.quotaBytes, configuration.maxLearners) = (0, .max)
        let backend = try explained { () throws(BackendError) in try Backend(engine) }
        let state = try ReplicatedState(configuration, consuming: backend, after: log.snapshot, hashSeed: hashSeed, now: Instant(nanoseconds: 0))
        self.init(state, log)
    }

    private init(_ state: consuming ReplicatedState, _ log: FoundLog) {
        writer = state.store.backend.makeWriter()
        self.log = log
        self.state = state
    }

    /// Applies the certain entries, or all of them, and commits the result.
    package mutating func run(takesUncommitted: Bool) throws(BackendError) {
        certain = state.applied
        for entry in log.entries {
            if entry.index == certain.next, isCertain(entry.index) { certain = entry.index }
            guard takesUncommitted || entry.index == certain else { break }
            if entry.kind == .normal { applyRequest(entry) } else { applyConfigurationChange(entry) }
            if let fault = state.store.backend.fault { throw fault }
            state.advance(to: entry)
            state.forgetChanges()
            if state.store.backend.openByteCount >= Self.batchBytes { try commit() }
        }
        state.keepV2()
        try commit()
        while state.store.needsCompactionTurn {
            if let job = state.store.advanceCompaction(budget: 100_000) { try compact(job) }
        }
    }

    private func isCertain(_ index: LogIndex) -> Bool {
        index <= log.state.commit || state.isReplayed(index) || state.membership.voters.map(\.id) == [log.memberID]
    }

    private mutating func applyRequest(_ entry: Entry) {
        guard !entry.data.isEmpty else { return state.isReplayed(entry.index) ? () : state.confirmTakeovers() }
        let data = entry.data.span
        guard !state.isReplayed(entry.index) else {
            if state.replaysV2 { state.replayV2(data, unixTime: 0) }
            return
        }
        guard let request = CommittedRequest(decoding: data) else { return applyV2(data) }
        if request.kind == .v2 { return applyV2(data.subscripted(request.body)) }
        var discarded = ByteBuffer()
        let stamp = ResponseStamp(clusterID: log.clusterID, memberID: log.memberID, raftTerm: entry.term)
        _ = state.apply(request, in: data, now: Instant(nanoseconds: 0), stamp: stamp, budget: .none, into: &discarded)
    }

    private mutating func applyV2(_ data: RawSpan) {
        if let request = try? V2Request(decoding: data) { _ = state.apply(request, unixTime: 0) }
    }

    private mutating func applyConfigurationChange(_ entry: Entry) {
        guard let change = try? ConfigurationChange(decoding: entry.data, kind: entry.kind) else { return }
        if let takeover = change.takeover {
            if state.apply(takeover, entry) { storeConfiguration() }
            return
        }
        guard change.changes.count == 1, !change.isJoint,
            let logged = LoggedChange(change.changes[0], context: change.context), state.refusal(of: logged, at: entry.index) == nil
        else { return }
        guard !state.isReplayed(entry.index) else { return state.apply(logged, at: entry.index) }
        // In a member it is Raft that refuses this.
        if case .remove(let id) = logged, state.membership.voters.map(\.id) == [id] { return }
        state.apply(logged, at: entry.index)
        state.noteSpares(after: logged, context: change.context)
        storeConfiguration()
    }

    private mutating func storeConfiguration() {
        let members = state.membership.sorted
        state.storeConfiguration(ConfState(voters: members.filter { !$0.isLearner }.map(\.id), learners: members.filter(\.isLearner).map(\.id)))
    }

    private mutating func commit() throws(BackendError) {
        state.storePosition()
        guard let batch = state.store.backend.seal() else { return }
        try writer.commit(batch)
        state.store.backend.committed(batch.id)
    }

    private mutating func compact(_ job: CompactionJob) throws(BackendError) {
        var work = BackendCompaction(revision: job.revision, previous: job.previous, dropped: job.sortedDropped(), keepsNothing: job.keepsNothing)
        while try work.step(writer, budgetRows: 100_000) == .more { state.store.backend.renew() }
        state.store.backend.renew()
        state.store.compacted(job.revision, hash: nil)
    }
}
