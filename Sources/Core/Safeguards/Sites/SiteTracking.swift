import EtcdBase
import EtcdWire
import Histories
import Membership
import Raft

/// Decides whom a member trusts after a takeover, how it takes part in one, and whether it is fenced. Owned by the replica's thread.
///
/// It keeps the record that the member stores about takeovers and histories, so `HistoryWatch` changes that record through `apply`. Events return a
/// `SiteOutput`, which `Replica+Sites.swift` carries out.
package struct SiteTracking {
    /// `ReplicaConfiguration` describes the fields.
    package struct Configuration {
        let clusterID: ClusterID
        let memberID: MemberID
        let electionTicks: Int
        let electionTimeout: Interval
        let leaderSilenceMin: Interval
        let patience: Interval
        package var site: String = ""
        package var neverLeads: Bool = false
        /// The command with which an operator keeps this member's data.
        package var keepCommand: String = ""

        package init(
            clusterID: ClusterID, memberID: MemberID, electionTicks: Int, electionTimeout: Interval, leaderSilenceMin: Interval, patience: Interval
        ) {
            self.clusterID = clusterID
            self.memberID = memberID
            self.electionTicks = electionTicks
            self.electionTimeout = electionTimeout
            self.leaderSilenceMin = leaderSilenceMin
            self.patience = patience
        }
    }

    /// Why a member neither serves nor leads.
    package enum Restriction: Sendable {
        /// It has not applied the takeover that it follows.
        case rejoining
        /// Another site has taken over.
        case shutOut
        /// Another history has prevailed in any other way.
        case fenced
    }

    /// False in a cluster without sites, for which nothing else here is looked at.
    package internal(set) var isInUse: Bool
    package private(set) var restriction: Restriction?
    /// When the member needs a turn for a survey or for its standby.
    package private(set) var nextDeadline: Instant = .distantFuture
    let configuration: Configuration
    /// What this member has learnt from others. It is on the disk.
    var memory: Sitepb.Memory
    /// The takeovers of the history that this member follows or has given way to: those of `memory`, until it has applied them.
    private(set) var known: [Sitepb.Takeover] = []
    package private(set) var phase: TakeoverPhase = .idle
    /// Rises when one of these changes.
    package private(set) var version: UInt64 = 0
    /// As of `membershipVersion`: the members, those of a cluster that this one joins, and the takeovers in its state.
    private(set) var membership: Membership = Membership(clusterID: .zero)
    private var joined: [MemberRecord] = []
    private var applied: [Sitepb.Takeover] = []
    package private(set) var membershipVersion: UInt64?

    /// Peers that have shown that they know the last takeover.
    var aware: Set<MemberID> = []
    /// The voters of a takeover that this member has seen under way. In its term they need not show that. Later they must: a voter that lacks its entry may
    /// have followed the old site, which can reach the same terms.
    private(set) var participants: Set<MemberID> = []
    /// The others, whose messages are otherwise ignored.
    private(set) var strangers: Set<MemberID> = []
    /// Peers that are greeted at the next tick, besides the strangers.
    var doubted: Set<MemberID> = []
    /// The last state that each peer has told.
    var peers: [MemberID: Sitepb.MemberState] = [:]
    /// The greatest term that is known not to hide a takeover.
    var vettedTerm: UInt64 = 0

    var surveys: MemberSurveys = MemberSurveys() { didSet { updateDeadline() } }
    /// The last tick at which this member led.
    package internal(set) var ledAt: Instant?
    /// The takeover that this member is to lead.
    var order: (order: Sitepb.Order, deadline: Instant)?
    /// `RaftNode.takeoverIndex`, as of the last turn.
    var ownEntry: LogIndex?
    /// Clients that wait for a takeover after this revision.
    var waiting: [(call: SiteCall, deadline: Instant, after: Int64)] = []

    var revisions: RevisionHistory = RevisionHistory()
    /// When the standby gets the entries that it lacks.
    var sendsAt: Instant = .distantFuture { didSet { updateDeadline() } }
    /// A takeover was applied, and the watchers have not been told.
    package internal(set) var hasLeapt: Bool = false
    var nextReminder: Instant = Instant(nanoseconds: .min)

    /// `memory`: what earlier processes have stored. `refresh` has to follow.
    package init(_ configuration: Configuration, memory: Sitepb.Memory) {
        self.configuration = configuration
        self.memory = memory
        isInUse = !configuration.site.isEmpty || configuration.neverLeads
        if memory.shutOut { phase = .shutOut }
        updateRestriction()
    }

    private mutating func updateDeadline() { nextDeadline = min(sendsAt, surveys.nextDeadline) }

    private mutating func updateRestriction() { restriction = isShutOut || !memory.isFenced ? phase.restriction : .fenced }

    var isFenced: Bool { restriction == .shutOut || restriction == .fenced }

    package var lastConfirmed: Sitepb.Takeover? { known.last(where: \.confirmed) }

    /// The last confirmed takeover in this member's data. A member that is shut out knows later takeovers than it has `applied`.
    package func lastConfirmed(inDataWith applied: [Sitepb.Takeover]) -> Sitepb.Takeover? {
        isShutOut ? applied.last(where: \.confirmed) : lastConfirmed
    }

    /// The members of the cluster that this member rejoins. Empty if it does not rejoin.
    package var rejoinedMembers: [MemberRecord] { isBehind ? memory.members.map(MemberRecord.init) : [] }

    /// The member will never take part in its former cluster with this data again.
    package var isFencedForGood: Bool { isShutOut || !memory.fencedBecause.isEmpty }
    package var isShutOut: Bool { phase.restriction == .shutOut }
    package var isBehind: Bool { restriction == .rejoining }
    private var lacksLast: Bool { memory.takeovers.last.map { !applied.contains(where: $0.isSame) } == true }

    /// To be called when one of the causes below may have changed. The first that holds decides.
    mutating func review() {
        defer { updateRestriction() }
        let next: TakeoverPhase =
            if memory.shutOut { memory.rejoinSeconds == 0 ? .shutOut : .leaving } else if lacksLast { .behind } else if let ownEntry {
                ownEntry == .zero ? .campaigning : .appended
            } else if order != nil { .ordered } else if let last = known.last { last.confirmed ? .confirmed : .applied } else { .idle }
        guard next != phase else { return }
        precondition(phase.mayBecome(next), "a takeover that is \(phase) cannot become \(next)")
        (phase, version) = (next, version + 1)
    }

    /// The peer's log contradicts this member's.
    package mutating func doubt(_ peer: MemberID) { if isInUse { doubted.insert(peer) } }

    /// Adds what this part knows.
    package func completed(_ own: Sitepb.MemberState) -> Sitepb.MemberState {
        var own: Sitepb.MemberState = own
        (own.takeovers, own.shutOut, own.sharedRevision) = (known, isShutOut, memory.sharedRevision)
        (own.fenced, own.lacksData) = (restriction == .fenced, own.lacksData || isBehind || restriction == .fenced)
        return own
    }

    /// After a change of the membership, or of the applied takeovers. `joined`: the members of the cluster that this member joins.
    package mutating func refresh(_ membership: Membership, version: UInt64, applied: [Sitepb.Takeover], joined: [MemberRecord]) {
        self.membership = membership
        membershipVersion = version
        self.applied = applied.filter { !$0.onlyRaisesRevision }
        self.joined = joined
        update()
    }

    package mutating func note(isRefusedBesideOlderPeer isRefused: Bool) -> SiteOutput {
        var output = SiteOutput()
        if memory.refusedBesideOlderPeer != isRefused { remember(into: &output) { $0.refusedBesideOlderPeer = isRefused } }
        return output
    }

    mutating func remember(into output: inout SiteOutput, _ change: (inout Sitepb.Memory) -> Void) {
        change(&memory)
        output.memory = memory
        update()
    }

    mutating func update() {
        let (before, members, me): (Sitepb.Takeover?, [MemberRecord], MemberID) = (known.last, membership.sorted + joined, configuration.memberID)
        let isLater: Bool = applied.last?.revision ?? 0 > memory.takeovers.last?.revision ?? 0
        known = memory.shutOut || lacksLast || !isLater ? memory.takeovers : applied
        review()
        isInUse = isInUse || restriction != nil || !known.isEmpty || members.contains { $0.id == me && !$0.site.isEmpty }
        version += 1
        guard let last = known.last else { return strangers = [] }
        if before?.isSame(as: last) != true {
            (aware, participants) = ([], last.confirmed ? [] : Set(last.voters.map { MemberID($0) }))
        }
        // A member without a site may be of a release that answers no greeting.
        let concerned: [MemberRecord] = members.filter { !$0.site.isEmpty || last.shutOut.contains($0.id.rawValue) }
        strangers = Set(concerned.map(\.id)).subtracting(aware).subtracting([me])
    }

    /// With every tick while sites are in use. `own`: what this member tells others about itself. `connected`: since when each peer is connected.
    package mutating func tick(_ raft: borrowing RaftNode, own: Sitepb.MemberState, connected: [MemberID: Instant], now: Instant) -> SiteOutput {
        var output = SiteOutput()
        greet(takePeersToGreet(raft, connected: connected), own, into: &output)
        remind(now: now, into: &output)
        noteProgress(raft, applied: LogIndex(own.appliedIndex), revision: own.revision, now: now)
        return output
    }
}
