/// What an entry's data is (raftpb.EntryType). The raw value is the one on disk.
@frozen
package enum EntryKind: UInt8, Sendable {
    case normal = 0
    /// raftpb.ConfChange
    case configurationChange = 1
    /// raftpb.ConfChangeV2
    case configurationChangeV2 = 2
}

/// One entry of the replicated log. Its (index, term) identifies its data permanently (Log Matching, Raft §5.3).
@frozen
package struct Entry: Sendable, Hashable {
    package var term: Term
    package var index: LogIndex
    package var kind: EntryKind
    /// The bytes are shared with the request, the messages and the log writes that carry this entry; they are never copied.
    package var data: Bytes

    @inlinable
    package init(term: Term, index: LogIndex, kind: EntryKind = .normal, data: Bytes) {
        self.term = term
        self.index = index
        self.kind = kind
        self.data = data
    }

    /// Upper bound of the encoded raftpb.Entry without its data: three tagged varints and the data's tag and length.
    @inlinable package static var overheadBytes: Int { 30 }
}

/// A position in the log: an entry's index and term. (0, 0) is the position before the first entry.
@frozen
package struct LogPosition: Hashable, Sendable {
    package var index: LogIndex
    package var term: Term

    @inlinable
    package init(index: LogIndex, term: Term) {
        self.index = index
        self.term = term
    }

    @inlinable package static var zero: LogPosition { LogPosition(index: .zero, term: .zero) }

    /// Raft §5.4.1: a log that ends here is up to date with one that ends there. The later last term wins; with equal terms the longer log.
    package func isUpToDate(with other: LogPosition) -> Bool { term > other.term || (term == other.term && index >= other.index) }
}
