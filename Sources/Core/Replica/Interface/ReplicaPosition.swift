import EtcdBase
import EtcdWire
import Raft
import StateMachine
import Synchronization

/// What a crash report says about the replica. The replica writes it, and a signal handler on any thread may read it: reading takes no lock and
/// allocates nothing.
package final class ReplicaPosition: Sendable {
    private let rawRole: Atomic<UInt8> = Atomic(0)
    private let isLearner: Atomic<Bool> = Atomic(false)
    private let rawTerm: Atomic<UInt64> = Atomic(0)
    private let rawApplied: Atomic<UInt64> = Atomic(0)
    /// Zero unless an entry is being applied.
    private let entryIndex: Atomic<UInt64> = Atomic(0)
    private let rawEntryKind: Atomic<UInt32> = Atomic(0)

    // The values of `rawEntryKind` that are not kinds of request.
    private static var membershipChange: UInt32 { .max }
    private static var emptyEntry: UInt32 { .max - 1 }

    func note(_ role: Role, isLearner: Bool, term: Term, applied: LogIndex) {
        rawRole.store(role.rawValue, ordering: .relaxed)
        self.isLearner.store(isLearner, ordering: .relaxed)
        rawTerm.store(term.rawValue, ordering: .relaxed)
        rawApplied.store(applied.rawValue, ordering: .relaxed)
    }

    func beginApplying(_ entry: Entry) {
        let undecodedKind: UInt32 = entry.data.isEmpty ? Self.emptyEntry : CommittedRequest.Kind.none.rawValue
        rawEntryKind.store(entry.kind == .normal ? undecodedKind : Self.membershipChange, ordering: .relaxed)
        entryIndex.store(entry.index.rawValue, ordering: .relaxed)
    }

    func noteRequest(_ kind: CommittedRequest.Kind) { rawEntryKind.store(kind.rawValue, ordering: .relaxed) }

    func endApplying(applied: LogIndex) {
        entryIndex.store(0, ordering: .relaxed)
        rawApplied.store(applied.rawValue, ordering: .relaxed)
    }

    package var term: UInt64 { rawTerm.load(ordering: .relaxed) }
    package var appliedIndex: UInt64 { rawApplied.load(ordering: .relaxed) }

    package var role: StaticString {
        switch Role(rawValue: rawRole.load(ordering: .relaxed)) {
        case .leader: "leader"
        case .candidate, .preCandidate: "candidate"
        case .follower, nil: isLearner.load(ordering: .relaxed) ? "learner" : "follower"
        }
    }

    /// The entry that is being applied.
    package var entry: (index: UInt64, kind: StaticString)? {
        let index: UInt64 = entryIndex.load(ordering: .relaxed)
        guard index != 0 else { return nil }
        switch rawEntryKind.load(ordering: .relaxed) {
        case Self.membershipChange: return (index, "membership_change")
        case Self.emptyEntry: return (index, "empty")
        case let kind: return (index, Self.name(of: CommittedRequest.Kind(rawValue: kind) ?? .none))
        }
    }

    private static func name(of kind: CommittedRequest.Kind) -> StaticString {
        switch kind {
        case .none: "unknown"
        case .v2: "v2"
        case .range: "range"
        case .put: "put"
        case .deleteRange: "delete_range"
        case .txn: "txn"
        case .compaction: "compaction"
        case .leaseGrant: "lease_grant"
        case .leaseRevoke: "lease_revoke"
        case .leaseCheckpoint: "lease_checkpoint"
        case .alarm: "alarm"
        case .clusterVersionSet: "cluster_version"
        case .clusterMemberAttrSet: "member_attributes"
        case .downgradeInfoSet, .downgradeVersionTest: "downgrade"
        case .authenticate: "authenticate"
        case .authEnable, .authDisable, .authStatus: "auth"
        case .authUserAdd, .authUserDelete, .authUserChangePassword, .authUserGrantRole, .authUserRevokeRole, .authUserGet, .authUserList: "auth_user"
        case .authRoleAdd, .authRoleDelete, .authRoleGrantPermission, .authRoleRevokePermission, .authRoleGet, .authRoleList: "auth_role"
        }
    }
}

extension Replica {
    package func notePosition() { position.note(raft.role, isLearner: state.isLearner, term: raft.term, applied: state.applied) }
}
