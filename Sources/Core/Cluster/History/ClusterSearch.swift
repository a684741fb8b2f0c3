import EtcdBase

/// Decides whether a `--force-new-cluster` that was left in a member's settings is ignored, from the answers to the member's dials.
package struct ClusterSearch: Sendable {
    private let own: MemberHistory
    private var present: Set<MemberID>
    private var goesOnWithoutIt: Bool = false

    package init(_ own: MemberHistory) {
        present = own.isFenced ? [] : [own.id]
        var caller: MemberHistory = own
        caller.isFenced = false
        self.own = caller
    }

    /// A forced start would split a cluster that can work.
    package var hasFoundCluster: Bool { goesOnWithoutIt || own.isMajority(present) }

    package mutating func note(_ encounter: Encounter) {
        guard encounter.answer != nil else { return }
        switch encounter.situation(of: own) {
        case .sameHistory, .takeover:
            present.insert(encounter.peer.id)
            // A follower may not have noticed yet that this member has stopped.
            if let leader = encounter.peer.leader, leader != own.id { goesOnWithoutIt = true }
        case .recovery, .removal: goesOnWithoutIt = true
        // Of two members that have the flag, the first one has found nobody.
        case .provisionalRecovery, .emptyCaller: goesOnWithoutIt = true
        case .fencedMember, .unfinishedRestore, .formerHistory, .unrelatedRecovery, .oldImage, .oldImageDials, .emptyStart, .otherData,
            .unprovenRefusal:
            break
        }
    }
}
