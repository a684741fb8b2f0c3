import EtcdBase

/// What a leader tells a follower in each heartbeat, besides the commit index.
package struct LeaderReport: Sendable, Equatable {
    /// Never zero: every term begins with a fence.
    package var lastFence: LogIndex
    /// All members have the log up to here.
    package var heldByAll: LogIndex
    /// The follower's answers do not arrive.
    package var missesAnswers: Bool
    /// The leader no longer has the entries that the follower needs next, and has to deliver a snapshot.
    package var lacksEntries: Bool

    package init(lastFence: LogIndex, heldByAll: LogIndex = .zero, missesAnswers: Bool = false, lacksEntries: Bool = false) {
        precondition(lastFence != .zero, "a leader has appended the first entry of its term")
        self.lastFence = lastFence
        self.heldByAll = heldByAll
        self.missesAnswers = missesAnswers
        self.lacksEntries = lacksEntries
    }
}
