import EtcdBase

/// Something that a member has concluded about the others from their messages. It is checked against their real state.
enum Conclusion {
    case elected(Term, by: Quorum)
    /// A leader takes the entry to be on a member's disk.
    case saved(LogPosition, by: MemberID, in: Term)
    /// A leader has committed the entry by counting.
    case committed(LogPosition, by: Quorum)
    /// A member that does not lead takes the log to be committed up to here.
    case learnedCommit(LogIndex)

    /// The cluster at the end of the step.
    struct Evidence {
        /// In the order of their ids.
        var members: [NodeFacts]
        /// The last entry that was committed anywhere before the step.
        var committed: LogIndex
        /// After a takeover the logs may differ, so only quorums are checked.
        var mayHaveForked: Bool

        fileprivate subscript(id: MemberID) -> NodeFacts { members[Int(id.rawValue) - 1] }
    }

    func violation(by id: MemberID, in cluster: Evidence) -> String? {
        switch self {
        case .elected(let term, let quorum):
            let hasVotes: Bool = quorum.isReached { $0 == id || cluster[$0].isBound(to: id, in: term) }
            guard hasVotes else { return "member \(id) leads term \(term) without the votes of a quorum" }
            guard !cluster.mayHaveForked, let entry = Self.missingEntry(of: id, in: term, cluster) else { return nil }
            return "member \(id) leads term \(term) without the committed entry \(entry.scriptText)"
        case .saved(let entry, let member, let term):
            if cluster.mayHaveForked || cluster[member].mayHaveSaved(entry, in: term) { return nil }
            return "leader \(id) counts entry \(entry.scriptText) for member \(member), whose disk lacks it"
        case .committed(let entry, let quorum):
            if quorum.isReached(where: { cluster[$0].mayHaveSaved(entry, in: entry.term) }) { return nil }
            return "leader \(id) commits entry \(entry.scriptText), which is not on the disks of a quorum"
        case .learnedCommit(let index):
            let committed: LogIndex = max(cluster.committed, ModelDisk.founding.index)
            if cluster.mayHaveForked || index <= committed { return nil }
            return "member \(id) commits entry \(index) before any leader has"
        }
    }

    /// Leader Completeness (Raft §5.4). Votes can arrive late, so what later terms have committed does not count.
    private static func missingEntry(of leader: MemberID, in term: Term, _ cluster: Evidence) -> LogPosition? {
        let committed: [LogPosition] = cluster.members.filter { $0.state.term <= term }.compactMap { $0.log.position(at: $0.state.commit) }
        return committed.first { !cluster[leader].log.holds($0) }
    }
}
