import Cluster
import EtcdBase
import Lease
import MVCC
import Raft
import Storage

/// The parts of a replica, in the order in which they act.
///
/// A value holds nothing. It is made for its arguments: each is what one part does, and Swift evaluates them from first to last. So a part that is
/// listed here does not compile until it has its turn, its tick and its deadline below, and `()` says that it needs none. A loop over an enum would
/// do the same, but cost every turn a jump for each part.
private struct EveryPart {
    // What has come, and what this member learns from it.
    let clock, leaderWatch, logins, consensus, disk, diskSpace, sites, peers, quotas, earlyRequests: Void
    // What is due without a request.
    let soleVoter, fences, leaseLeadership, newTransfers, leaseExpiry, v2Expiry, autoCompaction, space, cluster: Void
    // Clients that wait.
    let proposals, reads, longAnswers: Void
    // These act only with the ticks, so that an idle member need not wake more often.
    let trackedCalls, usage, supervision: Void
    // Raft gets what the parts above have proposed. Otherwise that would wait for the next turn, which may be a tick away.
    let newProposals: Void
    // What follows from all that is applied by now.
    let leaseCalls, transfers, corruption, compaction, watches, commits, status, commitNews: Void
}

/// An entry may have been applied in part, and no part can go on from there.
struct DamagedDatabase: Error {}

extension Replica {
    mutating func takeTurns(into effects: inout Effects) throws(DamagedDatabase) {
        _ = EveryPart(
            clock: tickIfDue(into: &effects),
            leaderWatch: watchLeader(),
            logins: proposeLogins(into: &effects),
            consensus: try exchangeWithRaft(into: &effects),
            disk: watchDisk(into: &effects),
            diskSpace: space.watchDisks(raft, &state, now: now),
            sites: tendSites(into: &effects),
            peers: (),
            quotas: tendQuotas(into: &effects),
            earlyRequests: admitEarlyRequests(into: &effects),
            soleVoter: campaignIfAlone(),
            fences: requestFence(),
            leaseLeadership: inheritLeases(into: &effects),
            newTransfers: beginTransfers(into: &effects),
            leaseExpiry: expireLeases(),
            v2Expiry: expireV2Keys(),
            autoCompaction: (),
            space: admitWritesWithoutRoom(into: &effects),
            cluster: tendCluster(into: &effects),
            proposals: expireProposals(into: &effects),
            reads: finishReads(into: &effects),
            longAnswers: continueLongAnswers(into: &effects),
            trackedCalls: (), usage: (), supervision: (),
            newProposals: try finishProposing(into: &effects),
            leaseCalls: continueForwardedLeaseCalls(into: &effects),
            transfers: finishTransfers(into: &effects),
            corruption: checkForCorruption(into: &effects),
            compaction: advanceCompaction(into: &effects),
            watches: deliverWatches(into: &effects),
            commits: commitIfDue(into: &effects),
            status: publish(into: &effects),
            commitNews: holdBackCommitNews(&effects))
    }

    mutating func tickParts(into effects: inout Effects) {
        _ = EveryPart(
            clock: raft.tick(),
            leaderWatch: (), logins: (), consensus: (), disk: (), diskSpace: (),
            sites: tickSites(into: &effects),
            peers: weighDisputes(into: &effects),
            quotas: (),
            earlyRequests: tickEarlyRequests(),
            soleVoter: (),
            fences: fences.age(now: now, requestTimeout: configuration.requestTimeout),
            leaseLeadership: (), newTransfers: (), leaseExpiry: (), v2Expiry: (),
            autoCompaction: compactByItself(),
            space: tendSpace(into: &effects),
            cluster: (), proposals: (),
            reads: reads.repeatConfirmation(with: &raft),
            longAnswers: (),
            trackedCalls: trackedCalls.tick(callWindow, now: now, effects.responses),
            usage: usage.tick(now: now),
            supervision: superviseMembers(into: &effects),
            newProposals: (), leaseCalls: (), transfers: (), corruption: (), compaction: (), watches: (),
            commits: forgetSharedEntries(),
            status: (), commitNews: ())
    }

    /// When `flush` has to be called even if nothing else happens.
    ///
    /// A part in which clients wait reports its own deadline. For what only a leader does from time to time, such as asking the members for their
    /// versions, the ticks bring a turn often enough.
    package var nextDeadline: Instant? {
        var next = Instant.distantFuture
        func consider(_ deadline: Instant?) { if let deadline, deadline < next { next = deadline } }
        _ = EveryPart(
            clock: consider(tickDeadline),
            leaderWatch: consider(leaderWatch.nextDeadline),
            logins: consider(passwords.nextDeadline),
            consensus: consider(raft.hasEntriesToApply ? now : nil),
            disk: (), diskSpace: (),
            sites: consider(sites.nextDeadline),
            peers: (),
            quotas: consider(quotas.nextDeadline(now: now)),
            earlyRequests: consider(early.nextDeadline),
            soleVoter: (), fences: (),
            leaseLeadership: consider(raft.isLeader ? leaseLeadership.nextDeadline(now: now) : nil),
            newTransfers: (),
            leaseExpiry: consider(raft.isLeader ? leaseLeadership.expiryDeadline(of: state.lessor) : nil),
            v2Expiry: consider(nextV2Sweep),
            autoCompaction: (), space: (),
            cluster: consider(monitors.nextDeadline(after: now)),
            proposals: consider(proposals.nextDeadline),
            reads: consider(reads.nextDeadline),
            longAnswers: consider(longAnswers.hasWork && !isBacklogged ? now : nil),
            trackedCalls: (), usage: (), supervision: (),
            newProposals: consider(proposals.hasUnproposed || !space.alarms.due.isEmpty ? now : nil),
            leaseCalls: consider(leaseCalls.nextDeadline),
            transfers: consider(leadership.nextDeadline),
            corruption: (),
            compaction: consider(state.store.needsCompactionTurn && !isInstalling && !isCompactionHeld ? now : nil),
            watches: consider(watches.hasWork && !isBacklogged ? now : watches.nextDeadline),
            commits: consider(awaitsNextCommit ? nextCommit : nil),
            status: (),
            commitNews: consider(commitNews.deadline))
        return next
    }

    /// While the database has as many batches as it may have, the next turn is that of the first batch's end.
    private var awaitsNextCommit: Bool { state.store.backend.openOperations > 0 && commits.inFlight < configuration.commitsInFlight && !isInstalling }

    // MARK: Turns of several steps

    /// The only voter leads as soon as it knows that it is alone.
    private mutating func campaignIfAlone() {
        guard raft.leader == .zero, raft.role == .follower, raft.confState.voters == [configuration.memberID],
            raft.confState.votersOutgoing.isEmpty
        else { return }
        raft.campaign()
    }

    private mutating func tendCluster(into effects: inout Effects) {
        announce()
        enableAuthentication(into: &effects)
        continuePromotions(into: &effects)
        promoteByItself()
        monitorVersions(into: &effects)
        if !monitors.changes.isEmpty { monitors.changes.propose(to: &raft, waitingIn: proposals, applied: positionOfProposals, now: now) }
    }

    private mutating func finishProposing(into effects: inout Effects) throws(DamagedDatabase) {
        try exchangeWithRaft(into: &effects)
        // Calls that wait come before the next turn's requests, which could otherwise use up the budget every time.
        turn = TurnBudget(bytesMax: configuration.answerBytesAtOnce, isBesideParts: longAnswers.isSendingParts(now: now), weight: turn.weight)
    }

    private mutating func publish(into effects: inout Effects) {
        if let version = state.ignoredVersion.take() {
            effects.warnings.append(
                "ignored a log entry that sets the cluster's version to \(version), which is above this member's release \(configuration.version)")
        }
        if !published.status.isReady, state.applied >= committedAtStart, let me = state.membership[configuration.memberID] {
            effects.warnings += configuration.statedMembership.take()?.differences(from: state.membership, me: me) ?? []
        }
        stopIfRemoved(into: &effects)
        remindOfLostDatabase(into: &effects)
        publishPeers(into: &effects)
        reviewStatus(into: &effects)
        publishStatus(into: &effects)
    }

    private mutating func holdBackCommitNews(_ effects: inout Effects) {
        guard commitNews.wait > .zero, !effects.messages.isEmpty || commitNews.deadline <= now else { return }
        let hasAnswers = effects.responses.contains { !$0.isEmpty }
        commitNews.sift(&effects.messages, hasAnswers: hasAnswers, turnWeight: turn.weight, now: now)
    }
}
