import EtcdBase
import EtcdWire
import Membership
import StateMachine

/// The AlarmRequests that this member proposes by itself. Replica's thread.
///
/// Alarms decide what an entry does, so they change only through the log, by etcd's own requests. All members then apply every entry alike.
struct AlarmProposals {
    let timeout: Interval
    /// Encoded, in the order in which they enter the log.
    var due: [Bytes] = []
    /// No second proposal about an alarm before this, unless one has changed. A proposal may be lost with its leader, and is then repeated.
    var proposedUntil: Instant = Instant(nanoseconds: 0)

    /// `held`: those that are raised as if by an operator.
    mutating func propose(_ action: Etcdserverpb.AlarmRequest.AlarmAction, _ alarms: [Alarms.Alarm], held: [Alarms.Alarm] = [], now: Instant) {
        for alarm in alarms {
            proposedUntil = now + timeout
            add(action, alarm, action == .activate && !held.contains(alarm) ? .raisedByMember : nil)
        }
    }

    mutating func tell(_ note: MemberNote, as member: MemberID) { add(.get, Alarms.Alarm(member: member, kind: 0), note) }

    private mutating func add(_ action: Etcdserverpb.AlarmRequest.AlarmAction, _ alarm: Alarms.Alarm, _ note: MemberNote?) {
        var message: ByteBuffer = ByteBuffer()
        Etcdserverpb.AlarmRequest.with { ($0.action, $0.memberID, $0.alarm) = (action, alarm.member.rawValue, .init(rawValue: alarm.kind)) }
            .encode(into: &message)
        note?.append(to: &message)
        due.append(Bytes(message.freeze()))
    }

    /// Ends these alarms of the kind CORRUPT.
    mutating func endCorruption(_ alarms: [Alarms.Alarm], of raised: Alarms, held: [Alarms.Alarm], now: Instant) {
        propose(.deactivate, alarms, now: now)
        guard !alarms.isEmpty, alarms == raised.all(kind: Alarms.corrupt) else { return }
        // This reminds members of etcd 3.5 of the space alarms.
        propose(.deactivate, raised.all(kind: Alarms.noSpace), now: now)
        propose(.activate, raised.all(kind: Alarms.noSpace), held: held, now: now)
    }
}
