/// The state besides the log that must survive a crash (Raft §5.1, raftpb.HardState).
@usableFromInline
package struct HardState: Sendable, Hashable {
    package var term: Term
    /// The candidate that this member voted for in `term`; zero if none.
    package var vote: MemberID
    /// Only speeds up recovery: it may lag behind the true commit index and never exceeds it.
    package var commit: LogIndex

    package init(term: Term = .zero, vote: MemberID = .zero, commit: LogIndex = .zero) {
        self.term = term
        self.vote = vote
        self.commit = commit
    }
}
