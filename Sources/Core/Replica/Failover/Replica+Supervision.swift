import EtcdBase
import Membership
import Raft
import StateMachine

/// Carries out what `Supervision` decides.
extension Replica {
    /// The mean time of the log's syncs since the last call. For the driver to call once a second, if there were any.
    package mutating func noteSyncTime(_ time: Interval) {
        raft.report.syncTime = time
        supervision.noteSyncTime(time, now: now)
        supervision.compareDisks(raft, state.membership, now: now)
    }

    /// With every tick.
    mutating func superviseMembers(into effects: inout Effects) {
        if let time = supervision.settledSyncTime(now: now) { raft.report.syncTime = time }
        guard raft.isLeader, state.appliedTerm == raft.term, let decision = supervision.tick(raft, state.membership, now: now) else { return }
        switch decision {
        case .useSpare(let step): take(step, into: &effects)
        case .handOver(let target, let cause, let reason):
            do throws(RaftError) { try raft.transferLeadership(to: target) } catch { return }
            leadership.expected = (cause, now)
            effects.warnings.append("this member hands the leadership over to member \(target.hex), \(reason)")
        }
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
}
