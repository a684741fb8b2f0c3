import EtcdBase
import EtcdWire

/// A member dials the address of another one, and somebody answers under the same cluster id. Both sides see these facts, so one direction is enough.
///
/// The direction matters. Nobody dials a copy that was forced at addresses of its own, so it takes nobody's place.
struct Dial {
    var caller: MemberHistory
    let answerer: MemberHistory
    /// See `Encounter`.
    let target: MemberID
    let expected: UInt64?
    let answer: Encounter.Answer

    // MARK: Who answers

    private var reachesTarget: Bool { answerer.id == target }
    private var hasSameDirectory: Bool { expected != nil && expected == answerer.directory }
    private var hasOtherOrigin: Bool { Origin.conflict(caller.origin, with: answerer.origin) != nil }
    private var saysRemoved: Bool { if case .removed = answer { true } else { false } }
    private var saysLostData: Bool { if case .lostData = answer { true } else { false } }

    private var hasOtherDirectory: Bool {
        guard reachesTarget, let expected, let directory = answerer.directory else { return false }
        return directory != expected
    }

    /// The target has run in the caller's history. Otherwise whoever answers may have been at that address before.
    private var targetHasRun: Bool { expected != nil || caller.hasSeenStart(of: target) }

    /// The answerer has never heard of the caller, and not because it is behind.
    private var areStrangers: Bool {
        guard answerer.view == .settled, !answerer.lists(caller.id), !saysRemoved else { return false }
        if answerer.isOnlyVoter { return true }
        guard caller.view == .settled else { return false }
        // In one history, the member that is ahead has heard of all that the other one lists.
        return !caller.lists(answerer.id) || caller.hasNeverHeard(ofOneOf: answerer.voters)
    }

    /// They cannot both be members of one history.
    var isApart: Bool { hasOtherOrigin || hasOtherDirectory || areStrangers }

    /// The answerer's history has a beginning of its own. An old image of the caller's history has not.
    private var hasOwnBeginning: Bool {
        if hasOtherOrigin { return true }
        // The same snapshot may be restored twice.
        if hasOtherDirectory { return answerer.descent.number != caller.descent.number }
        // The caller would have taken the origin of a history that it had followed.
        guard caller.origin == nil, reachesTarget else { return false }
        return areStrangers || saysRemoved
    }

    /// The answerer was restored or forced, and is past the time in which that is questioned.
    private var answererIsConfirmed: Bool {
        guard answerer.isRecovery, hasOwnBeginning else { return false }
        if answerer.isBlank, !caller.isBlank { return false }
        let hasLaterTakeover: Bool = answerer.lineage.takeoverRevision > caller.lineage.takeoverRevision
        if hasLaterTakeover, answerer.shutOut.contains(caller.id) { return true }
        // An earlier release yields unless it has a quorum of new members. Both sides must come to the same result.
        if answerer.program == .earlier { return answerer.isMajority(answerer.voters.filter { !caller.lists($0) }) }
        return !answerer.isProvisional
    }

    /// The answerer has the place of a present member. The caller never yields to a member that it has removed.
    private var answererHasSay: Bool { caller.view == .settled && caller.lists(target) && !answererWasRemoved }

    /// A restore may give a member the id of a removed founder. It has removed nobody then, unlike one that was forced.
    private var answererWasRemoved: Bool { caller.hasRemoved(answerer.id) && answerer.removed?.isEmpty != true }

    /// The caller counts this address as a member's, and finds another history there.
    private var callerClaimsAddress: Bool {
        guard caller.view != .unknown, !saysRemoved else { return false }
        return expected == nil ? areStrangers : isApart
    }

    // MARK: The conditions of the table, in its order

    var hasFencedSide: Bool { caller.isFenced || answerer.isFenced }

    var isAcrossTakeover: Bool {
        guard caller.program != .upstream, answerer.program != .upstream else { return false }
        guard !hasOtherOrigin, !hasOtherDirectory, !answerer.isProvisional else { return false }
        let relation: Lineage.Relation = caller.lineage.relation(to: answerer.lineage)
        return relation == .superseded || relation == .supersedes
    }

    var answererIsOfOldSite: Bool { answerer.lineage.relation(to: caller.lineage) == .superseded }

    var findsRecovery: Bool {
        // In the first moments of its start, a member has not told yet whether it is provisional or fenced.
        guard answerer.view != .unknown else { return false }
        guard answererHasSay, answererIsConfirmed, !caller.isLater(than: answerer) else { return false }
        // A forced start keeps the directory. One that is further back than the ancestors reach is an image.
        if hasSameDirectory { return caller.descent.generation <= answerer.descent.generation &+ UInt64(Descent.ancestorsMax) }
        // Without a quorum it may be one image of some earlier cluster.
        return targetHasRun && answerer.hasQuorum
    }

    var findsClusterBeforeRestore: Bool {
        guard caller.isProvisional, caller.view != .unknown, !targetHasRun else { return false }
        let servesData: Bool = answerer.hasQuorum && !answerer.isBlank
        let refusesCaller: Bool = hasOtherOrigin || saysRemoved || saysLostData
        return servesData && refusesCaller
    }

    var findsFormerHistory: Bool {
        guard caller.view != .unknown else { return false }
        // The caller's history has gone on without that member, and has given its address to another one.
        if answererWasRemoved, hasOwnBeginning { return true }
        guard caller.isLater(than: answerer) else { return false }
        if expected != nil { return hasOtherOrigin || hasOtherDirectory }
        // The restore has named this member, which still has its earlier data.
        guard reachesTarget, !targetHasRun else { return false }
        return hasOtherOrigin || saysRemoved
    }

    var provesRemoval: Bool {
        guard saysRemoved, answererHasSay else { return false }
        switch answerer.program {
        case .upstream: return targetHasRun
        // It says so also after a forced start that it may yet give up.
        case .earlier: return hasSameDirectory && !hasOtherOrigin && !answerer.isRecovery
        case .current:
            if hasSameDirectory { return true }
            guard answerer.hasQuorum, !answerer.isBlank else { return false }
            return targetHasRun || reachesTarget
        }
    }

    var findsUnrelatedRecovery: Bool { answererIsConfirmed }

    var comesFromEmptyCluster: Bool {
        guard findsProvisionalRecovery, !hasSameDirectory else { return false }
        return caller.isBlank && !answerer.isBlank
    }

    var findsProvisionalRecovery: Bool { answerer.isProvisional && callerClaimsAddress }

    var findsOldImage: Bool {
        guard !answerer.isProvisional, !hasOtherOrigin else { return false }
        if answerer.hasMissedPromotion(in: caller) { return true }
        guard hasSameDirectory, caller.view != .unknown, !saysRemoved else { return false }
        return areStrangers || answerer.hasMissedAddition(in: caller)
    }

    var comesFromOldImage: Bool { !hasOtherOrigin && caller.hasMissedPromotion(in: answerer) }

    var findsEmptyStart: Bool {
        // The members of a copy may still have the address of the original, which they have never accepted.
        let mayBeOriginal: Bool = caller.isRecovery && hasOtherOrigin && expected == nil && caller.lists(answerer.id)
        return callerClaimsAddress && !answerer.isProvisional && !mayBeOriginal
    }

    var findsOtherData: Bool { hasOtherOrigin || hasOtherDirectory }

    var isRefusedAsMember: Bool { reachesTarget && (saysRemoved || saysLostData) }
}

/// A member that commits alone can miss a change only by going back to an earlier disk.
extension MemberHistory {
    fileprivate func hasMissedPromotion(in other: MemberHistory) -> Bool {
        guard isOnlyVoter, other.view != .unknown, !hasSites, !other.hasSites else { return false }
        return !learners.isDisjoint(with: other.voters)
    }

    fileprivate func hasMissedAddition(in other: MemberHistory) -> Bool {
        isOnlyVoter && other.leader != id && hasNeverHeard(ofOneOf: other.voters)
    }
}
