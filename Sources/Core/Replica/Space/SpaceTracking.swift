import Cluster
import EtcdBase
import MVCC
import StateMachine
import Storage

/// What a member does by itself so that space does not stay short. `Replica+Space.swift` carries out what it decides. Replica's thread.
struct SpaceTracking {
    var alarms: AlarmProposals
    var writes = WritesWithoutRoom()
    var early = EarlyCompaction()
    var claims = ClaimRate()
    var shrinking = AutoDefragmenter()
    var report = SpaceReport()
    /// The cost of the largest write for which this member has raised or kept the present alarm.
    var refusedBytes: Int64?

    /// To be called before a proposal. Refuses a write that exceeds the quota, and raises the alarm for this member unless the write may wait for room.
    mutating func check(cost: Int64, _ state: borrowing ReplicatedState, now: Instant) throws(CallError) {
        guard cost > 0, !state.fits(cost) else { return }
        if !mayWaitForRoom(state, now: now) {
            refusedBytes = max(cost, refusedBytes ?? 0)
            alarms.raiseNoSpace(state, now: now)
        }
        throw .noSpace
    }

    /// The alarm stops all clients. So a write raises none if it could not have been made anyway: it is not permitted, is too large, or may exceed the
    /// quota of its prefix while others still have room.
    mutating func check(cost: Int64, of message: RawSpan, hasPrefixQuota: Bool, _ state: borrowing ReplicatedState, now: Instant) throws(CallError) {
        guard !state.fits(cost) else { return }
        guard message.byteCount <= state.configuration.maxRequestBytes, !hasPrefixQuota || !state.fits(state.configuration.quotaBytes / 20) else {
            throw .noSpace
        }
        try check(cost: cost, state, now: now)
    }

    // MARK: Compaction before refusal

    func isCompacting(_ state: borrowing ReplicatedState, now: Instant) -> Bool {
        state.store.isCompacting || early.isOnItsWay(compactRevision: state.store.compactRevision, patience: state.configuration.patience, now: now)
    }

    /// The revision to compact to now. Any member that is short of space does so, since the leader may have a larger quota or be etcd.
    mutating func takeCompaction(_ state: borrowing ReplicatedState, now: Instant) -> Int64? {
        guard let revision = state.expiredRevision, !isCompacting(state, now: now), !state.alarms.isRaised(Alarms.corrupt) else { return nil }
        early.proposed(revision, dataBytes: state.store.backend.dataBytes, now: now)
        early.putBytesBefore = state.counted.putBytes
        return revision
    }

    /// A write waits until this member has compacted for it. It waits for a further compaction only if other writes have taken the room meanwhile.
    private func mayWaitForRoom(_ state: borrowing ReplicatedState, now: Instant) -> Bool {
        guard state.alarms.isEmpty, state.mayGainRoom else { return false }
        guard let since = writes.retriedSince, let proposedAt = early.proposedAt, proposedAt >= since, !isCompacting(state, now: now) else {
            return true
        }
        return state.fitsQuota(roomToDisarm(state) - Int64(clamping: state.counted.putBytes - early.putBytesBefore))
    }

    /// For a write that `check` has refused. True: it is admitted again after the compaction.
    mutating func waitsForRoom(_ request: Request, _ batch: RequestBatch, _ state: borrowing ReplicatedState, now: Instant) -> Bool {
        guard mayWaitForRoom(state, now: now) else { return false }
        var waiting: WaitingRequest = WaitingRequest(request, of: batch).alone()
        waiting.isPostponed = batch.hasWaited || batch.isItsTurn
        return writes.add(waiting, now: now)
    }

    // MARK: Defragmentation

    private func needToShrink(_ state: borrowing ReplicatedState, isDiskLow: Bool) -> AutoDefragmenter.Need {
        let quota: Int64 = state.configuration.quotaBytes
        return AutoDefragmenter.Need(
            fileBytes: state.store.backend.sizeBytes, bytesInUse: state.store.backend.sizeInUseBytes, quotaBytes: quota,
            isInTheWay: quota > 0 && !state.fitsFile(roomToDisarm(state)), isDiskLow: isDiskLow)
    }

    /// With every tick. True: the defragmentation is to start.
    mutating func shrinksFile(_ state: borrowing ReplicatedState, isReady: Bool, isDiskLow: Bool, now: Instant) -> Bool {
        guard state.configuration.defragmentsByItself else { return false }
        // A member's data is left as it is while it may be evidence of damage.
        let isReady: Bool = isReady && !state.store.isCompacting && !state.alarms.isRaised(Alarms.corrupt)
        let (me, holder): (MemberID, MemberID?) = (state.configuration.memberID, state.space.turn.holder(now: now))
        let step: AutoDefragmenter.Step? = shrinking.step(
            needToShrink(state, isDiskLow: isDiskLow), isReady: isReady, holder: holder, me: me, now: now)
        if case .tell(let note) = step { alarms.tell(note, as: me) }
        return step == .start
    }

    mutating func fileShrunk(_ state: borrowing ReplicatedState, isDiskLow: Bool, now: Instant) {
        shrinking.finished(hasHelped: needToShrink(state, isDiskLow: isDiskLow) == .none, now: now)
        alarms.tell(.endsTurn, as: state.configuration.memberID)
    }
}

/// Writes that exceed the quota, and wait for a compaction that may make room.
struct WritesWithoutRoom {
    typealias Write = (request: WaitingRequest, since: Instant)

    /// Oldest first.
    private var waiting: [Write] = []
    private var bytes = 0
    /// While a write is admitted again: since when it has waited.
    var retriedSince: Instant?

    var isEmpty: Bool { waiting.isEmpty }

    /// False if too many wait.
    mutating func add(_ request: WaitingRequest, now: Instant) -> Bool {
        guard bytes < EarlyRequests.bytesMax else { return false }
        waiting.append((request, retriedSince ?? now))
        bytes += Self.bytes(of: request)
        return true
    }

    /// Removes those that have waited since `time` or longer.
    mutating func take(since time: Instant) -> [Write] {
        let taken = Array(waiting.prefix { $0.since <= time })
        waiting.removeFirst(taken.count)
        for write in taken { bytes -= Self.bytes(of: write.request) }
        return taken
    }

    private static func bytes(of request: WaitingRequest) -> Int { request.block.count + EarlyRequests.overheadBytes }
}

/// Decides when history that the retention has given up is compacted ahead of its time: when the data has used half of the room that the last
/// compaction left. So compactions are rare while present keys fill the quota slowly, and come in time when history fills it fast.
struct EarlyCompaction {
    /// The least size of the data since the last one.
    private var leastBytes: Int64 = 0
    private var proposedRevision: Int64 = 0
    private(set) var proposedAt: Instant?
    /// `OperationCounts.putBytes` at that time.
    var putBytesBefore: UInt64 = 0

    private static let pause = Interval.seconds(1)

    mutating func isDue(dataBytes: Int64, quotaBytes: Int64, isShort: Bool, now: Instant) -> Bool {
        leastBytes = min(leastBytes, dataBytes)
        if let proposedAt, now - proposedAt < Self.pause { return false }
        return isShort || quotaBytes > 0 && dataBytes - leastBytes > (quotaBytes - leastBytes) / 2
    }

    mutating func proposed(_ revision: Int64, dataBytes: Int64, now: Instant) {
        (proposedRevision, leastBytes, proposedAt) = (revision, dataBytes, now)
    }

    /// The last one is not applied yet, and not taken for lost.
    func isOnItsWay(compactRevision: Int64, patience: Interval, now: Instant) -> Bool {
        proposedRevision > compactRevision && proposedAt.map { now - $0 < patience } == true
    }
}

/// Bounds the transactions that pass without room (`Quota.isCompactionClaim`): a hundred at once, and then about a megabyte of them a day.
struct ClaimRate {
    private var paidUntil = Instant(nanoseconds: 0)

    private static let price = Interval.seconds(10)
    private static let burst: Int64 = 100

    mutating func take(now: Instant) -> Bool {
        let next = max(paidUntil, now) + Self.price
        guard next <= now + Self.price.scaled(by: Self.burst) else { return false }
        paidUntil = next
        return true
    }
}
