import EtcdBase
import Histories
import Membership
import Raft
import Safeguards
import StateMachine

/// What the driver was last told about the cluster, so that it hears of changes only.
struct PublishedCluster {
    var status = ReplicaStatus()
    /// What that status was made of.
    var sources: StatusSources?
    /// Nil at first, so that the driver gets a list when it starts.
    var peers: PeerList?
    /// The version of the membership that `members` and `peers` are from.
    var membershipVersion: UInt64?
    /// Ascending by id.
    var members: [MemberRecord] = []
    /// The members of the cluster that this member joins. They are its peers until the log has named them all.
    var joined: [MemberRecord] = []
}

/// All that a status is made of, apart from the configuration. As long as it is the same, so is the status.
struct StatusSources: Equatable {
    var leader: MemberID
    var isLeader: Bool
    var term: Term
    var isElecting: Bool
    var isLeaderless: Bool
    var isDiskStalled: Bool
    var isDiskLow: Bool
    var isLeftBehind: Bool
    var hasCaughtUp: Bool
    var service: ServiceStatus
    var membersOfOtherOrigin: Int
    var isInSplitBrain: Bool
    var siteVersion: UInt64
    var isInitialCheckDue: Bool
    var awaitsAuthentication: Bool
    var membershipVersion: UInt64
    var alarms: Alarms
}

extension Replica {
    mutating func publishPeers(into effects: inout Effects) {
        let isDue: Bool = history.isPublicationDue || published.status.leader != raft.leader
        guard isDue || published.membershipVersion != state.membershipVersion || published.sources?.siteVersion != sites.version else { return }
        history.notePublication()
        published.membershipVersion = state.membershipVersion
        published.members = state.membership.sorted
        let isJoining = state.membership[configuration.memberID] == nil
        // A member that rejoins is named by old entries, which may not name its leader.
        if !isJoining, !sites.isBehind { published.joined = [] }
        let joined: [MemberRecord] = published.joined
        let logged: [MemberRecord] = published.members.filter { member in !sites.isBehind || !joined.contains { $0.id == member.id } }
        let others = (logged + joined).filter { $0.id != configuration.memberID }
        let own: MemberHistory = history.own(historyFacts)
        var list = PeerList(members: others.map { PeerList.Peer(id: $0.id, peerURLs: $0.peerURLs) }, removed: own.removed ?? [], isJoining: isJoining)
        list.history = own
        guard list != published.peers else { return }
        published.peers = list
        effects.peers = list
    }

    mutating func publishStatus(into effects: inout Effects) {
        let sources = StatusSources(
            leader: raft.leader, isLeader: raft.isLeader, term: raft.term, isElecting: isElecting, isLeaderless: isLeaderless,
            isDiskStalled: disk.isStalled || disk.isDatabaseStalled, isDiskLow: raft.report.isDiskLow, isLeftBehind: isLeftBehind,
            hasCaughtUp: early.hasCaughtUp, service: status,
            membersOfOtherOrigin: history.peers + raisedRevision.differing.count, isInSplitBrain: history.splitBrain != nil,
            siteVersion: sites.version, isInitialCheckDue: corruption.isInitialDue, awaitsAuthentication: awaitsAuthentication,
            membershipVersion: state.membershipVersion, alarms: state.alarms)
        guard sources != published.sources else { return }
        published.sources = sources
        var current = ReplicaStatus()
        current.leader = sources.leader
        current.isLeader = sources.isLeader
        current.term = sources.term
        current.election = leadership.election
        (current.isElecting, current.isLeaderless) = (sources.isElecting, sources.isLeaderless)
        (current.isDiskStalled, current.isLeftBehind) = (sources.isDiskStalled, sources.isLeftBehind)
        (current.membersOfOtherOrigin, current.isDiskLow, current.service) = (sources.membersOfOtherOrigin, sources.isDiskLow, status)
        (current.takeover, current.takeoverPhase) = (sites.lastConfirmed, sites.phase)
        current.isInSplitBrain = sources.isInSplitBrain
        current.clusterVersion = state.membership.version
        current.maxClusterVersion = configuration.maxClusterVersion
        current.storageVersion = state.reportedStorageVersion
        current.downgradeTarget = state.membership.downgradeTarget
        current.alarms = state.alarms.isEmpty ? [] : state.alarms.all()
        current.members = published.members
        current.olderPeers = olderPeers.reported
        current.removedMembers = published.status.removedMembers
        if state.membership.removed.count != current.removedMembers.count { current.removedMembers = state.membership.removed.ordered() }
        current.isLearner = state.isLearner
        current.isMereLearner = state.isLearner && !configuration.servesAsLearner
        current.isReady = !corruption.isInitialDue && raft.leader != .zero && state.membership[configuration.memberID]?.isStarted == true
        if sources.awaitsAuthentication || !sources.hasCaughtUp { current.isReady = false }
        guard current != published.status else { return }
        published.status = current
        effects.status = current
    }
}
