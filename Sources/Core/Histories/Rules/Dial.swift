import EtcdBase
import EtcdWire

/// The facts of one connection attempt: a member (the caller) has dialled the address of another member, and a process with the same cluster ID has
/// answered. Both sides see the same facts. This type only describes them, and `HistoryRule` decides.
struct Dial {
    let caller: MemberHistory
    let answerer: MemberHistory
    /// See `Encounter`.
    let target: MemberID
    let expected: UInt64?
    let answer: Encounter.Answer

    // MARK: Who answers

    var reachesTarget: Bool { answerer.id == target }
    var hasSameDirectory: Bool { expected != nil && expected == answerer.directory }
    var hasOtherOrigin: Bool { Origin.conflict(caller.origin, with: answerer.origin) != nil }
    var saysRemoved: Bool { if case .removed = answer { true } else { false } }
    private var saysLostData: Bool { if case .lostData = answer { true } else { false } }
    var rejectsCallerAsMember: Bool { saysRemoved || saysLostData }

    private var hasOtherDirectory: Bool {
        guard reachesTarget, let expected, let directory = answerer.directory else { return false }
        return directory != expected
    }

    /// The target has run in the caller's history. Otherwise whoever answers may have been at that address before.
    var targetHasRun: Bool { expected != nil || caller.hasSeenStart(of: target) }

    /// The answerer is one of the caller's voters, with the data directory that the caller knows. Upstream members do not identify their directories.
    var reachesKnownVoter: Bool {
        guard caller.view == .settled, reachesTarget, caller.voters.contains(target) else { return false }
        return targetHasRun && !hasOtherDirectory
    }

    // MARK: Whether the histories differ

    /// The two members cannot belong to the same history. A site takeover is excluded, because `TakeoverNews` handles it.
    var showsOtherHistory: Bool {
        guard !isAcrossTakeover else { return false }
        return hasOtherOrigin || hasOtherDirectory || areStrangers || haveGrownApart || hasOldImage || haveForkedVoters || answererIsOtherRecovery
    }

    /// The caller has had a member at this address, or the answerer has never heard of the caller. Otherwise the two have merely been set up differently.
    var callerClaimsAddress: Bool {
        guard showsOtherHistory, caller.view != .unknown, !saysRemoved else { return false }
        return expected != nil || areStrangers || answererIsOldImage
    }

    /// The answerer has never heard of the caller, and not because it is behind.
    private var areStrangers: Bool {
        guard answerer.view == .settled, !answerer.lists(caller.id), !saysRemoved else { return false }
        if answerer.isOnlyVoter { return true }
        guard caller.view == .settled else { return false }
        // In one history, the member that is ahead has heard of all that the other one lists.
        return !caller.lists(answerer.id) || caller.hasNeverHeard(ofOneOf: answerer.voters)
    }

    /// Another member has the target's address, and each side has a voter of which the other has never heard.
    private var haveGrownApart: Bool {
        guard !reachesTarget, caller.view == .settled, answerer.view == .settled else { return false }
        return caller.hasNeverHeard(ofOneOf: answerer.voters) && answerer.hasNeverHeard(ofOneOf: caller.voters)
    }

    var isAcrossTakeover: Bool {
        guard caller.program != .upstream, answerer.program != .upstream else { return false }
        guard !hasOtherOrigin, !hasOtherDirectory, !answerer.isProvisional else { return false }
        let relation: Lineage.Relation = caller.lineage.relation(to: answerer.lineage)
        return relation == .superseded || relation == .supersedes
    }

    // MARK: Recoveries

    /// The answerer's history began with a restore or a forced start in which the caller took no part.
    var answererIsOtherRecovery: Bool {
        guard answerer.isRecovery else { return false }
        if hasOtherOrigin { return true }
        // The same snapshot may be restored twice.
        if hasOtherDirectory { return answerer.descent.number != caller.descent.number }
        // The caller would have taken the origin of a history that it had followed.
        guard caller.origin == nil, reachesTarget else { return false }
        return areStrangers || saysRemoved
    }

    /// The answerer is a recovery at the address of one of the caller's members, and may be newer than the caller's history.
    var answererReplacesMember: Bool {
        guard !isAcrossTakeover, answererIsOtherRecovery, caller.lists(target), targetHasRun else { return false }
        // A restore may give a member the ID of a removed initial member. It has removed nobody then, unlike a member that was forced.
        let wasRemoved: Bool = caller.hasRemoved(answerer.id) && answerer.removed?.isEmpty != true
        let hasRecoveredNothing: Bool = answerer.isBlank && !caller.isBlank
        let isOlderThanAllAncestors: Bool =
            hasSameDirectory && caller.descent.generation > answerer.descent.generation &+ UInt64(Descent.ancestorsMax)
        return !wasRemoved && !hasRecoveredNothing && !isOlderThanAllAncestors && !caller.isLater(than: answerer)
    }

    /// That recovery has also acknowledged a write, or continues a takeover from the caller's site.
    var answererSupersedesCaller: Bool {
        // In the first moments of its start, a member has not reported yet whether it is provisional or fenced.
        guard answererReplacesMember, caller.view == .settled, answerer.view != .unknown else { return false }
        if answerer.hasTakenOver(from: caller) { return true }
        // A member of the old site overrules a takeover only if the operator has forced it in the knowledge of that takeover.
        let hasMissedTakeover: Bool = hasSameDirectory && caller.learners.contains(target) && caller.hasTakenOver(from: answerer)
        if hasMissedTakeover, !answerer.descent.forcedAfterShutOut { return false }
        return !answerer.isProvisional
    }

    // MARK: Old disk images

    /// The origins and directories of the two members match, so only this condition keeps their logs from being mixed.
    var hasOldImage: Bool {
        guard !isAcrossTakeover, !hasOtherOrigin else { return false }
        return answererIsOldImage || caller.hasMissedPromotion(in: answerer) || (hasSameDirectory && haveForkedVoters)
    }

    /// The two members have changed their voters in different ways since one of them went back to an old disk image.
    var haveForkedVoters: Bool {
        guard reachesTarget, !isAcrossTakeover, !hasOtherOrigin, !hasOtherDirectory, !answererIsOtherRecovery else { return false }
        // The operator has ended the caller's side by removing its members.
        let isRemovedByOwnVoter: Bool = saysRemoved && caller.voters.contains(target)
        return !isRemovedByOwnVoter && caller.hasForked(from: answerer)
    }

    /// The caller has seen the answerer's data directory with later members.
    var answererIsOldImage: Bool {
        guard !answerer.isProvisional, !hasOtherOrigin, !answererIsOtherRecovery else { return false }
        if answerer.hasMissedPromotion(in: caller) { return true }
        guard hasSameDirectory, caller.view != .unknown, !saysRemoved else { return false }
        return areStrangers || answerer.hasMissedAddition(in: caller)
    }
}

/// A member that commits alone can miss a change only by going back to an earlier disk.
extension MemberHistory {
    /// Whether this member lacks a voter of the other member, and not because it is behind in the same history. Later changes of the members
    /// do not end this for as long as each side has a quorum of its own.
    package func hasForked(from other: MemberHistory) -> Bool {
        guard view != .unknown, other.view != .unknown, lacksVoter(of: other) else { return false }
        return other.lacksVoter(of: self) || (isOnlyVoter && other.leader != id)
    }

    /// This member has not applied the addition or the promotion of one of the other member's voters.
    private func lacksVoter(of other: MemberHistory) -> Bool {
        let mayBeDemoted: Bool = hasSites || other.hasSites
        return hasNeverHeard(ofOneOf: other.voters) || (!mayBeDemoted && !learners.isDisjoint(with: other.voters))
    }

    fileprivate func hasMissedPromotion(in other: MemberHistory) -> Bool {
        guard isOnlyVoter, other.view != .unknown, !hasSites, !other.hasSites else { return false }
        return !learners.isDisjoint(with: other.voters)
    }

    fileprivate func hasMissedAddition(in other: MemberHistory) -> Bool {
        isOnlyVoter && other.leader != id && hasNeverHeard(ofOneOf: other.voters)
    }
}
