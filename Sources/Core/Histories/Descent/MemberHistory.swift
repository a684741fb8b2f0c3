import EtcdBase
import EtcdWire
import Membership

/// The facts about one member from which `HistoryRule` decides. A member tells them in the headers of every dial and every answer.
package struct MemberHistory: Sendable, Equatable {
    package enum Program: Sendable {
        case current
        /// It tells only its members, when it is asked. It exits when anybody says that it was removed.
        case upstream
    }

    /// How far its list of members can be trusted.
    package enum View: UInt64, Sendable {
        /// It has not told, or it goes through the members of the past, as when it joins or replays its log.
        case unknown
        /// Its log has a change that is not applied.
        case changing
        case settled
    }

    package var id: MemberID
    package var program: Program
    /// The number of its data directory (`Incarnations`).
    package var directory: UInt64?
    /// Nil until a member that joins has taken its leader's. A cluster that upstream etcd has founded has none.
    package var origin: Origin?
    package var descent: Descent = .init()
    /// For the comparison of takeovers.
    package var lineage: Lineage = .init()
    /// The members of the site that its last takeover has left.
    package var shutOut: Set<MemberID> = []

    package var view: View = .unknown
    package var voters: Set<MemberID> = []
    package var learners: Set<MemberID> = []
    /// The members that have never announced themselves in its history.
    package var unstarted: Set<MemberID> = []
    /// Nil if it does not tell. Its answer still says whether it has removed the caller.
    package var removed: Set<MemberID>?
    package var leader: MemberID?
    /// It commits alone, so no member of its history knows more than it does.
    package var isOnlyVoter: Bool = false
    /// Only in such a cluster does a voter ever become a learner.
    package var hasSites: Bool = false
    /// It holds nothing that a client has written.
    package var isBlank: Bool = false
    /// Authentication is enabled in its data. No rule reads this.
    package var requiresLogin: Bool = false
    package var isFenced: Bool = false
    /// The member is starting, has lost its quorum, or belongs to a recovery that has acknowledged no write. An ordinary election does not set this.
    package var isNewcomer: Bool = false
    /// The member is checking whether its `--force-new-cluster` may take effect.
    package var isForcing: Bool = false
    /// The revision of the member's store. It is reported only during split brain, and is 0 otherwise.
    package var revision: Int64 = 0
    /// The Unix time at which this process last applied a write while in service. It is reported only while the member has no leader or is a newcomer.
    package var lastWriteSeconds: Int64 = 0
    /// The end of the member's log. It is reported only with `isForcing`.
    package var lastTerm: Term = .zero
    package var lastIndex: LogIndex = .zero

    package init(_ id: MemberID, _ program: Program = .current) {
        self.id = id
        self.program = program
    }

    package mutating func list(_ members: [MemberRecord]) {
        voters = Set(members.filter { !$0.isLearner }.map(\.id))
        learners = Set(members.filter(\.isLearner).map(\.id))
        unstarted = Set(members.filter { $0.clientURLs.isEmpty }.map(\.id))
        hasSites = members.contains { !$0.site.isEmpty }
    }

    /// Its history began with a restore or a forced start.
    package var isRecovery: Bool { origin?.rewoundAt ?? 0 != 0 || descent.generation > 0 }
    package var isProvisional: Bool { descent.isProvisional }
    /// Identifies a restored or forced history.
    package var fingerprint: UInt64 { (origin?.id ?? 0) ^ descent.number }

    package func lists(_ member: MemberID) -> Bool { voters.contains(member) || learners.contains(member) }

    package func hasSeenStart(of member: MemberID) -> Bool { lists(member) && !unstarted.contains(member) }
}
