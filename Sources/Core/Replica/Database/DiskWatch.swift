import EtcdBase
import Raft

/// Tells a disk that stalls from one that is only as slow as those of the other members.
///
/// A sync is overdue when the disk has reported nothing for most of an election timeout, although others have long had the entries. Where nobody can be ahead,
/// as in a cluster of one, it takes three election timeouts. The disk is stalled if an overdue sync also takes twice as long as usual.
struct DiskWatch {
    private var durable = WriteNumber.zero
    /// Since when a sync is awaited, without any that has ended.
    private var waitingSince: Instant?
    /// Since when, within that time, entries are committed that this disk does not have.
    private var behindSince: Instant?
    private(set) var isOverdue: Bool = false
    private(set) var isStalled = false
    private var lastSyncTime: Interval = .zero
    /// The shorter of the last two syncs, so that a single stall does not raise it.
    private var usualSyncTime: Interval = .zero
    /// From the beginning of the first to the end of the last of the latest syncs, if each took long enough to raise the limit.
    private var slowPeriod: (start: Instant, end: Instant)?
    /// An uncommitted entry, and when this member got it.
    private var timedEntry: (index: LogIndex, since: Instant)?
    /// How long the cluster took to commit the last such entry.
    private var quorumTime: Interval = .zero
    private var lastIndexAtTick: LogIndex = .zero
    /// Since when a commit of the database is awaited, without any that has ended.
    private var commitAwaitedSince: Instant?
    /// The database may be on another disk than the log. Writes go on without it, snapshots and defragmentations do not.
    private(set) var isDatabaseStalled = false
    /// The term in which this member has said that it hands over.
    var handsOverIn = Term.zero

    /// At the end of each turn.
    mutating func note(durable: WriteNumber, isWaiting: Bool, isBehind: Bool, now: Instant, electionTimeout: Interval, requestTimeout: Interval) {
        let hasSynced: Bool = durable != self.durable
        if hasSynced, let waitingSince {
            usualSyncTime = min(lastSyncTime, now - waitingSince)
            lastSyncTime = now - waitingSince
            let isSlow: Bool = lastSyncTime.scaled(by: 3) > electionTimeout
            slowPeriod = isSlow ? (slowPeriod?.start ?? waitingSince, now) : nil
        }
        if hasSynced || !isWaiting { endWait() }
        self.durable = durable
        guard isWaiting else { return }
        if waitingSince == nil, isSlownessOutdated(now: now) { usualSyncTime = .zero }
        waitingSince = waitingSince ?? now
        if isBehind { behindSince = behindSince ?? now }
        isOverdue =
            hasBeenBehind(for: .nanoseconds(electionTimeout.nanoseconds / 10 * 7), now: now)
            || hasWaited(for: electionTimeout.scaled(by: 3), now: now)
        isStalled = isOverdue && hasWaited(for: min(usualSyncTime.scaled(by: 2), requestTimeout), now: now)
    }

    /// Slow syncs raise the limit for as long as they have lasted. So a short episode is soon forgotten, but a disk that is slow at each of its rare
    /// writes is not reported again and again.
    private func isSlownessOutdated(now: Instant) -> Bool {
        guard let slowPeriod else { return false }
        return now - slowPeriod.end > min(max(slowPeriod.end - slowPeriod.start, .seconds(10)), .seconds(300))
    }

    private mutating func endWait() {
        waitingSince = nil
        behindSince = nil
        isOverdue = false
        isStalled = false
    }

    /// At the end of each turn. A commit may have to sync much more than the log does.
    mutating func note(awaitsCommit: Bool, now: Instant) {
        commitAwaitedSince = awaitsCommit ? commitAwaitedSince ?? now : nil
        isDatabaseStalled = commitAwaitedSince.map { now - $0 >= .seconds(10) } ?? false
    }

    /// With every tick.
    mutating func timeQuorum(lastIndex: LogIndex, committed: LogIndex, now: Instant) {
        if let timedEntry, timedEntry.index <= lastIndex {
            quorumTime = timedEntry.index <= committed ? now - timedEntry.since : max(quorumTime, now - timedEntry.since)
            guard timedEntry.index <= committed else { return }
        } else if lastIndex > lastIndexAtTick, lastIndex == committed {
            quorumTime = .zero
        }
        timedEntry = lastIndex > committed ? (lastIndex, now) : nil
        lastIndexAtTick = lastIndex
    }

    /// Whether other members would answer a write much sooner. That is not the case if all disks are equally slow.
    func isSlowerThanQuorum(now: Instant) -> Bool { isOverdue && hasWaited(for: quorumTime.scaled(by: 2), now: now) }

    mutating func noteCommit() { commitAwaitedSince = nil }

    /// After a pause of the process, which is not the disk's fault.
    mutating func reset() {
        endWait()
        commitAwaitedSince = nil
    }

    func hasWaited(for time: Interval, now: Instant) -> Bool { waitingSince.map { now - $0 >= time } ?? false }

    func hasBeenBehind(for time: Interval, now: Instant) -> Bool { behindSince.map { now - $0 >= time } ?? false }
}

extension Replica {
    /// The cluster has long gone on without this member, whose watchers would wait in silence.
    var isLeftBehind: Bool { disk.isStalled && disk.hasBeenBehind(for: configuration.patience, now: now) }

    /// Whether a voter that is ahead syncs in half the time that this leader has waited. If all disks are equally slow, the leader is often
    /// behind only because its sync began later, and a new leader would be no faster.
    private var hasVoterWithFasterDisk: Bool {
        raft.memberStatuses.contains { status in
            let isCandidate: Bool = status.id != configuration.memberID && !status.isLearner && status.match > raft.durable
            return isCandidate && disk.hasWaited(for: status.report.syncTime.scaled(by: 2), now: now)
        }
    }

    /// Part of every turn. A leader that cannot apply what its followers have committed serves nobody, so it lets one of them lead.
    mutating func watchDisk(into effects: inout Effects) {
        // The leader's snapshot takes several syncs, and makes all its entries committed at once.
        let isWaiting = raft.awaitsSync && !snapshots.receiving.hasArrived && !isInstalling
        let isBehind = raft.committed > raft.durable
        disk.note(
            durable: raft.durableWrite, isWaiting: isWaiting, isBehind: isBehind, now: now, electionTimeout: configuration.electionTimeout,
            requestTimeout: configuration.requestTimeout)
        disk.note(awaitsCommit: commits.inFlight > 0 && !isInstalling, now: now)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.stalledLeaderStays) { return }
        #endif
        guard raft.isLeader, raft.transferee == .zero else { return }
        let isLogOverdue = disk.isOverdue && isBehind && hasVoterWithFasterDisk
        // With a full backlog, a leader commits nothing until its database continues.
        guard isLogOverdue || disk.isDatabaseStalled && raft.isBacklogFull else { return }
        guard handOver(), disk.handsOverIn != raft.term else { return }
        disk.handsOverIn = raft.term
        let progress = isLogOverdue ? "its log is durable up to \(raft.durable)" : "it has applied entries up to \(raft.applied)"
        effects.warnings.append(
            "this member's disk stalls: the others have entry \(raft.committed), and \(progress). It is transferring leadership to member "
                + raft.transferee.hex)
    }
}
