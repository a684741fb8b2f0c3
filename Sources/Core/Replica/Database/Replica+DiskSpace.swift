import Cluster
import EtcdBase
import EtcdWire
import Raft

/// What a disk that is nearly full means for the cluster. The space alarm stops the writes of all members, so it is raised only when the voters that have
/// room are no quorum. Otherwise the member goes on until its disk is full, and then ends.
extension Replica {
    /// Part of every turn.
    mutating func watchDiskSpace() {
        let isLow = raft.report.isDiskLow
        // A leader that is etcd gets no reports, and so leaves the alarm to each voter.
        state.isDiskLow =
            isLow
            && (state.alarms.isRaised(Alarms.noSpace) || raft.isOnlyVoter || !state.isLearner && raft.leader != .zero && !raft.leaderKeepsFences)
        guard raft.isLeader, isLow || raft.hasFollowerLowOnDisk, !raft.isOnlyVoter, monitors.alarmProposedUntil <= now else { return }
        let voters = raft.memberStatuses.filter { !$0.isLearner }
        let low = voters.filter { $0.id == configuration.memberID ? isLow : $0.report.isDiskLow }.map(\.id)
        let silent = voters.filter { $0.silentTicks > configuration.electionTicks }.map(\.id)
        let raised = Set(state.alarms.all(kind: Alarms.noSpace).map(\.member))
        if !standing.hasQuorum(without: low + silent) {
            if let member = low.first(where: { !raised.contains($0) }) { propose(.activate, Alarms.Alarm(member: member, kind: Alarms.noSpace)) }
            return
        }
        guard configuration.disarmsSpaceAlarm, state.fitsQuota(roomToDisarm), !state.alarms.isRaised(Alarms.corrupt) else { return }
        let held = state.heldAlarms.map(\.member)
        guard let member = low.first(where: { raised.contains($0) && !held.contains($0) }) else { return }
        // A new leader has yet to get their reports.
        let unknown = voters.filter { $0.id != configuration.memberID && $0.confirmedMatch == .zero }.map(\.id)
        if standing.hasQuorum(without: low + silent + unknown) { propose(.deactivate, Alarms.Alarm(member: member, kind: Alarms.noSpace)) }
    }
}
