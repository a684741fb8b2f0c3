import EtcdBase
import Raft

/// Whose agreement a member needs. It is derived from the store and the log, and shares no code with the node's own counting.
struct Quorum {
    /// A majority of each group is needed. A joint configuration has two.
    private let groups: [[MemberID]]

    init(of member: ModelMember) {
        let applied: ConfState = member.store.confState
        if member.node.takeoverIndex != nil {
            groups = [member.takeoverVoters]
        } else if !applied.votersOutgoing.isEmpty {
            groups = [applied.voters, applied.votersOutgoing]
        } else if Self.decidesAlone(member) {
            groups = [[member.node.id]]
        } else {
            groups = [applied.voters]
        }
    }

    /// The first voter does until the second has started, unless a change in its log allows a quorum without it.
    private static func decidesAlone(_ member: ModelMember) -> Bool {
        let id: MemberID = member.node.id
        guard member.store.confState.voters.filter({ $0 != member.store.newcomer }) == [id] else { return false }
        let steps: [ConfigurationChange.Single] = member.unappliedChanges.flatMap { $0.change?.changes ?? [] }
        return !steps.contains { $0.kind == .addVoter || $0.member == id }
    }

    func includes(_ id: MemberID) -> Bool { groups.contains { $0.contains(id) } }

    func isReached(where agrees: (MemberID) -> Bool) -> Bool { groups.allSatisfy { 2 * $0.count(where: agrees) > $0.count } }
}
