import EtcdBase
import Raft

/// Linearizable reads that wait until this member has applied everything that was committed when they came.
///
/// All reads of one turn wait behind one barrier, for which Raft finds one read index (Raft §6.4). They are served when that index
/// is applied. A barrier without reads confirms a leader that may have been succeeded.
struct ReadQueue {
    struct Barrier {
        var context: UInt64
        /// Nil until Raft has found it.
        var index: LogIndex?
        var deadline: Instant
        var reads: [WaitingRequest]

        func isReached(by applied: LogIndex) -> Bool { index.map { $0 <= applied } ?? false }
    }

    /// What a leader knows about its own leadership.
    enum Leadership: Equatable {
        /// No reason to doubt it.
        case undoubted
        /// To be confirmed. Raft accepted no more reads, and is asked again with the next tick.
        case doubted
        /// The barrier with this context will confirm it.
        case beingConfirmed(context: UInt64)
    }

    /// Reads of this turn, without a barrier yet.
    private var gathered: [WaitingRequest] = []
    /// Ascending by context, and by deadline those that have reads.
    private var barriers: [Barrier] = []
    /// Empty: the memory of a barrier that was served, for the next one.
    private var spare: [Barrier] = []
    private var nextContext: UInt64 = 1
    private(set) var leadership = Leadership.undoubted

    /// Rounds that Raft refused.
    private(set) var refused: UInt64 = 0
    /// Rounds whose index was not found in time, and indexes that came after all reads had given up.
    private(set) var late: UInt64 = 0

    /// Whether there may be postponed requests among the reads.
    private var hasPostponed = false

    mutating func add(_ read: WaitingRequest) {
        gathered.append(read)
        if read.isPostponed { hasPostponed = true }
    }

    /// The stream has ended: its postponed requests must not open it again.
    mutating func dropPostponedWatches(_ ticket: UInt64, loop: UInt8) {
        guard hasPostponed else { return }
        let isDropped = { (read: WaitingRequest) in
            read.isPostponed && read.request.method == .watch && read.request.ticket == ticket && read.loop == loop
        }
        gathered.removeAll(where: isDropped)
        for position in barriers.indices { barriers[position].reads.removeAll(where: isDropped) }
        hasPostponed = gathered.contains(where: \.isPostponed) || barriers.contains { $0.reads.contains(where: \.isPostponed) }
    }

    /// Asks Raft for one read index on behalf of all reads gathered in this turn.
    mutating func requestIndex(from raft: inout RaftNode, deadline: Instant) {
        guard !gathered.isEmpty else { return }
        var reads: [WaitingRequest] = []
        swap(&reads, &gathered)
        let context = addBarrier(reads, deadline: deadline)
        // Refused reads wait until their deadline, as etcd's do.
        do throws(RaftError) { try raft.readIndex(context: context) } catch { refused += 1 }
    }

    private mutating func addBarrier(_ reads: consuming [WaitingRequest], deadline: Instant) -> UInt64 {
        let context = nextContext
        precondition(barriers.last.map { $0.context < context } ?? true, "barriers are found by binary search")
        nextContext += 1
        barriers.append(Barrier(context: context, index: nil, deadline: deadline, reads: reads))
        return context
    }

    /// Adds a barrier without reads, and returns its context. Nil if Raft accepts no more reads.
    mutating func addOwnBarrier(with raft: inout RaftNode, deadline: Instant) -> UInt64? {
        do throws(RaftError) { try raft.readIndex(context: nextContext) } catch { return nil }
        return addBarrier([], deadline: deadline)
    }

    /// Raft has found the read index of a barrier.
    mutating func found(_ index: LogIndex, context: UInt64) {
        if let position = position(of: context) { barriers[position].index = index } else { late += 1 }
    }

    private func position(of context: UInt64) -> Int? {
        var low = 0
        var high = barriers.count
        while low < high {
            let middle = (low + high) / 2
            if barriers[middle].context < context { low = middle + 1 } else { high = middle }
        }
        return low < barriers.count && barriers[low].context == context ? low : nil
    }

    /// Removes the barriers that are reached, and those whose reads have waited too long. `dealtWith` takes them back.
    mutating func takeDue(applied: LogIndex, now: Instant) -> [Barrier] {
        // Without a leader thousands may wait. They must not be moved in every turn.
        guard barriers.contains(where: { $0.deadline <= now || $0.isReached(by: applied) }) else { return [] }
        var due: [Barrier] = []
        swap(&due, &spare)
        var kept = 0
        for position in barriers.indices {
            if barriers[position].isReached(by: applied) {
                if leadership == .beingConfirmed(context: barriers[position].context) { leadership = .undoubted }
                due.append(barriers[position])
            } else if barriers[position].deadline <= now {
                if barriers[position].index == nil { late += 1 }
                due.append(barriers[position])
            } else {
                if kept < position { barriers.swapAt(kept, position) }
                kept += 1
            }
        }
        assert(due.count + kept == barriers.count)
        while barriers.count > kept { barriers.removeLast() }
        return due
    }

    /// A turn with more reads is rare.
    private static let readsKept = 4096

    /// Keeps the memory of what `takeDue` has returned, unless there was more than in most turns.
    mutating func dealtWith(_ due: consuming [Barrier]) {
        guard due.count == 1, var reads = due.popLast()?.reads else { return }
        spare = due
        guard gathered.isEmpty, reads.capacity <= Self.readsKept else { return }
        reads.removeAll(keepingCapacity: true)
        gathered = reads
    }

    /// When the first reads have waited too long.
    var nextDeadline: Instant? { barriers.first { !$0.reads.isEmpty }?.deadline }

    // MARK: Leadership

    /// This leader may have been succeeded: a majority is to confirm it.
    mutating func confirmLeadership(with raft: inout RaftNode) {
        leadership = .doubted
        // It is never given up: a later leader's answer ends it too.
        if let context = addOwnBarrier(with: &raft, deadline: .distantFuture) { leadership = .beingConfirmed(context: context) }
    }

    /// With every tick.
    mutating func repeatConfirmation(with raft: inout RaftNode) {
        if leadership == .doubted { confirmLeadership(with: &raft) }
    }
}
