import EtcdBase

/// Detects logs that have the same index and term, but different entries.
///
/// Raft assumes that this cannot happen (Log Matching, Raft §5.3). It does happen after a single voter or a majority has been reverted to a disk
/// image, because the cluster then uses a term for a second time. So a leader adds a checksum of the preceding entry when it begins to replicate to
/// a member, and the member also compares the entries that it already has. Every request has its own ID, so the entries of two histories differ.
extension RaftNode {
    /// The index at which the append shows that the two logs differ although their terms match. Nil if it shows nothing like that.
    func differenceWithSameTerm(_ message: borrowing Message) -> LogIndex? {
        guard log.term(at: message.index) == message.logTerm else { return nil }
        if case .checksumOfPrevious(let theirs) = message.detail, let own = log.checksum(upTo: message.index), own != theirs { return message.index }
        guard message.index < log.lastIndex else { return nil }
        for entry in message.entries {
            guard log.term(at: entry.index) == entry.term else { return nil }
            if entry.term > ReplicatedLog.foundingTerm, log.entry(at: entry.index).data != entry.data { return entry.index }
        }
        return nil
    }
}

extension ReplicatedLog {
    /// Each initial member writes the entries of this term itself, so their bytes may differ between programs.
    fileprivate static var foundingTerm: Term { Term(1) }

    /// The checksum of the last entry with data at or before `index`, and of its position. Never zero. Nil if that entry is not in memory.
    func checksum(upTo index: LogIndex) -> UInt64? {
        var position: LogIndex = index
        while position > base.index {
            let entry: Entry = entry(at: position)
            guard entry.term > Self.foundingTerm else { return nil }
            if !entry.data.isEmpty { return position.rawValue << 32 | UInt64(CRC32C.checksum(entry.data.span)) | 1 << 63 }
            position = position.previous
        }
        return nil
    }
}
