import EtcdBase

/// Bounds the entries that wait in memory for this member's own disk. A follower with too many takes no more, and falls behind. A leader with too
/// many commits no more, so that the clients of its followers wait as its own clients do.
///
/// The backlog shrinks without any help from another member, so a full member always becomes ready again. Entries that are durable and not committed
/// do not count: they may need a new leader's first entry before they are committed (Raft §5.4.2).
extension RaftNode {
    /// A leader's uncommitted entries are bounded by `uncommittedBytesMax`.
    package var backlogBytes: Int { isLeader ? log.unappliedBytes : log.backlogBytes }

    package var isBacklogFull: Bool { backlogBytes >= configuration.backlogBytesMax }

    /// Treats an append as lost, apart from its commit index. Any answer would make the leader send its entries again immediately. It finds out
    /// what is missing when this member answers again.
    mutating func declineAppend(_ message: borrowing Message) {
        if log.term(at: message.index) == message.logTerm { _ = log.commit(to: Swift.min(message.commit, message.index)) }
    }
}
