import EtcdBase
import EtcdWire
import Membership

/// What the rest of the member knows at the moment of an event of `HistoryWatch`.
package struct HistoryFacts {
    package var fence: FenceState = .init()
    /// The last confirmed takeover in the member's data.
    package var lastTakeover: Sitepb.Takeover?
    /// Also for a member that has lost its database, or has just joined.
    package var members: [MemberRecord] = []
    package var removed: Set<MemberID> = []
    /// A second voter that has not started, or zero.
    package var newcomer: MemberID = .zero
    /// The member is still going through the members of the past, or lacks its data.
    package var isInPast: Bool = false
    /// The log has a change of the members that is not applied.
    package var isChangingMembers: Bool = false

    package var term: Term = .zero
    /// Zero if none is known.
    package var leader: MemberID = .zero
    /// The member has had no leader for longer than elections take.
    package var isLeaderless: Bool = false
    /// The member leads, or has heard a leader since its start.
    package var hasSeenLeader: Bool = false
    /// The member has caught up with its leader.
    package var isCurrent: Bool = false

    package var lastEntry: LogPosition = .init(index: .zero, term: .zero)
    package var committed: LogIndex = .zero
    package var applied: LogIndex = .zero
    package var revision: Int64 = 1
    /// The member holds nothing that a client has written.
    package var isBlank: Bool = false
    package var requiresLogin: Bool = false

    /// The time since the start, not counting pauses of the process.
    package var uptime: Interval = .zero
    package var unixSeconds: Int64 = 0
    /// The member was removed, and has told its driver to stop.
    package var hasStopped: Bool = false

    package init() {}
}
