import EtcdBase

/// What a member does about all peers that it has met. No verdict changes its data.
package enum Verdict: Sendable, Equatable {
    package enum Reason: Sendable, Equatable {
        case clusterServes(MemberID)
        case peerHasData(MemberID)
        case recoveryAnswers(MemberID)
        case leftOver(MemberID)
        /// In the words of the peer, or of Raft.
        case lostData(String)
        case notRestored([MemberID: Origin])
        case restoredDifferently([MemberID: Origin])
    }

    package enum ForceObstacle: Sendable, Equatable {
        case peerWasRecovered(MemberID)
        case peerHasFlag(MemberID)
        case flagIsLeftOver
        case dataIsStale
        case majorityRuns(MemberID)
    }

    case goOn
    /// The member starts as if `--force-new-cluster` were not set.
    case ignoreForce(ForceObstacle)
    /// It serves no clients for as long as the cause lasts.
    case wait(Reason)
    case exit(Reason)
    case removed(by: MemberID, spare: MemberID?)
    /// The member is fenced until it is forced or replaced.
    case yielded(to: MemberID)
    /// The member is fenced until the recovery is undone. Revisions after `sharedRevision` are not in the new history; 0 if that is not known.
    case superseded(at: MemberID, sharedRevision: Int64)
    /// The member is fenced until it is forced or replaced, because another site has taken over and was then forced.
    case takenOver(by: MemberID, sharedRevision: Int64)
    /// The recovery does not answer at present, but nothing shows that it was undone.
    case stayFenced

    init(obeying encounter: Encounter) {
        switch encounter.answer {
        case .removed(let spare): self = .removed(by: encounter.peer.id, spare: spare)
        case .lostData(let text): self = .exit(.lostData(text))
        case .accepted, .refused, nil: preconditionFailure("the answer does not tell this member to exit")
        }
    }
}
