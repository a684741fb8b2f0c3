import EtcdBase

/// What this member knows about fences, and whether it asks for one (`Raft/Node/RaftNode+Fences.swift`). Owned by the replica's thread.
struct FenceTracking {
    /// The last fence that is applied. After a start or a snapshot, the last entry that may have been one.
    private(set) var last: LogIndex
    /// `last` was applied in this turn, and what follows from that is still to be done.
    private(set) var isNew = false
    /// Among the fences of this turn is the first entry of a term.
    private var beginsTerm = false
    /// The term of the entries before those of the term that is applied now.
    private(set) var previousTerm = Term.zero
    /// A message to the leader may be lost.
    private(set) var isWanted = false
    private(set) var nextRequest = Instant(nanoseconds: .min)

    /// Calls that clients have cancelled, in the present and in the previous request timeout. They are not proposed any more.
    private var cancelled: (recent: Set<ClientStream>, older: Set<ClientStream>) = ([], [])
    private var nextAging = Instant(nanoseconds: .min)
    private static let cancelledMax = 1 << 16

    init(last: LogIndex) { self.last = last }

    /// `term`: of the entry before the fence.
    mutating func applied(_ fence: Entry, after term: Term) {
        precondition(fence.index > last, "entries are applied in the order of the log")
        if fence.term > term { (previousTerm, beginsTerm) = (term, true) }
        (last, isNew) = (fence.index, true)
    }

    /// Ends `isNew`. Returns whether a term has begun.
    mutating func pass() -> Bool {
        precondition(isNew)
        (isNew, isWanted) = (false, false)
        return exchange(&beginsTerm, with: false)
    }

    /// A snapshot has taken the place of the entries up to `index`.
    mutating func forget(through index: LogIndex) {
        precondition(index >= last, "a snapshot is ahead of what was applied")
        (last, previousTerm) = (index, .zero)
    }

    mutating func doubtProposals() { isWanted = true }

    /// Whether a fence is to be requested now. A member asks at most once in a tick, since each fence makes others propose again.
    mutating func takeRequest(hasForwarded: Bool, isAwaited: Bool, now: Instant, tick: Interval) -> Bool {
        precondition(nextRequest <= now)
        if !hasForwarded { isWanted = false }
        guard isWanted || isAwaited else { return false }
        nextRequest = now + tick
        return true
    }

    mutating func noteCancelled(_ call: ClientStream) { if cancelled.recent.count < Self.cancelledMax { cancelled.recent.insert(call) } }

    func isCancelled(_ call: ClientStream) -> Bool { cancelled.recent.contains(call) || cancelled.older.contains(call) }

    mutating func age(now: Instant, requestTimeout: Interval) {
        guard nextAging <= now else { return }
        cancelled = ([], cancelled.recent)
        nextAging = now + requestTimeout
    }
}
