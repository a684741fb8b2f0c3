import EtcdBase

/// Numbers the writes that a node requests from its log, from 1. Writes are carried out in this order; reporting one as durable
/// reports all before it. (A log position can't serve as the number: the end of the log may be overwritten and then written again
/// with the same entries.)
@frozen
package struct WriteNumber: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    @inlinable package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    @inlinable package static func < (a: WriteNumber, b: WriteNumber) -> Bool { a.rawValue < b.rawValue }
    @inlinable package static var zero: WriteNumber { WriteNumber(0) }
}

/// One write to the log, in this order: the output's `snapshot` if there is one, its `entries` (an entry replaces everything from
/// its index on), and the hard state (formats.md §2.4).
package struct LogWrite: Sendable, Equatable {
    package var number: WriteNumber
    package var hardState: HardState?
    /// Sync it and then report `persisted(through: number)`. Otherwise the write may stay unsynced and need not be reported.
    package var mustSync: Bool

    package init(number: WriteNumber, hardState: HardState?, mustSync: Bool) {
        self.number = number
        self.hardState = hardState
        self.mustSync = mustSync
    }
}

/// A message and the write that must be durable before it leaves this member; nil: at once. Messages with the same `to`
/// leave in the order given.
package struct OutgoingMessage: Sendable, Equatable {
    package var message: Message
    package var after: WriteNumber?

    package init(message: Message, after: WriteNumber?) {
        self.message = message
        self.after = after
    }
}

/// The answer to `readIndex(context)`: a read is linearizable once `index` is applied.
package struct ReadState: Sendable, Equatable {
    package var context: UInt64
    package var index: LogIndex

    package init(context: UInt64, index: LogIndex) {
        self.context = context
        self.index = index
    }
}

package enum Role: UInt8, Sendable {
    case follower
    case preCandidate
    case candidate
    case leader
}

package struct SoftState: Sendable, Equatable {
    /// Zero if none is known.
    package var leader: MemberID
    package var role: Role
    package var term: Term

    package init(leader: MemberID, role: Role, term: Term) {
        self.leader = leader
        self.role = role
        self.term = term
    }
}

/// What the caller must do since the last `takeOutput`. Each call empties and refills the arrays, so that a reused buffer costs
/// no allocation.
///
/// A log thread that takes `entries` should return the array to the node's thread, which empties it: the entries of one batch
/// share one block, and two threads that release them would contend for its reference count.
package struct RaftOutput: ~Copyable {
    /// Nil if there is nothing to write.
    package var write: LogWrite?
    /// The entries of `write`.
    package var entries: [Entry] = []
    /// The snapshot of `write`, received from the leader. The caller makes it durable, installs it in the store, and then calls
    /// `snapshotApplied`.
    package var snapshot: Snapshot?
    package var messages: [OutgoingMessage] = []
    /// The entries to apply in order, `firstToApply ... lastToApply`, read by `entry(at:)`. They are committed, and durable on
    /// this member. Empty if the last is below the first.
    package var firstToApply: LogIndex = LogIndex(1)
    package var lastToApply: LogIndex = .zero
    package var readStates: [ReadState] = []
    /// Nil if unchanged.
    package var softState: SoftState?
    package var refusals: [Refusal] = []

    package init() {}

    package var hasEntriesToApply: Bool { firstToApply <= lastToApply }

    package var isEmpty: Bool {
        write == nil && messages.isEmpty && !hasEntriesToApply && readStates.isEmpty && softState == nil && refusals.isEmpty
    }

    /// Most outputs have one thing or two, and to empty an array that is empty takes longer than to ask it.
    mutating func clear() {
        if write != nil {
            write = nil
            snapshot = nil
        }
        if !entries.isEmpty { entries.removeAll(keepingCapacity: true) }
        if !messages.isEmpty { messages.removeAll(keepingCapacity: true) }
        firstToApply = LogIndex(1)
        lastToApply = .zero
        if !readStates.isEmpty { readStates.removeAll(keepingCapacity: true) }
        softState = nil
        if !refusals.isEmpty { refusals.removeAll(keepingCapacity: true) }
    }
}
