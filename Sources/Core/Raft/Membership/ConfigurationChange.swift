import EtcdBase

/// A membership change: a decoded raftpb.ConfChange or ConfChangeV2. A v1 change has a single step and automatic transition.
package struct ConfigurationChange: Sendable, Equatable {
    package enum Transition: UInt8, Sendable {
        /// Joint only if there is more than one step; the leader then leaves the joint configuration automatically.
        case automatic = 0
        /// Always joint; the leader leaves the joint configuration automatically.
        case jointImplicit = 1
        /// Always joint; a proposed change without steps leaves the joint configuration.
        case jointExplicit = 2
    }

    package enum Kind: UInt8, Sendable {
        case addVoter = 0
        case removeMember = 1
        /// Has no effect on consensus; the member's new attributes are in the context.
        case updateMember = 2
        case addLearner = 3
    }

    package struct Single: Sendable, Equatable {
        package var kind: Kind
        package var member: MemberID

        package init(_ kind: Kind, _ member: MemberID) {
            self.kind = kind
            self.member = member
        }
    }

    /// The request's id; only in v1.
    package var id: UInt64
    package var transition: Transition
    package var changes: [Single]
    package var context: Bytes

    package init(id: UInt64 = 0, transition: Transition = .automatic, _ changes: [Single], context: Bytes = Bytes()) {
        self.id = id
        self.transition = transition
        self.changes = changes
        self.context = context
    }

    package var leavesJoint: Bool { changes.isEmpty && transition == .automatic }
    package var isJoint: Bool { transition != .automatic || changes.count > 1 }
}
