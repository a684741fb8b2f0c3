import EtcdBase
import MVCC
import Membership
import Raft
import Safeguards
import StateMachine
import Storage

/// An entry may have been applied in part, and no part can go on from there.
struct DamagedDatabase: Error {}

/// The main loop of a replica. A part that acts without a request needs a call in `takeTurns` or `tickParts`, and a line in `nextDeadline` if
/// it cannot wait for the next tick.
extension Replica {
    /// Runs once in every turn. The order matters: each call sees the results of the calls above it.
    mutating func takeTurns(into effects: inout Effects) throws(DamagedDatabase) {
        // Process this turn's inputs.
        tickIfDue(into: &effects)
        watchLeader()
        proposeLogins(into: &effects)
        try exchangeWithRaft(into: &effects)
        watchDisk(into: &effects)
        watchDiskSpace()
        tendSites(into: &effects)
        tendQuotas(into: &effects)
        admitEarlyRequests(into: &effects)

        // Do the work that is due without a request.
        campaignIfAlone()
        requestFence()
        inheritLeases(into: &effects)
        beginTransfers(into: &effects)
        expireLeases()
        expireV2Keys()
        admitWritesWithoutRoom(into: &effects)
        tendCluster(into: &effects)

        // Answer waiting clients.
        expireProposals(into: &effects)
        failOverdue(.keys, with: .notCaughtUp, into: &effects)
        finishReads(into: &effects)
        continueLongAnswers(into: &effects)

        // Give Raft what the calls above have proposed. Otherwise it would wait for the next turn, which may be a tick away.
        try finishProposing(into: &effects)

        // Act on everything that is applied by now.
        continueForwardedLeaseCalls(into: &effects)
        finishTransfers(into: &effects)
        checkForCorruption(into: &effects)
        advanceCompaction(into: &effects)
        deliverWatches(into: &effects)
        commitIfDue(into: &effects)
        raft.holdApplying(hasAppliedEnough)
        limitBacklog()
        publish(into: &effects)
        holdBackCommitNews(&effects)
    }

    /// Runs once in every heartbeat interval. Periodic work belongs here, so that an idle member need not wake more often.
    mutating func tickParts(into effects: inout Effects) {
        raft.tick()
        noteElectionTimeout()
        disk.timeQuorum(lastIndex: raft.lastIndex, committed: raft.committed, now: now)
        tickSites(into: &effects)
        weighDisputes(into: &effects)
        askForRaisedRevision(into: &effects)
        reportOlderPeers(into: &effects)
        tickEarlyRequests()
        fences.age(now: now, requestTimeout: configuration.requestTimeout)
        compactByItself()
        tendSpace(into: &effects)
        dataRoom.note(revision: state.store.currentRevision)
        reads.repeatConfirmation(with: &raft)
        trackedCalls.tick(callWindow, now: now, effects.responses)
        releaseAbandonedLocks()
        usage.tick(now: now)
        superviseMembers(into: &effects)
        forgetSharedEntries()
        for responses in effects.responses { responses.releaseUnusedMemory() }
    }

    /// When `flush` has to be called even if nothing else happens.
    ///
    /// A part in which clients wait reports its own deadline. For what only a leader does from time to time, such as asking the members for their
    /// versions, the ticks bring a turn often enough.
    package var nextDeadline: Instant? {
        var next = Instant.distantFuture
        func consider(_ deadline: Instant?) { if let deadline, deadline < next { next = deadline } }
        consider(tickDeadline)
        consider(leaderWatch.nextDeadline)
        consider(passwords.nextDeadline)
        consider(raft.hasEntriesToApply ? now : nil)
        consider(sites.nextDeadline)
        consider(isInstalling ? deadlineOfWaits(for: .keys) : quotas.nextDeadline(now: now))
        consider(deadlineOfWaits(for: .catchingUp))
        consider(raft.isLeader ? leaseLeadership.nextDeadline(now: now) : nil)
        consider(raft.isLeader ? leaseLeadership.expiryDeadline(of: state.lessor) : nil)
        consider(nextV2Sweep)
        consider(monitors.nextDeadline(after: now))
        consider(proposals.nextDeadline)
        consider(reads.nextDeadline)
        consider(longAnswers.hasWork && !isBacklogged && !isInstalling ? now : nil)
        consider(proposals.hasUnproposed || space.hasProposals ? now : nil)
        consider(leaseCalls.nextDeadline)
        consider(leadership.nextDeadline)
        consider(state.store.needsCompactionTurn && !isInstalling && !isCompactionHeld ? now : nil)
        consider(watches.hasWork && !isBacklogged && !isInstalling ? now : watches.nextDeadline)
        consider(awaitsNextCommit ? nextCommit : nil)
        consider(commitNews.deadline)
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
        if !monitors.changes.isEmpty {
            monitors.changes.propose(
                to: &raft, waitingIn: proposals, applied: positionOfProposals, now: now, electionTimeout: configuration.electionTimeout)
        }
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
            effects.warnings += statedMembership.take()?.differences(from: state.membership, me: me) ?? []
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
