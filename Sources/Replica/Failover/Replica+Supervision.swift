import Cluster
import EtcdBase
import Raft

/// What a leader remembers in order to use a spare or to hand over. It begins anew with each term.
struct Supervision {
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

    static let slowSamplesMax = 3
}

/// Spares (`SpareRule`), priorities and slow disks (`LeaderChoice`). The members tell their settings and sync times in their answers to heartbeats.
extension Replica {
    /// For so long a member must have been healthy to lead or to vote, and a leader must have led to hand over.
    private var steadyTime: Interval { configuration.electionTimeout.scaled(by: 5) }
    /// After a transfer or an attempt at one.
    private var holdBackTime: Interval { configuration.electionTimeout.scaled(by: 30) }

    mutating func holdBackHandovers() { supervision.holdsBackUntil = now + holdBackTime }

    /// The mean time of the log's syncs since the last call. For the driver to call once a second, if there were any.
    package mutating func noteSyncTime(_ time: Interval) {
        raft.report.syncTime = time
        guard configuration.handsOverWhenSlow, raft.isLeader, supervision.term == raft.term else { return }
        let (own, others) = health(raft.memberStatuses)
        let earlier = now - supervision.slowAt < .seconds(10) ? supervision.slowSamples : 0
        supervision.slowSamples = own.flatMap { LeaderChoice.forDisk($0, others: others) } == nil ? 0 : earlier + 1
        supervision.slowAt = now
    }

    /// With every tick.
    mutating func superviseMembers(into effects: inout Effects) {
        guard raft.isLeader, state.appliedTerm == raft.term else { return }
        if supervision.term != raft.term {
            let holdsBackUntil = now + (raft.campaignedByTransfer ? holdBackTime : steadyTime)
            supervision = Supervision(term: raft.term, committed: raft.committed, holdsBackUntil: holdsBackUntil)
        }
        guard supervision.nextLook <= now else { return }
        supervision.nextLook = now + configuration.tick.scaled(by: Int64(configuration.electionTicks / 2))
        let statuses = raft.memberStatuses
        noteHealth(statuses)
        let hasWork = statuses.contains { $0.report.spareAfter > .zero || $0.report.priority > configuration.leaderPriority }
        guard hasWork || configuration.handsOverWhenSlow, raft.transferee == .zero, case (let own?, let others) = health(statuses) else { return }
        // What this member has applied must be what counts when the change does.
        guard !raft.hasPendingChange else { return }
        if let step = SpareRule.nextStep([own] + others, steadyTime: configuration.electionTimeout.scaled(by: 2)) {
            take(step, into: &effects)
        } else if supervision.holdsBackUntil <= now {
            handOverIfBetter(own, others, into: &effects)
        }
    }

    private mutating func noteHealth(_ statuses: [MemberStatus]) {
        let before = exchange(&supervision.healthySince, with: [:])
        for status in statuses where status.silentTicks <= max(2, configuration.electionTicks / 2) && status.confirmedMatch >= supervision.committed {
            supervision.healthySince[status.id] = before[status.id] ?? now
        }
        supervision.committed = raft.committed
    }

    private func health(_ statuses: [MemberStatus]) -> (own: MemberHealth?, others: [MemberHealth]) {
        var (own, others): (MemberHealth?, [MemberHealth]) = (nil, [])
        for status in statuses {
            guard var health = state.membership[status.id].map(MemberHealth.init) else { continue }
            let isOwn = status.id == configuration.memberID
            let report = isOwn ? raft.report : status.report
            (health.spareAfter, health.priority, health.syncTime) = (report.spareAfter, report.priority, report.syncTime)
            health.silence = configuration.tick.scaled(by: Int64(max(0, status.silentTicks - 1)))
            health.healthyFor = isOwn ? .zero : supervision.healthySince[status.id].map { now - $0 }
            if isOwn { own = health } else { others.append(health) }
        }
        return (own, others)
    }

    /// The change is proposed once, by this leader in this term. If it is lost, the next look decides anew.
    private mutating func take(_ step: SpareRule.Step, into effects: inout Effects) {
        let change: MembershipChange
        let text: String
        switch step {
        case .remove(let dead, let spare):
            change = .replace(dead, by: spare)
            text = "member \(dead.hex) has been silent for longer than --spare-after, and is removed: the spare \(spare.hex) takes its place"
        case .promote(let spare):
            change = .promote(spare)
            text = "the spare \(spare.hex) becomes a voter. Add another learner with --spare-after to have a spare again"
        }
        let entry = ConfigurationChange(id: proposals.nextID, [change.single], context: Bytes(change.context ?? ""))
        do throws(RaftError) { _ = try raft.propose(configurationChange: entry.encodedV1(), kind: .configurationChange) } catch { return }
        _ = proposals.expect(noClient(change == .promote(change.member) ? .memberPromote : .memberRemove))
        effects.warnings.append(text)
    }

    private mutating func handOverIfBetter(_ own: MemberHealth, _ others: [MemberHealth], into effects: inout Effects) {
        let isSlow = supervision.slowSamples >= Supervision.slowSamplesMax && now - supervision.slowAt < .seconds(10)
        let faster = isSlow ? LeaderChoice.forDisk(own, others: others) : nil
        guard let target = faster ?? LeaderChoice.forPriority(own, others: others, steadyTime: steadyTime) else { return }
        holdBackHandovers()
        do throws(RaftError) { try raft.transferLeadership(to: target) } catch { return }
        let reason =
            faster == nil
            ? "which has a higher --leader-priority" : "because this member's disk is slow: a sync of its log takes \(own.syncTime.milliseconds) ms"
        effects.warnings.append("this member hands the leadership over to member \(target.hex), \(reason)")
    }
}
