import EtcdBase
import EtcdWire
import Membership
import Raft
import Safeguards
import StateMachine

/// Decides about the requests of clients that come before the member has caught up with its cluster.
struct EarlyRequests {
    /// Until then the member's store may be empty, and lack the users too.
    var hasCaughtUp = false
    /// The last entry that the member found at its start. It may have acknowledged all of them, although its log does not say that they are committed.
    let logEnd: LogPosition
    fileprivate var ticks: Int = 0
    /// Since when the member has waited for a snapshot, or installed one.
    fileprivate var awaitsSnapshotSince: Instant?
    /// Calls that have ended while their requests waited. Those must not open them again.
    fileprivate var dropped: Set<ClientStream> = []

    init(logEnd: LogPosition) { self.logEnd = logEnd }
}

/// When a member serves no clients, or only some of their requests. It says so at once, so that they can ask another member.
extension Replica {
    /// False: the request waits, and is admitted again.
    mutating func mayServe(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        switch status.admission(of: request.method.kind) {
        case .serve: return true
        case .refuse(let error): throw refusing(request, error)
        case .wait: break
        }
        // From this `doctor` learns that a restore is under way.
        if request.method == .status, raft.leader == .zero, awaitsRestoredPeers { return true }
        if let refusal = earlyRefusal {
            // The status says that there is no leader, and is what tells an operator which member has the most.
            if request.method == .status, refusal == .noLeader, hasRunBefore { return true }
            throw refusing(request, refusal)
        }
        try wait(for: .catchingUp, request, batch)
        return false
    }

    mutating func dropEarlyRequests(of call: ClientStream) { if waitingRoom.count(.catchingUp) > 0 { early.dropped.insert(call) } }

    /// Most members catch up within moments. Nil as long as that may be expected.
    private var earlyRefusal: CallError? {
        // A member that applies its own log needs no leader for that.
        guard state.applied >= committedAtStart, !isListening, !isAskingPeers else { return nil }
        if isLeaderless { return .noLeader }
        return leadership.knownSince.map { now - $0 >= configuration.patience } == true ? .notCaughtUp : nil
    }

    /// It gives the members of another history the time to reach it. A single voter may be an empty start or an old image, and waits for a leader's
    /// heartbeat. A provisional recovery waits for every member's next dial, because its first write decides.
    private var isListening: Bool {
        let awaitsHeartbeat: Bool = early.ticks < 4
        guard history.isProvisional else { return awaitsHeartbeat && configuration.mayBeClaimed && raft.isOnlyVoter }
        return awaitsHeartbeat || uptime < configuration.listeningTime
    }

    /// A member with data asks its peers before it serves, because the cluster may have been recovered while it was down.
    var isAskingPeers: Bool {
        if raisedRevision.isAsking { return true }
        guard configuration.directory != nil, uptime < configuration.listeningTime, !isBlank else { return false }
        return !history.hasAskedPeers(historyFacts, now: now)
    }

    /// The time since the start, counted in ticks, so that a frozen process does not use it up.
    var uptime: Interval { Interval(nanoseconds: Int64(early.ticks) * configuration.tick.nanoseconds) }

    /// Counts a write that is refused as a failed proposal.
    mutating func refusing(_ request: Request, _ error: CallError) -> CallError {
        if request.method.isTrackable, request.tracking != .inquire { counted.failedProposals += 1 }
        return error
    }

    /// The cluster knows a member's client URLs once that member has proposed them.
    var hasRunBefore: Bool { state.membership[configuration.memberID]?.clientURLs.isEmpty == false }

    /// `etcd-admin restore` has run on this machine, and the cluster has not had a quorum since.
    package var awaitsRestoredPeers: Bool {
        guard let own = state.membership[configuration.memberID], state.membership.members.count > 1 else { return false }
        return RestoredIdentity.isAwaited(own.message, in: configuration.clusterID)
    }

    /// Whether each entry that the member found at its start is applied, or will never be: terms do not descend in a log.
    private var hasAllItAcknowledged: Bool { state.applied >= early.logEnd.index || state.appliedTerm > early.logEnd.term }

    /// Part of every turn. A member announces itself at each start, and with that entry it has all that the cluster had then. Without a leader it
    /// serves what it has, unless it may have acknowledged more than that, or a peer disputes its data.
    mutating func admitEarlyRequests(into effects: inout Effects) {
        guard !early.hasCaughtUp else { return }
        let isCurrent = leadership.isAnnounced || isLeaderless && hasRunBefore && !history.isRefused
        early.hasCaughtUp =
            isCurrent && !isListening && hasAllItAcknowledged && state.applied >= committedAtStart && !isWithoutDatabase && !sites.awaitsFirstSurvey
            && !isAskingPeers
        // Some answers of peers count only once this member knows its members.
        if early.hasCaughtUp { weighDisputes(into: &effects) }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.newMemberAnswers) { early.hasCaughtUp = true }
            if PlantedBug.isActive(.restartedMemberAnswers), hasRunBefore, state.applied >= committedAtStart { early.hasCaughtUp = true }
        #endif
        reviewStatus(into: &effects)
        let isDecided: Bool = early.hasCaughtUp || status.isFenced || status == .diverged || earlyRefusal != nil
        while let waiting = isDecided ? waitingRoom.takeFirst(.catchingUp)?.waiting : takeOverdue(.catchingUp) {
            guard !early.dropped.contains(waiting.call) else { continue }
            if isDecided {
                admitAgain(waiting, into: &effects)
            } else {
                effects.responses[Int(waiting.loop)].fail(waiting.request.ticket, waiting.request.method, refusing(waiting.request, .notCaughtUp))
            }
        }
        if waitingRoom.count(.catchingUp) == 0 { early.dropped = [] }
    }

    /// With every tick.
    mutating func tickEarlyRequests() {
        early.ticks += 1
        let isWaiting = raft.lacksEntries || isInstalling || snapshots.receiving.hasArrived
        early.awaitsSnapshotSince = isWaiting ? early.awaitsSnapshotSince ?? now : nil
    }

    /// The member has a leader, and has long applied nothing because it needs that one's snapshot.
    var isStuckBehindSnapshot: Bool { early.awaitsSnapshotSince.map { now - $0 >= configuration.patience } ?? false }

    /// Why a proposal would only wait for its timeout, if it would.
    var obstacleToProposals: CallError? {
        // A stalled disk comes first: it also holds back this member's answers to a new leader.
        if disk.isStalled, disk.hasWaited(for: configuration.patience, now: now) { return .diskStalled }
        if isLeaderless { return .noLeader }
        return isStuckBehindSnapshot ? .notCaughtUp : nil
    }

    /// Throws that obstacle, and counts a failed proposal.
    mutating func checkMayPropose() throws(CallError) {
        guard let obstacle = obstacleToProposals else { return }
        counted.failedProposals += 1
        throw obstacle
    }

    /// The same for a read barrier. A member is not ready as soon as its disk stalls, although it may still serve reads.
    func checkMayRead(_ method: RequestMethod) throws(CallError) {
        if isLeftBehind || method == .probeLinearizable && (disk.isStalled || disk.isDatabaseStalled) { throw .diskStalled }
        if isLeaderless { throw disk.isStalled ? .diskStalled : .noLeader }
        if isStuckBehindSnapshot { throw .notCaughtUp }
    }
}
