import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// What a member knows of takeovers, whom it trusts because of them, and what it has under way about sites. Owned by the replica's thread.
struct SiteTracking {
    /// False in a cluster without sites, for which nothing else here is looked at.
    var isInUse: Bool
    let configuration: Configuration
    /// What this member has learnt from others. It is on the disk.
    var memory: Sitepb.Memory
    /// The takeovers of the history that this member follows or has given way to: those of `memory`, until it has applied them.
    private(set) var known: [Sitepb.Takeover] = []
    private(set) var phase: TakeoverPhase = .idle
    /// Rises when one of these changes.
    private(set) var version: UInt64 = 0
    /// As of `membershipVersion`: the members, those of a cluster that this one joins, and the takeovers in its state.
    private(set) var membership: Membership = Membership(clusterID: .zero)
    private var joined: [ClusterMember] = []
    private var applied: [Sitepb.Takeover] = []
    private(set) var membershipVersion: UInt64?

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

    var surveys: MemberSurveys = MemberSurveys()
    /// The last tick at which this member led.
    var ledAt: Instant?
    /// The takeover that this member is to lead.
    var order: (order: Sitepb.Order, deadline: Instant)?
    /// `RaftNode.takeoverIndex`, as of the last turn.
    var ownEntry: LogIndex?
    /// Clients that wait for a takeover after this revision.
    var waiting: [(client: WaitingClient, after: Int64)] = []

    var revisions: RevisionHistory = RevisionHistory()
    /// When the standby gets the entries that it lacks.
    var sendsAt: Instant = .distantFuture
    /// A takeover was applied, and the watchers have not been told.
    var hasLeapt: Bool = false
    var nextReminder: Instant = Instant(nanoseconds: .min)

    init(_ configuration: ReplicaConfiguration) {
        (self.configuration, memory) = (Configuration(configuration), configuration.siteMemory)
        isInUse = !configuration.site.isEmpty || configuration.neverLeads
        if memory.shutOut { phase = .shutOut }
    }

    var nextDeadline: Instant { min(sendsAt, surveys.nextDeadline) }
    /// Nil unless a takeover, or another history, keeps the member from serving and from leading.
    var status: ServiceStatus? { isShutOut || !memory.isFenced ? phase.status : .fenced }
    /// The member will never take part in its former cluster with this data again.
    var isFencedForGood: Bool { isShutOut || !memory.fencedBecause.isEmpty }
    var isShutOut: Bool { phase.status == .shutOut }
    var isBehind: Bool { status == .rejoining }
    private var lacksLast: Bool { memory.takeovers.last.map { !applied.contains(where: $0.isSame) } == true }

    /// To be called when one of the causes below may have changed. The first that holds decides.
    mutating func review() {
        let next: TakeoverPhase =
            if memory.shutOut { memory.rejoinSeconds == 0 ? .shutOut : .leaving } else if lacksLast { .behind } else if let ownEntry {
                ownEntry == .zero ? .campaigning : .appended
            } else if order != nil { .ordered } else if let last = known.last { last.confirmed ? .confirmed : .applied } else { .idle }
        guard next != phase else { return }
        precondition(phase.mayBecome(next), "a takeover that is \(phase) cannot become \(next)")
        (phase, version) = (next, version + 1)
    }

    /// The peer's log contradicts this member's.
    mutating func doubt(_ peer: MemberID) { if isInUse { doubted.insert(peer) } }

    /// Adds what this part knows.
    func completed(_ own: Sitepb.MemberState) -> Sitepb.MemberState {
        var own: Sitepb.MemberState = own
        (own.takeovers, own.shutOut, own.sharedRevision) = (known, isShutOut, memory.sharedRevision)
        (own.fenced, own.lacksData) = (status == .fenced, own.lacksData || isBehind || status == .fenced)
        return own
    }

    mutating func refresh(_ state: borrowing ReplicatedState, joined: [ClusterMember]) {
        (membership, self.joined, applied, membershipVersion) = (state.membership, joined, state.takeovers, state.membershipVersion)
        update()
    }

    mutating func remember(into effects: inout Effects, _ change: (inout Sitepb.Memory) -> Void) {
        change(&memory)
        effects.siteMemory = memory
        update()
    }

    mutating func update() {
        let (before, members, me): (Sitepb.Takeover?, [ClusterMember], MemberID) = (known.last, membership.sorted + joined, configuration.memberID)
        let isLater: Bool = applied.last?.revision ?? 0 > memory.takeovers.last?.revision ?? 0
        known = memory.shutOut || lacksLast || !isLater ? memory.takeovers : applied
        review()
        isInUse = isInUse || status != nil || !known.isEmpty || members.contains { $0.id == me && !$0.site.isEmpty }
        version += 1
        guard let last = known.last else { return strangers = [] }
        if before?.isSame(as: last) != true {
            (aware, participants) = ([], last.confirmed ? [] : Set(last.voters.map { MemberID($0) }))
        }
        // A member without a site may be of a release that answers no greeting.
        let concerned: [ClusterMember] = members.filter { !$0.site.isEmpty || last.shutOut.contains($0.id.rawValue) }
        strangers = Set(concerned.map(\.id)).subtracting(aware).subtracting([me])
    }

    /// Empty unless this member leads.
    func standbys(_ raft: borrowing RaftNode, applied: LogIndex, revision: Int64, now: Instant) -> [Etcdserverpb.Standby] {
        guard raft.isLeader else { return [] }
        return raft.deferredLearners.compactMap { raft.memberStatus(of: $0) }.map { status in
            var standby: Etcdserverpb.Standby = Etcdserverpb.Standby()
            (standby.id, standby.silent) = (status.id.rawValue, status.silentTicks > configuration.electionTicks)
            standby.known = status.confirmedMatch > .zero
            let wasShutOut: Bool =
                peers[status.id]?.shutOut ?? (known.last?.shutOut.contains(standby.id) == true && strangers.contains(status.id))
            standby.shutOut = !standby.known && wasShutOut
            guard standby.known else { return standby }
            let lag = revisions.lag(of: status.confirmedMatch, behind: applied, revision: revision, now: now)
            (standby.revisions, standby.milliseconds) = (lag.revisions, lag.time.milliseconds)
            return standby
        }
    }
}
