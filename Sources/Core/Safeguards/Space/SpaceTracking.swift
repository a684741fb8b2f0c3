import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine

/// What one tick of `SpaceTracking` asks the member to do.
package struct SpaceWork: Equatable {
    /// The revision to propose a compaction to.
    package var compaction: Int64?
    package var defragments: Bool = false
    /// For the log.
    package var warning: String?
}

/// Decides what a member does by itself so that space does not stay short: it compacts, shrinks its file, holds writes back, and raises or ends
/// alarms. `Replica+Space.swift` carries that out. Replica's thread.
package struct SpaceTracking {
    /// `takeProposals` has something to return.
    package private(set) var hasProposals: Bool = false
    /// While a write is admitted again: since when it has waited for room.
    package var retriedSince: Instant?
    private var alarms: SpaceAlarms { didSet { hasProposals = !alarms.proposals.due.isEmpty } }
    private var early = EarlyCompaction()
    private var claims = ClaimRate()
    private var shrinking = AutoDefragmenter()
    private var report = SpaceReport()
    private let configuration: SpaceConfiguration

    package init(_ configuration: SpaceConfiguration) {
        self.configuration = configuration
        alarms = SpaceAlarms(configuration)
    }

    /// `isCurrent`: the member has caught up with its leader. `mayDefragment`: no job, disk or checkpoint stands against a defragmentation.
    package mutating func tick(
        _ raft: borrowing RaftNode, _ state: borrowing ReplicatedState, isCurrent: Bool, mayDefragment: Bool, now: Instant
    ) -> SpaceWork {
        let facts = SpaceFacts(state, now: now)
        let isFull: Bool = reviewRefusals(facts, now: now)
        var work: SpaceWork = makeRoom(raft, facts, isFull: isFull, isCurrent: isCurrent, mayDefragment: mayDefragment, now: now)
        work.warning = report.advance(isFull: isFull, in: state.store, quotaBytes: facts.use.quotaBytes, now: now)
        return work
    }

    /// Returns true if the space alarm is raised, and the data is still too large to end it.
    private mutating func reviewRefusals(_ facts: SpaceFacts, now: Instant) -> Bool {
        if facts.alarms.isRaised(Alarms.noSpace) { return !alarms.hasRoomToDisarm(facts.use) }
        alarms.forgetRefusals(now: now)
        return false
    }

    private mutating func makeRoom(
        _ raft: borrowing RaftNode, _ facts: SpaceFacts, isFull: Bool, isCurrent: Bool, mayDefragment: Bool, now: Instant
    ) -> SpaceWork {
        var work = SpaceWork()
        let quotaBytes: Int64 = facts.use.quotaBytes
        let isDiskLow: Bool = raft.report.isDiskLow
        let isDue: Bool = early.isDue(dataBytes: facts.use.dataBytes, quotaBytes: quotaBytes, isShort: isFull || isDiskLow, now: now)
        if isDue, isCurrent { work.compaction = takeCompaction(facts, now: now) }
        if isCurrent { alarms.endAlarmsWithoutCause(raft, facts, now: now) }
        work.defragments = shrinksFile(facts, isReady: isCurrent && mayDefragment, isDiskLow: isDiskLow, now: now)
        return work
    }

    // MARK: Writes that exceed the quota

    /// To be called before a proposal. Refuses a write that exceeds the quota, and raises the alarm for this member unless the write may
    /// wait for room.
    package mutating func check(cost: Int64, _ state: borrowing ReplicatedState, now: Instant) throws(CallError) {
        guard cost > 0, !state.fits(cost) else { return }
        if !mayWaitForRoom(state, now: now) { alarms.noteRefusal(cost: cost, state, now: now) }
        throw .noSpace
    }

    /// The alarm stops all clients. So a write raises none if it could not have been made anyway: it is not permitted, is too large, or may exceed
    /// the quota of its prefix while others still have room.
    package mutating func check(
        cost: Int64, of message: RawSpan, hasPrefixQuota: Bool, _ state: borrowing ReplicatedState, now: Instant
    ) throws(CallError) {
        guard !state.fits(cost) else { return }
        guard message.byteCount <= configuration.maxRequestBytes, !hasPrefixQuota || !state.fits(state.configuration.quotaBytes / 20) else {
            throw .noSpace
        }
        try check(cost: cost, state, now: now)
    }

    /// A write waits until this member has compacted for it. It waits for a further compaction only if other writes have taken the room meanwhile.
    package func mayWaitForRoom(_ state: borrowing ReplicatedState, now: Instant) -> Bool {
        let facts = SpaceFacts(state, now: now)
        guard facts.alarms.isEmpty, facts.mayGainRoom else { return false }
        guard let since = retriedSince, let proposedAt = early.proposedAt, proposedAt >= since, !isCompacting(facts, now: now) else {
            return true
        }
        return facts.use.fitsQuota(alarms.roomToDisarm(quota: facts.use.quotaBytes) - Int64(clamping: facts.putBytes - early.putBytesBefore))
    }

    /// Whether the compaction is over or has made room, so that the writes that wait for it are to be admitted again.
    package func mayRetryWrites(_ state: borrowing ReplicatedState, now: Instant) -> Bool {
        let facts = SpaceFacts(state, now: now)
        return !isCompacting(facts, now: now) || alarms.hasRoomToDisarm(facts.use)
    }

    // MARK: Compaction before refusal

    private func isCompacting(_ facts: SpaceFacts, now: Instant) -> Bool {
        facts.isCompacting || early.isOnItsWay(compactRevision: facts.compactRevision, patience: configuration.patience, now: now)
    }

    /// The revision to compact to now. Any member that is short of space does so, since the leader may have a larger quota or be etcd.
    package mutating func takeCompaction(_ state: borrowing ReplicatedState, now: Instant) -> Int64? {
        takeCompaction(SpaceFacts(state, now: now), now: now)
    }

    private mutating func takeCompaction(_ facts: SpaceFacts, now: Instant) -> Int64? {
        guard let revision = facts.expiredRevision, !isCompacting(facts, now: now), !facts.alarms.isRaised(Alarms.corrupt) else { return nil }
        early.proposed(revision, dataBytes: facts.use.dataBytes, now: now)
        early.putBytesBefore = facts.putBytes
        return revision
    }

    /// Lifts the space alarms for one write that needs no room (`Quota.isCompactionClaim`). False if there were too many such writes.
    package mutating func beginClaim(under raised: Alarms, now: Instant) -> Bool {
        guard claims.take(now: now) else { return false }
        alarms.proposals.propose(.deactivate, raised.all(kind: Alarms.noSpace), now: now)
        return true
    }

    /// Raises the alarms again that `beginClaim` has lifted. `held`: those that an operator has raised.
    package mutating func endClaim(under raised: Alarms, held: [Alarms.Alarm], now: Instant) {
        alarms.proposals.propose(.activate, raised.all(kind: Alarms.noSpace), held: held, now: now)
    }

    // MARK: Alarms

    /// The encoded AlarmRequests that this member is to propose, in their order.
    package mutating func takeProposals() -> [Bytes] { exchange(&alarms.proposals.due, with: []) }

    /// The free bytes that the quota must have before the space alarm ends.
    package func roomToDisarm(_ state: borrowing ReplicatedState) -> Int64 { alarms.roomToDisarm(quota: state.configuration.quotaBytes) }

    /// An entry was applied.
    package mutating func note(_ notices: AppliedRequest.Notices, _ state: borrowing ReplicatedState, now: Instant) {
        if notices.contains(.exceededQuota) { alarms.raiseNoSpace(state, now: now) }
        if notices.contains(.alarmChanged) { alarms.proposals.proposedUntil = now }
    }

    /// To be called in every turn in which this member's disk or a follower's is nearly full. Returns whether this member has to refuse writes.
    package mutating func watchDisks(_ raft: borrowing RaftNode, _ state: borrowing ReplicatedState, now: Instant) -> Bool {
        alarms.watchDisks(raft, SpaceFacts(state, now: now), now: now)
        // A leader that is etcd gets no reports, and so leaves the alarm to each voter.
        let decidesAlone: Bool = raft.isOnlyVoter || !state.isLearner && raft.leaderLacksFences
        return raft.report.isDiskLow && (state.alarms.isRaised(Alarms.noSpace) || decidesAlone)
    }

    /// Alarms of the kind CORRUPT take the same way into the log, because their end affects the space alarms.
    package mutating func raiseCorruption(_ found: [Alarms.Alarm], now: Instant) { alarms.proposals.propose(.activate, found, now: now) }

    package mutating func endCorruption(_ ended: [Alarms.Alarm], of raised: Alarms, held: [Alarms.Alarm], now: Instant) {
        alarms.proposals.endCorruption(ended, of: raised, held: held, now: now)
    }

    // MARK: Defragmentation

    private func needToShrink(_ facts: SpaceFacts, isDiskLow: Bool) -> AutoDefragmenter.Need {
        let quota: Int64 = facts.use.quotaBytes
        return AutoDefragmenter.Need(
            fileBytes: facts.use.fileBytes, bytesInUse: facts.bytesInUse, quotaBytes: quota,
            isInTheWay: quota > 0 && !facts.use.fitsFile(alarms.roomToDisarm(quota: facts.use.quotaBytes)), isDiskLow: isDiskLow)
    }

    /// With every tick. True: the defragmentation is to start.
    private mutating func shrinksFile(_ facts: SpaceFacts, isReady: Bool, isDiskLow: Bool, now: Instant) -> Bool {
        guard facts.use.defragmentsByItself else { return false }
        // A member's data is left as it is while it may be evidence of damage.
        let isReady: Bool = isReady && !facts.isCompacting && !facts.alarms.isRaised(Alarms.corrupt)
        let (me, holder): (MemberID, MemberID?) = (facts.memberID, facts.turnHolder)
        let step: AutoDefragmenter.Step? = shrinking.step(
            needToShrink(facts, isDiskLow: isDiskLow), isReady: isReady, holder: holder, me: me, now: now)
        if case .tell(let note) = step { alarms.proposals.tell(note, as: me) }
        return step == .start
    }

    /// The defragmentation that `tick` has asked for is over.
    package mutating func fileShrunk(_ state: borrowing ReplicatedState, isDiskLow: Bool, now: Instant) {
        let facts = SpaceFacts(state, now: now)
        shrinking.finished(hasHelped: needToShrink(facts, isDiskLow: isDiskLow) == .none, now: now)
        alarms.proposals.tell(.endsTurn, as: facts.memberID)
    }
}
