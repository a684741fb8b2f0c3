import EtcdBase
import EtcdWire
import Membership
import Raft
import StateMachine

/// Decides when this member raises the space alarm, and when it ends alarms. Replica's thread.
///
/// An alarm lasts as long as its cause. Only one that an operator has raised waits for an operator.
struct SpaceAlarms {
    var proposals: AlarmProposals
    /// The cost of the largest write for which this member has raised or kept the present alarm.
    private var refusedBytes: Int64?
    private let configuration: SpaceConfiguration

    init(_ configuration: SpaceConfiguration) {
        self.configuration = configuration
        proposals = AlarmProposals(timeout: configuration.requestTimeout)
    }

    /// A write was refused for lack of space.
    mutating func noteRefusal(cost: Int64, _ state: borrowing ReplicatedState, now: Instant) {
        refusedBytes = max(cost, refusedBytes ?? 0)
        raiseNoSpace(state, now: now)
    }

    /// With every tick at which the space alarm is not raised.
    mutating func forgetRefusals(now: Instant) { if proposals.proposedUntil <= now { refusedBytes = nil } }

    /// An alarm stops the writes of all members. A learner's lack of space is no reason for that.
    mutating func raiseNoSpace(_ state: borrowing ReplicatedState, now: Instant) {
        let alarm: Alarms.Alarm = Alarms.Alarm(member: state.configuration.memberID, kind: Alarms.noSpace)
        guard !state.isLearner, !state.alarms.all(kind: alarm.kind).contains(alarm), proposals.proposedUntil <= now else { return }
        proposals.propose(.activate, [alarm], now: now)
    }

    /// More than the refused writes take, so that the alarm does not come and go with each one. If none is known, they may have had the largest size.
    func roomToDisarm(quota: Int64) -> Int64 {
        guard quota > 0 else { return 0 }
        let most: Int64 = min(quota / 2, max(quota / 20, 2 * Int64(configuration.maxRequestBytes)))
        return refusedBytes.map { min(most, quota / 20 + $0) } ?? most
    }

    func hasRoomToDisarm(_ use: QuotaUse) -> Bool { use.fitsQuota(roomToDisarm(quota: use.quotaBytes)) }

    /// With every tick at which the state is current.
    mutating func endAlarmsWithoutCause(_ raft: borrowing RaftNode, _ facts: SpaceFacts, now: Instant) {
        guard !facts.alarms.isEmpty, proposals.proposedUntil <= now else { return }
        let held: [Alarms.Alarm] = facts.heldAlarms
        let membership: Membership = facts.membership
        // Writes are refused anyway under CORRUPT. And when the last alarm of one kind ends, etcd 3.5 forgets the other kind too.
        if facts.alarms.isRaised(Alarms.corrupt) {
            let ended: [Alarms.Alarm] = facts.alarms.all(kind: Alarms.corrupt).filter { isOfFormerMember($0, raft, membership, held: held) }
            return proposals.endCorruption(ended, of: facts.alarms, held: held, now: now)
        }
        guard configuration.disarmsSpaceAlarm else { return }
        let hasRoom: Bool = !raft.report.isDiskLow && hasRoomToDisarm(facts.use)
        let ended: [Alarms.Alarm] = facts.alarms.all(kind: Alarms.noSpace).filter {
            isOfFormerMember($0, raft, membership, held: held) || !held.contains($0) && hasRoom && speaks(for: $0.member, raft)
        }
        proposals.propose(.deactivate, ended, now: now)
    }

    /// The member was removed, or belongs to the cluster from which the data was restored. An operator may name any number, and CORRUPT names 0 if
    /// nobody knows whose data is wrong. The leader ends such an alarm, or all members if the leader is etcd.
    private func isOfFormerMember(_ alarm: Alarms.Alarm, _ raft: borrowing RaftNode, _ membership: Membership, held: [Alarms.Alarm]) -> Bool {
        guard raft.isLeader || raft.leaderLacksFences, membership[alarm.member] == nil else { return false }
        return membership.removed.contains(alarm.member) || !held.contains(alarm) && alarm.member != .zero
    }

    /// Each member judges its own space. The leader does so for one that is down, which holds no more data than the leader. If its disk was full,
    /// `watchDisks` decides.
    private func speaks(for member: MemberID, _ raft: borrowing RaftNode) -> Bool {
        if member == raft.id { return true }
        guard raft.isLeader, let status = raft.memberStatus(of: member) else { return false }
        return status.silentTicks > 3 * raft.configuration.electionTicks && !status.report.isDiskLow
    }

    /// The alarm stops the writes of all members, so a disk that is nearly full raises it only when the voters that have room are no quorum.
    /// Otherwise the member goes on until its disk is full, and then ends.
    mutating func watchDisks(_ raft: borrowing RaftNode, _ facts: SpaceFacts, now: Instant) {
        let isLow = raft.report.isDiskLow
        guard raft.isLeader, isLow || raft.hasFollowerLowOnDisk, !raft.isOnlyVoter, proposals.proposedUntil <= now else { return }
        let voters = raft.memberStatuses.filter { !$0.isLearner }
        let low = voters.filter { $0.id == facts.memberID ? isLow : $0.report.isDiskLow }.map(\.id)
        let silent = voters.filter { $0.silentTicks > configuration.electionTicks }.map(\.id)
        let raised = Set(facts.alarms.all(kind: Alarms.noSpace).map(\.member))
        if !facts.membership.hasQuorum(without: low + silent) {
            if let member = low.first(where: { !raised.contains($0) }) {
                proposals.propose(.activate, [Alarms.Alarm(member: member, kind: Alarms.noSpace)], now: now)
            }
            return
        }
        guard configuration.disarmsSpaceAlarm, hasRoomToDisarm(facts.use), !facts.alarms.isRaised(Alarms.corrupt) else { return }
        let held = facts.heldAlarms.map(\.member)
        guard let member = low.first(where: { raised.contains($0) && !held.contains($0) }) else { return }
        // A new leader has yet to get their reports.
        let unknown = voters.filter { $0.id != facts.memberID && $0.confirmedMatch == .zero }.map(\.id)
        if facts.membership.hasQuorum(without: low + silent + unknown) {
            proposals.propose(.deactivate, [Alarms.Alarm(member: member, kind: Alarms.noSpace)], now: now)
        }
    }
}
