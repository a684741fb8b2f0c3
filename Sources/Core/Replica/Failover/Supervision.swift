import EtcdBase
import EtcdWire
import Membership
import Raft

/// Decides when a leader uses a spare (`SpareRule`), and when it hands over for a priority or a slow disk (`LeaderChoice`). The members tell their
/// settings and sync times in their answers to heartbeats. Owned by the replica's thread.
struct Supervision {
    enum Decision {
        case useSpare(SpareRule.Step)
        case handOver(to: MemberID, ElectionCause, reason: String)
    }

    /// What the leader remembers. It begins anew with each term.
    private struct Memory {
        var term = Term.zero
        var nextLook = Instant(nanoseconds: .min)
        /// What was committed at the last look. A member that has it by now keeps up.
        var committed = LogIndex.zero
        var healthySince: [MemberID: Instant] = [:]
        /// The leader does not hand over by itself before this.
        var holdsBackUntil = Instant(nanoseconds: .min)
        /// How many successive measurements have found this leader's disk slow, and when the last one has.
        var slowSamples = 0
        var slowAt = Instant(nanoseconds: 0)
    }

    private var memory = Memory()
    /// This member's last sync time, the lower one of its last two, and when it was measured.
    private var measured: (last: Interval, confirmed: Interval, at: Instant)?
    private let memberID: MemberID
    private let tickLength: Interval
    private let electionTicks: Int
    private let handsOverWhenSlow: Bool

    private static let slowSamplesMax = 3
    /// Older measurements do not count.
    private static let slowSampleLifetime = Interval.seconds(10)

    init(_ configuration: ReplicaConfiguration) {
        (memberID, handsOverWhenSlow) = (configuration.memberID, configuration.handsOverWhenSlow)
        (tickLength, electionTicks) = (configuration.tick, configuration.electionTicks)
    }

    private var electionTimeout: Interval { tickLength.scaled(by: Int64(electionTicks)) }
    /// For so long a member must have been healthy to lead, and a leader must have led to hand over.
    private var steadyTime: Interval { electionTimeout.scaled(by: 5) }
    /// After a transfer or an attempt at one.
    private var holdBackTime: Interval { electionTimeout.scaled(by: 30) }

    /// From when on a tick has something to do.
    var nextDeadline: Instant { memory.nextLook }

    /// A transfer of the leadership has begun.
    mutating func noteTransfer(now: Instant) { memory.holdsBackUntil = now + holdBackTime }

    mutating func noteSyncTime(_ time: Interval, now: Instant) { measured = (time, min(time, measured?.last ?? .zero), now) }

    /// The sync time to report once the last measurement is old. An idle member measures nothing, so one slow sync would otherwise keep the
    /// leadership from it until the next write.
    func settledSyncTime(now: Instant) -> Interval? {
        guard let measured, now - measured.at >= Self.slowSampleLifetime else { return nil }
        return measured.confirmed
    }

    /// To be called when this member has a new sync time.
    mutating func compareDisks(_ raft: borrowing RaftNode, _ membership: Membership, now: Instant) {
        guard handsOverWhenSlow, raft.isLeader, memory.term == raft.term else { return }
        let (own, others) = health(raft.memberStatuses, own: raft.report, membership, now: now)
        let earlier = now - memory.slowAt < Self.slowSampleLifetime ? memory.slowSamples : 0
        memory.slowSamples = own.flatMap { LeaderChoice.forDisk($0, others: others) } == nil ? 0 : earlier + 1
        memory.slowAt = now
    }

    /// For a leader that has applied the first entry of its term.
    mutating func tick(_ raft: borrowing RaftNode, _ membership: Membership, now: Instant) -> Decision? {
        precondition(raft.isLeader && raft.term >= memory.term, "only a leader supervises")
        if memory.term != raft.term {
            let holdsBackUntil = now + (raft.campaignedByTransfer ? holdBackTime : steadyTime)
            memory = Memory(term: raft.term, committed: raft.committed, holdsBackUntil: holdsBackUntil)
        }
        guard nextDeadline <= now else { return nil }
        memory.nextLook = now + tickLength.scaled(by: Int64(electionTicks / 2))
        let (statuses, report) = (raft.memberStatuses, raft.report)
        noteHealth(statuses, committed: raft.committed, now: now)
        let hasWork = statuses.contains { $0.report.spareAfter > .zero || $0.report.priority > report.priority }
        // What this member has applied must be what counts when a change does.
        guard hasWork || handsOverWhenSlow, raft.transferee == .zero, !raft.hasPendingChange else { return nil }
        guard case (let own?, let others) = health(statuses, own: report, membership, now: now) else { return nil }
        if let step = SpareRule.nextStep([own] + others, steadyTime: electionTimeout.scaled(by: 2)) { return .useSpare(step) }
        return memory.holdsBackUntil <= now ? handOverIfBetter(own, others, now: now) : nil
    }

    private mutating func noteHealth(_ statuses: [RaftMemberStatus], committed: LogIndex, now: Instant) {
        precondition(committed >= memory.committed, "the commit index never falls")
        let before = exchange(&memory.healthySince, with: [:])
        for status in statuses where status.silentTicks <= max(2, electionTicks / 2) && status.confirmedMatch >= memory.committed {
            memory.healthySince[status.id] = before[status.id] ?? now
        }
        memory.committed = committed
    }

    private func health(
        _ statuses: [RaftMemberStatus], own ownReport: MemberReport, _ membership: Membership, now: Instant
    ) -> (own: MemberHealth?, others: [MemberHealth]) {
        var (own, others): (MemberHealth?, [MemberHealth]) = (nil, [])
        for status in statuses {
            guard var health = membership[status.id].map(MemberHealth.init) else { continue }
            let isOwn = status.id == memberID
            let report = isOwn ? ownReport : status.report
            (health.spareAfter, health.priority, health.syncTime) = (report.spareAfter, report.priority, report.syncTime)
            health.silence = tickLength.scaled(by: Int64(max(0, status.silentTicks - 1)))
            health.healthyFor = isOwn ? .zero : memory.healthySince[status.id].map { now - $0 }
            if isOwn { own = health } else { others.append(health) }
        }
        return (own, others)
    }

    private mutating func handOverIfBetter(_ own: MemberHealth, _ others: [MemberHealth], now: Instant) -> Decision? {
        let isSlow = memory.slowSamples >= Self.slowSamplesMax && now - memory.slowAt < Self.slowSampleLifetime
        let faster = isSlow ? LeaderChoice.forDisk(own, others: others) : nil
        guard let target = faster ?? LeaderChoice.forPriority(own, others: others, steadyTime: steadyTime) else { return nil }
        precondition(target != memberID)
        noteTransfer(now: now)
        let reason =
            faster == nil
            ? "which has a higher --leader-priority" : "because this member's disk is slow: a sync of its log takes \(own.syncTime.milliseconds) ms"
        return .handOver(to: target, faster == nil ? .priority : .slowDisk, reason: reason)
    }
}
