import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import Raft
import StateMachine
import Storage

/// Which member leads, since when, and what this member has to do about it.
struct Leadership {
    /// The last known leader.
    var last = MemberID.zero
    /// The one before that.
    var previous = MemberID.zero
    /// When this member learnt of that leader.
    var knownSince: Instant?
    /// Since when no leader is known. Nil while there is one.
    var lostAt: Instant?
    /// The term of the last known leader, and the election that made it.
    var term = Term.zero
    var election: ReplicaStatus.Election?
    /// Why this member expects an election, and since when. It only explains, and decides nothing.
    var expected: (cause: ElectionCause, at: Instant)?
    /// Clients that wait until a member leads.
    var transfers: [(waiter: WaitingClient, target: MemberID, hasBegun: Bool)] = []
    /// Whether the cluster knows this member's name and client URLs.
    var isAnnounced = false
    let startedAt: Instant
    var isElectionAdvanced = false
    /// When this member stops, because it was removed.
    var stopsAt: Instant?
    /// The request ids of clients that have asked this member to remove itself.
    var ownRemovals: [UInt64] = []
    /// When name and client URLs are proposed again, since a proposal may be lost.
    var nextAnnouncement: Instant
    /// The leader proposes to end v2 keys no sooner than this.
    var nextV2Sweep: Instant

    init(now: Instant) {
        startedAt = now
        lostAt = now
        nextAnnouncement = now
        nextV2Sweep = now
    }

    /// When the first client has waited too long for a transfer of leadership.
    var nextDeadline: Instant? { transfers.isEmpty ? nil : transfers.map(\.waiter.deadline).min() }
}

extension Replica {
    mutating func leadershipChanged() {
        if let state = output.softState { note(state) }
        if state.appliedTerm == raft.term, raft.isLeader || raft.lastFencedTerm == raft.term { leaseLeadership.noteConfirming(raft.term) }
        if !raft.isLeader {
            if state.lessor.isPrimary { leaseLeadership.giveUp(&state.lessor, now: now) }
        } else if !state.lessor.isPrimary, state.appliedTerm == raft.term {
            // Not earlier: entries of former leaders may change how long a lease lasts.
            leaseLeadership.takeOver(&state.lessor, after: fences.previousTerm, from: leadership.previous, raft, now: now)
        }
        precondition(raft.isLeader || !state.lessor.isPrimary, "only the leader keeps the deadlines of leases")
    }

    private mutating func noteElection(of leader: MemberID) {
        // A transfer that has failed explains no later election.
        if leadership.lostAt == nil, let at = leadership.expected?.at, now - at > configuration.electionTimeout.scaled(by: 2) {
            leadership.expected = nil
        }
        guard leader != .zero else { return }
        let (expected, former) = (leadership.expected.take()?.cause, leadership.last)
        guard exchange(&leadership.term, with: raft.term) != raft.term, former != .zero || raft.isLeader else { return }
        let own: ElectionCause? = raft.isLeader && raft.campaignedByTransfer ? .handedOver : former == .zero ? .start : nil
        leadership.election = .init(term: raft.term, leader: leader, former: former, cause: [expected, own].compactMap { $0 }.max())
    }

    private mutating func note(_ state: SoftState) {
        noteElection(of: state.leader)
        guard state.leader != .zero else {
            leadership.lostAt = leadership.lostAt ?? now
            return
        }
        leadership.lostAt = nil
        guard state.leader != leadership.last else { return }
        #if PLANTED_BUGS
            if PlantedBug.isActive(.writeProposedTwice) { _ = proposals.holdLost(fence: .zero, of: raft.term) { _ in false } }
        #endif
        leaseCalls.askAgain(now: now)
        monitors.promotions.askAgain(now: now)
        (leadership.previous, leadership.last) = (leadership.last, state.leader)
        leadership.knownSince = now
        counted.leaderChanges += 1
    }

    /// Whether no leader has been known for three election timeouts. Requests that need one are then refused, and streams that require one
    /// (`hasleader`) end.
    var isLeaderless: Bool {
        guard let lostAt = leadership.lostAt else { return false }
        return now - lostAt >= configuration.patience
    }

    // MARK: Handing over

    mutating func moveLeader(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) throws(CallError) {
        let message = try decoded(Etcdserverpb.MoveLeaderRequest.self, batch.block.span.subscripted(request.range))
        guard raft.isLeader else { throw .notLeader }
        let target = MemberID(message.targetID)
        guard let member = state.membership[target], !member.isLearner else { throw .badLeaderTransferee }
        guard !member.neverLeads else { throw .site("etcdserver: member \(target.hex) runs with --never-lead; choose another", mayPass: false) }
        leadership.transfers.append((client(of: request, batch.loop), target, hasBegun: target == configuration.memberID))
    }

    /// Part of every turn.
    mutating func beginTransfers(into effects: inout Effects) {
        guard !leadership.transfers.isEmpty, !isInheritingLeases else { return }
        for (waiter, target, hasBegun) in exchange(&leadership.transfers, with: []) {
            do throws(RaftError) {
                if !hasBegun {
                    try raft.transferLeadership(to: target)
                    supervision.noteTransfer(now: now)
                    leadership.expected = (.requested, now)
                }
                leadership.transfers.append((waiter, target, hasBegun: true))
            } catch {
                effects.responses[Int(waiter.loop)].fail(waiter.ticket, error == .noLeader ? .notLeader : .badLeaderTransferee)
            }
        }
    }

    /// Answers the clients whose transfer is complete or took too long.
    mutating func finishTransfers(into effects: inout Effects) {
        guard !leadership.transfers.isEmpty else { return }
        for (waiter, target, _) in leadership.transfers {
            let responses = effects.responses[Int(waiter.loop)]
            if raft.leader == target {
                // etcd answers without a header.
                responses.answer(waiter.ticket, Etcdserverpb.MoveLeaderResponse())
            } else if waiter.deadline <= now {
                responses.fail(waiter.ticket, .other("etcdserver: request timed out, leader transfer took too long"))
            }
        }
        let (leader, now) = (raft.leader, now)
        leadership.transfers.removeAll { $0.target == leader || $0.waiter.deadline <= now }
    }

    /// To be called before a stop. Transfers leadership to the voter with the longest log, so that the cluster need not wait for an
    /// election. Returns whether a transfer has begun. It is over when `ReplicaStatus.isLeader` is false, or after an election timeout.
    package mutating func handOver() -> Bool {
        guard raft.isLeader else { return false }
        let candidates = raft.memberStatuses.filter { $0.id != configuration.memberID && !$0.isLearner && $0.isRecentlyActive }
        guard let best = state.membership.successor(among: candidates) ?? candidates.first?.id else { return false }
        do throws(RaftError) { try raft.transferLeadership(to: best) } catch { return false }
        leadership.expected = (disk.isOverdue ? .stalledDisk : .stop, now)
        return true
    }

    /// A removed member continues for a moment, as with etcd. A leader must still tell the others that the removal is committed.
    mutating func stopIfRemoved(into effects: inout Effects) {
        if published.membershipVersion != state.membershipVersion, leadership.stopsAt == nil,
            state.membership.removed.contains(configuration.memberID)
        {
            leadership.stopsAt = now + configuration.tick.scaled(by: 10)
            if state.membership.sorted.contains(where: { $0.replaces == configuration.memberID }) { effects.errors.append(Advice.replacedBySpare) }
        }
        guard let time = leadership.stopsAt, time <= now else { return }
        leadership.stopsAt = .distantFuture
        effects.stopped = true
    }

    // MARK: The first election

    /// After the start of a cluster, no member leads. Once a majority is connected, most of the first election timeout is skipped (etcd's
    /// adjustTicks).
    mutating func advanceFirstElection() {
        guard configuration.initialElectionTickAdvance, !leadership.isElectionAdvanced, raft.leader == .zero,
            now - leadership.startedAt <= Self.firstConnections
        else { return }
        let voters = raft.confState.voters
        let connected = voters.count { $0 == configuration.memberID || monitors.connectedSince[$0] != nil }
        guard connected >= 2, connected * 2 > voters.count else { return }
        leadership.isElectionAdvanced = true
        raft.advanceElection(ticks: configuration.electionTicks - 2)
    }

    /// If peers connect later than this after the start, the cluster may have been running before.
    private static var firstConnections: Interval { .seconds(5) }

    private func connected(since start: Instant) -> Int {
        state.membership.members.keys.count { id in monitors.connectedSince[id].map { $0 <= start } ?? false }
    }

    // MARK: Time-outs

    /// The error for a proposal that was made at `start` and not applied in time.
    func timeout(since start: Instant) -> CallError {
        if let lostAt = leadership.lostAt, lostAt <= start { return .deadlineExceeded }
        if let known = leadership.knownSince, start < known, known - start <= configuration.electionTimeout.scaled(by: 2) {
            return .grpc(.timeoutDueToLeaderFail)
        }
        let isConnected: Bool
        if raft.leader == .zero {
            isConnected = true
        } else if raft.isLeader {
            isConnected = (connected(since: start) + 1) * 2 > state.membership.members.count
        } else {
            isConnected = monitors.connectedSince[raft.leader].map { $0 <= start } ?? false
        }
        return isConnected ? .timeout : .grpc(.timeoutDueToConnectionLost)
    }
}

extension Membership {
    /// Nil if all run with `--never-lead`.
    func successor(among voters: [RaftMemberStatus]) -> MemberID? {
        voters.filter { self[$0.id]?.neverLeads != true }.max { ($0.match, $0.report.priority) < ($1.match, $1.report.priority) }?.id
    }
}
