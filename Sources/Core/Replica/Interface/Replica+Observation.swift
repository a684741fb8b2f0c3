import Auth
import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine

/// What the simulator checks in addition to the effects.
extension Replica {
    /// The last entry applied.
    package var appliedIndex: LogIndex { state.applied }

    /// Users, roles and permissions as this member has them, and the last entry that could have changed them. After a start that is the last
    /// one in the database.
    package var users: (isEnabled: Bool, revision: UInt64, rows: (users: [Authpb.User], roles: [Authpb.Role]), index: LogIndex) {
        (state.auth.isEnabled, state.auth.revision, state.auth.rows, max(state.applied, state.consistentIndex))
    }

    /// Whether this member has applied its own addition.
    package var hasBeenMember: Bool {
        state.membership[configuration.memberID] != nil || state.membership.removed.contains(configuration.memberID)
    }

    /// Members that get entries and have no vote, according to Raft.
    package var learners: [MemberID] { raft.confState.learners }

    /// An applied entry of this member's log. Nil if a snapshot has replaced it.
    package func appliedEntry(at index: LogIndex) -> Entry? {
        guard index >= raft.firstIndex, index <= state.applied else { return nil }
        return raft.entry(at: index)
    }

    /// The term in which this member leads, if it does, and the last entry that it knows to be committed.
    package var commitment: (leads: Term?, index: LogIndex, term: Term?) {
        (raft.isLeader ? raft.term : nil, raft.committed, raft.term(at: raft.committed))
    }
}
