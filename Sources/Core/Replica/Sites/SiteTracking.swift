import Cluster
import EtcdBase
import EtcdWire
import Raft

/// What a member knows of takeovers, whom it trusts because of them, and what it has under way about sites. Owned by the replica's thread.
struct SiteTracking {
    /// False in a cluster without sites, for which nothing else here is looked at.
    private(set) var isInUse: Bool
    /// What this member has learnt from others. It is on the disk.
    var memory: Sitepb.Memory { didSet { version += 1 } }
    /// The takeovers of the history that this member follows or has given way to: those of `memory`, until it has applied them.
    private(set) var known: [Sitepb.Takeover] = []
    /// It has not applied the last of them. Its state is then of no use to clients, and its configuration no base for an election.
    private(set) var isBehind: Bool = false
    private(set) var isShutOut: Bool = false
    private(set) var isRestricted: Bool = false
    /// Rises when one of these changes.
    private(set) var version: UInt64 = 0
    /// The version of the membership that they are from; nil if they are outdated.
    var membershipVersion: UInt64?

    /// Peers that have shown that they know the last takeover.
    var aware: Set<MemberID> = [] { didSet { if aware != oldValue { membershipVersion = nil } } }
    /// The others, whose messages are ignored.
    private(set) var strangers: Set<MemberID> = []
    /// Peers that are greeted at the next tick, besides the strangers.
    var doubted: Set<MemberID> = []
    /// The last state that each peer has told.
    var peers: [MemberID: Sitepb.MemberState] = [:]
    /// The greatest term that is known not to hide a takeover.
    var vettedTerm: UInt64 = 0

    var surveys: [MemberSurvey] = []
    var nextSurvey: UInt64 = 1
    /// Peers that did not answer a survey, and until when another need not wait for them.
    var silentUntil: [MemberID: Instant] = [:]
    /// The last tick at which this member led.
    var ledAt: Instant?
    /// The survey at the start has not ended.
    var awaitsPeers: Bool = false
    /// The takeover that this member is to lead.
    var order: (order: Sitepb.Order, deadline: Instant)?
    /// Clients that wait for a takeover after this revision.
    var waiting: [(client: WaitingClient, after: Int64)] = []

    var revisions: RevisionHistory = RevisionHistory()
    /// When the standby gets the entries that it lacks.
    var sendsAt: Instant = .distantFuture
    /// A takeover was applied, and the watchers have not been told.
    var hasLeapt: Bool = false
    var nextReminder: Instant = Instant(nanoseconds: .min)

    init(_ configuration: ReplicaConfiguration) {
        memory = configuration.siteMemory
        isInUse = !configuration.site.isEmpty || configuration.neverLeads
    }

    var nextDeadline: Instant { surveys.isEmpty ? sendsAt : min(sendsAt, surveys[0].deadline) }

    /// The peer's log contradicts this member's.
    mutating func doubt(_ peer: MemberID) { if isInUse { doubted.insert(peer) } }

    /// `applied`: the takeovers of this member's state. `members`: all that it knows.
    mutating func update(applied: [Sitepb.Takeover], members: [ClusterMember], me: MemberID) {
        let before: Sitepb.Takeover? = known.last
        isShutOut = memory.shutOut
        isBehind = !isShutOut && memory.takeovers.last.map { !applied.contains(where: $0.isSame) } == true
        let isLater: Bool = applied.last?.revision ?? 0 > memory.takeovers.last?.revision ?? 0
        known = isShutOut || isBehind || !isLater ? memory.takeovers : applied
        isRestricted = isShutOut || isBehind
        isInUse = isInUse || isShutOut || !known.isEmpty || members.contains { $0.id == me && !$0.site.isEmpty }
        version += 1
        guard let last = known.last else { return strangers = [] }
        if before?.isSame(as: last) != true {
            // Who takes part in a takeover need not be told of it.
            aware = last.confirmed ? [] : Set(last.voters.map { MemberID($0) })
        }
        // A member without a site may be of a release that answers no greeting.
        let concerned: [ClusterMember] = members.filter { !$0.site.isEmpty || last.shutOut.contains($0.id.rawValue) }
        strangers = Set(concerned.map(\.id)).subtracting(aware).subtracting([me])
    }
}

/// A question to all other members for their state.
struct MemberSurvey {
    let number: UInt64
    /// Nil: the member has just started.
    let request: WaitingRequest?
    let deadline: Instant
    var awaited: Set<MemberID>
    var states: [MemberID: Sitepb.MemberState] = [:]
}
