import EtcdBase

/// Raft's persistent state: the current term, the candidate that got this member's vote in it, and the commit index.
@usableFromInline
package struct WALHardState: Hashable, Sendable {
    package var term: Term
    package var vote: MemberID
    package var commit: LogIndex

    package init(term: Term = .zero, vote: MemberID = .zero, commit: LogIndex = .zero) {
        self.term = term
        self.vote = vote
        self.commit = commit
    }

    /// An empty state is never written.
    package var isEmpty: Bool { self == WALHardState() }

    /// The state to write before a snapshot's record, which counts only if the state calls its index committed. The term and the vote
    /// remain the last saved ones, and the commit index refers to no entry that is not in the log.
    package func confirming(_ snapshot: LogIndex) -> WALHardState {
        WALHardState(term: term, vote: vote, commit: Swift.max(commit, snapshot))
    }
}

extension WALHardState {
    /// raftpb.HardState; nil for anything else. A state is written only when there is a term.
    package init?(decoding span: RawSpan) {
        guard let (term, vote, commit) = ProtobufField.scalars(in: span, fields: 3), term > 0 else { return nil }
        self.init(term: Term(term), vote: MemberID(vote), commit: LogIndex(commit))
    }
}
