import Cluster
import EtcdBase
import EtcdWire
import Raft

/// An alarm lasts as long as its cause. Only one that an operator has raised waits for an operator.
///
/// Alarms decide what an entry does, so they change only through the log, by etcd's own requests. All members then apply every entry alike.
extension Replica {
    /// An alarm stops the writes of all members. A learner's lack of space is no reason for that.
    mutating func raiseAlarm(_ kind: Int32) {
        guard !state.isLearner else { return }
        let alarm = Alarms.Alarm(member: configuration.memberID, kind: kind)
        guard !state.alarms.all(kind: kind).contains(alarm), monitors.alarmProposedUntil <= now else { return }
        propose(.activate, alarm)
    }

    /// `isHeld`: it is raised as if by an operator.
    mutating func propose(_ action: Etcdserverpb.AlarmRequest.AlarmAction, _ alarm: Alarms.Alarm, isHeld: Bool = false) {
        // A proposal may be lost with its leader, and is then repeated.
        monitors.alarmProposedUntil = now + configuration.requestTimeout
        let request = Etcdserverpb.AlarmRequest.with {
            ($0.action, $0.memberID, $0.alarm) = (action, alarm.member.rawValue, .init(rawValue: alarm.kind))
        }
        propose(request, action == .activate && !isHeld ? .raisedByMember : nil)
    }

    mutating func propose(_ request: Etcdserverpb.AlarmRequest, _ note: MemberNote?) {
        guard !isApplyingLate else { return }
        var message = ByteBuffer()
        request.encode(into: &message)
        note?.append(to: &message)
        // A refused proposal is made again later.
        try? proposals.add(message.span, field: RequestField.alarm, by: RawSpan(), authRevision: 0, for: noClient(.alarm))
    }

    /// Proposes the end of all space alarms, then what `body` proposes, and then the alarms again. They enter the log as one batch, so that no other
    /// write comes between them.
    mutating func withoutSpaceAlarms(_ body: (inout Replica) throws(CallError) -> Void) throws(CallError) {
        let (raised, held) = (state.alarms.all(kind: Alarms.noSpace), state.heldAlarms)
        for alarm in raised { propose(.deactivate, alarm) }
        defer { for alarm in raised { propose(.activate, alarm, isHeld: held.contains(alarm)) } }
        try body(&self)
    }

    /// With every tick.
    mutating func endAlarmsWithoutCause() {
        guard !state.alarms.isEmpty, monitors.alarmProposedUntil <= now, isCurrent else { return }
        let held = state.heldAlarms
        // Writes are refused anyway under CORRUPT. And when the last alarm of one kind ends, etcd 3.5 forgets the other kind too.
        if state.alarms.isRaised(Alarms.corrupt) {
            return endCorruption(state.alarms.all(kind: Alarms.corrupt).filter { isOfFormerMember($0, isHeld: held.contains($0)) })
        }
        guard configuration.disarmsSpaceAlarm else { return }
        for alarm in state.alarms.all(kind: Alarms.noSpace) {
            let isHeld = held.contains(alarm)
            if isOfFormerMember(alarm, isHeld: isHeld) || !isHeld && hasRoom && speaks(for: alarm.member) { propose(.deactivate, alarm) }
        }
    }

    /// Ends these alarms of the kind CORRUPT.
    mutating func endCorruption(_ alarms: [Alarms.Alarm]) {
        for alarm in alarms { propose(.deactivate, alarm) }
        // This reminds members of etcd 3.5 of the space alarms.
        if !alarms.isEmpty, alarms == state.alarms.all(kind: Alarms.corrupt) { try? withoutSpaceAlarms { _ throws(CallError) in } }
    }

    /// The state is not one of the past, through which the member goes after a start.
    var isCurrent: Bool { early.hasCaughtUp && raft.leader != .zero && state.appliedTerm == raft.term && !isInstalling && !isWithoutDatabase }

    private var hasRoom: Bool { !raft.report.isDiskLow && state.fitsQuota(roomToDisarm) }

    /// The member was removed, or belongs to the cluster from which the data was restored. An operator may name any number, and CORRUPT names 0 if
    /// nobody knows whose data is wrong. The leader ends such an alarm, or all members if the leader is etcd.
    private func isOfFormerMember(_ alarm: Alarms.Alarm, isHeld: Bool) -> Bool {
        guard raft.isLeader || !raft.leaderKeepsFences, state.membership[alarm.member] == nil else { return false }
        return state.membership.removed.contains(alarm.member) || !isHeld && alarm.member != .zero
    }

    /// Each member judges its own space. The leader does so for one that is down, which holds no more data than the leader. If its disk was full,
    /// `watchDiskSpace` decides.
    private func speaks(for member: MemberID) -> Bool {
        if member == configuration.memberID { return true }
        guard raft.isLeader, let status = raft.memberStatus(of: member) else { return false }
        return status.silentTicks > 3 * configuration.electionTicks && !status.report.isDiskLow
    }
}
