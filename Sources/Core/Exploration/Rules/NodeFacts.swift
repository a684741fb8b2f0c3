import EtcdBase
import Raft

/// What the rules see of one member at one moment.
final class NodeFacts {
    let id: MemberID
    let state: HardState
    let isLeader: Bool
    /// While the store is lost, the log on the disk.
    let log: LogOutline
    let quorum: Quorum
    /// Of a leader: the last entry that it takes to be on each member's disk.
    let matches: [(member: MemberID, index: LogIndex)]
    let savedState: HardState
    let savedLog: LogOutline

    init(_ member: ModelMember) {
        let baseIndex: LogIndex = member.node.firstIndex.previous
        let base = LogPosition(index: baseIndex, term: member.node.term(at: baseIndex) ?? .zero)
        id = member.node.id
        state = member.node.hardState
        isLeader = member.node.isLeader
        quorum = Quorum(of: member)
        matches = isLeader ? member.node.memberStatuses.map { ($0.id, $0.match) } : []
        savedState = member.disk.hardState
        savedLog = LogOutline(base: member.disk.base, entries: member.disk.entries)
        let lacksStore: Bool = baseIndex == .zero
        log = lacksStore ? savedLog : LogOutline(base: base, entries: member.entries)
    }

    /// A torn write can leave entries of a term without the term itself.
    var savedTerm: Term { max(savedState.term, savedLog.last.term) }

    /// Whether no crash can make it vote for another in `term`.
    func isBound(to candidate: MemberID, in term: Term) -> Bool {
        let hasSavedVote: Bool = savedState.term == term && savedState.vote == candidate
        return hasSavedVote || savedTerm > term
    }

    /// Whether it can have acknowledged `entry` in `term`. A later leader may have replaced the entry since.
    func mayHaveSaved(_ entry: LogPosition, in term: Term) -> Bool { savedLog.holds(entry) || savedTerm > term }
}
