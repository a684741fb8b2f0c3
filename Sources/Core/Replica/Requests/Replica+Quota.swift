import Cluster
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Raft
import Storage

/// The space quota and its alarm (limits.tsv, "quota").
extension Replica {
    /// 0 or less: no quota. An alarm that a smaller one has raised stays until somebody disarms it.
    package mutating func setQuota(_ bytes: Int64) {
        configuration.quotaBytes = bytes
        state.configuration.quotaBytes = bytes
    }

    /// To be called before a proposal. Refuses a write that exceeds the quota, and raises the alarm for this member.
    mutating func checkQuota(cost: Int64) throws(CallError) {
        guard cost > 0, !state.fits(cost) else { return }
        raiseAlarm(Alarms.noSpace)
        throw .noSpace
    }

    /// An alarm stops the writes of all members. A learner's lack of space is no reason for that.
    mutating func raiseAlarm(_ kind: Int32) {
        guard !state.isLearner else { return }
        let alarm = Alarms.Alarm(member: configuration.memberID, kind: kind)
        guard !state.alarms.all(kind: kind).contains(alarm), monitors.alarmProposedUntil <= now else { return }
        propose(.activate, alarm)
    }

    mutating func propose(_ action: Etcdserverpb.AlarmRequest.AlarmAction, _ alarm: Alarms.Alarm) {
        // A proposal may be lost with its leader, and is then repeated.
        monitors.alarmProposedUntil = now + configuration.requestTimeout
        let request = Etcdserverpb.AlarmRequest.with {
            ($0.action, $0.memberID, $0.alarm) = (action, alarm.member.rawValue, .init(rawValue: alarm.kind))
        }
        proposeInternally(request, field: RequestField.alarm, .alarm)
    }

    /// An alarm of this member was raised or ended.
    mutating func ownAlarmChanged() {
        // A write that does not fit leaves less room than this. So if one was raised, it was by an operator.
        monitors.isAlarmByHand = monitors.alarmProposedUntil <= now && hasRoom
        monitors.alarmProposedUntil = now
    }

    private var hasRoom: Bool { !raft.report.isDiskLow && state.fitsQuota(roomToDisarm) }

    /// More than the largest write takes, so that the alarm does not come and go with each one.
    var roomToDisarm: Int64 {
        let quota = configuration.quotaBytes
        return quota <= 0 ? 0 : min(quota / 2, max(quota / 20, 2 * Int64(configuration.maxRequestBytes)))
    }

    /// Ends this member's space alarm when there is room again (`--auto-disarm-nospace`), and the leader those of members that were removed.
    /// One that an operator has raised stays.
    mutating func disarmIfRoom() {
        guard configuration.disarmsSpaceAlarm, !state.alarms.isEmpty, monitors.alarmProposedUntil <= now else { return }
        for alarm in state.alarms.all(kind: Alarms.noSpace) {
            let isOver =
                if alarm.member == configuration.memberID {
                    !monitors.isAlarmByHand && hasRoom
                } else {
                    raft.isLeader && state.membership.removed.contains(alarm.member)
                }
            if isOver { return propose(.deactivate, alarm) }
        }
    }
}
