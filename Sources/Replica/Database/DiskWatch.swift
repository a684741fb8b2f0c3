import EtcdBase
import Raft

/// Tells a disk that stalls from one that is only as slow as those of the other members.
///
/// The disk is stalled when it has reported nothing for most of an election timeout, although others have long had the entries. Where nobody can be ahead,
/// as in a cluster of one, it takes three election timeouts.
struct DiskWatch {
    private var durable = WriteNumber.zero
    /// Since when a sync is awaited, without any that has ended.
    private var waitingSince: Instant?
    /// Since when, within that time, entries are committed that this disk does not have.
    private var behindSince: Instant?
    private(set) var isStalled = false
    /// The term in which this member has said that it hands over.
    var handsOverIn = Term.zero

    /// At the end of each turn.
    mutating func note(durable: WriteNumber, isWaiting: Bool, isBehind: Bool, now: Instant, electionTimeout: Interval) {
        if durable != self.durable || !isWaiting { reset() }
        self.durable = durable
        guard isWaiting else { return }
        waitingSince = waitingSince ?? now
        if isBehind { behindSince = behindSince ?? now }
        isStalled =
            hasBeenBehind(for: .nanoseconds(electionTimeout.nanoseconds / 10 * 7), now: now)
            || hasWaited(for: electionTimeout.scaled(by: 3), now: now)
    }

    /// Also after a pause of the process, which is not the disk's fault.
    mutating func reset() { (waitingSince, behindSince, isStalled) = (nil, nil, false) }

    func hasWaited(for time: Interval, now: Instant) -> Bool { waitingSince.map { now - $0 >= time } ?? false }

    func hasBeenBehind(for time: Interval, now: Instant) -> Bool { behindSince.map { now - $0 >= time } ?? false }
}

extension Replica {
    /// Part of every turn. A leader that cannot apply what its followers have committed serves nobody, so it lets one of them lead.
    mutating func watchDisk(into effects: inout Effects) {
        // The leader's snapshot takes several syncs, and makes all its entries committed at once.
        let isWaiting = raft.awaitsSync && !snapshots.receiving.hasArrived && !isInstalling
        let isBehind = raft.committed > raft.durable
        disk.note(durable: raft.durableWrite, isWaiting: isWaiting, isBehind: isBehind, now: now, electionTimeout: configuration.electionTimeout)
        #if PLANTED_BUGS
            if PlantedBug.isActive(.stalledLeaderStays) { return }
        #endif
        guard disk.isStalled, isBehind, raft.isLeader, raft.transferee == .zero, handOver(), disk.handsOverIn != raft.term else { return }
        disk.handsOverIn = raft.term
        effects.warnings.append(
            "this member's disk stalls: the others have entry \(raft.committed), and its log is durable up to \(raft.durable). It hands the "
                + "leadership over to member \(raft.transferee.hex)")
    }
}
