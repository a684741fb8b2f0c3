import EtcdBase
import Raft

/// Decides how much memory the entries may take that wait for this member's disk (`RaftNode+Backlog.swift`). A fixed share is always granted. Beyond
/// that, the limit grows in steps while the memory is free, and shrinks with the backlog.
struct BacklogLimit {
    /// Zero before the first turn.
    private(set) var bytes: Int = 0
    /// No measurement is made until then.
    private var retryAt: Instant = .init(nanoseconds: .min)

    mutating func update(backlog: Int, share: Int, _ memory: borrowing FreeMemory, retry: Interval, now: Instant) {
        let next = backlog + backlog / 2
        bytes = max(share, min(bytes, next))
        guard backlog >= bytes, retryAt <= now else { return }
        // The step takes half of the backlog, and the log's thread copies all of the entries when it writes them.
        if memory.fitsBacklog(2 * backlog) { bytes = next } else { retryAt = now + retry }
    }
}

extension Replica {
    /// At the end of every turn.
    mutating func limitBacklog() {
        let (before, backlog, share) = (backlogLimit.bytes, raft.backlogBytes, configuration.backlogBytes)
        defer { roomForEntries = min(backlogLimit.bytes - backlog, share) }
        guard backlog >= share || before != share else { return }
        backlogLimit.update(backlog: backlog, share: share, configuration.freeMemory, retry: configuration.tick, now: now)
        // What Raft declines must be sent again. One more share covers the entries that the driver has already read.
        raft.setBacklogLimit(backlogLimit.bytes + share)
    }
}
