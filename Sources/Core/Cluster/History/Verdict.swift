import EtcdBase

/// What a member does about all peers that it has met. No verdict changes its data.
package enum Verdict: Sendable, Equatable {
    package enum Reason: Sendable, Equatable {
        case clusterServes(MemberID)
        case peerHasData(MemberID)
        case leftOver(MemberID)
        /// In the words of the peer, or of Raft.
        case lostData(String)
        case notRestored([MemberID: Origin])
        case restoredDifferently([MemberID: Origin])
    }

    case goOn
    /// It serves no clients for as long as the cause lasts.
    case wait(Reason)
    case exit(Reason)
    case removed(by: MemberID, spare: MemberID?)
    /// It is fenced, also after a restart, and passes that on to its members that the other history does not dial.
    case yielded(to: MemberID, with: [MemberID])
    /// It is fenced, also after a restart. Revisions after `sharedRevision` are not in the new history; 0 if that is not known.
    case superseded(at: MemberID, sharedRevision: Int64)

    init(obeying encounter: Encounter) {
        switch encounter.answer {
        case .removed(let spare): self = .removed(by: encounter.peer.id, spare: spare)
        case .lostData(let text): self = .exit(.lostData(text))
        case .accepted, .refused, nil: preconditionFailure("the answer does not tell this member to exit")
        }
    }

    /// A fence outlasts an exit, after which a supervisor starts the member again.
    var gravity: Int {
        switch self {
        case .goOn: 0
        case .wait: 1
        case .exit, .removed: 2
        case .yielded, .superseded: 3
        }
    }
}
