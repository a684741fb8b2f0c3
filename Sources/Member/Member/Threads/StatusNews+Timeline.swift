import EtcdBase
import EtcdWire
import Membership
import Replica

extension StatusNews {
    /// The same changes for the timeline. A log line says what one member saw, in etcd's words. An event has the same words on all members that see it.
    ///
    /// Until a member `hasBeenReady` it applies old entries, whose changes of members and alarms did not happen now.
    static func events(between old: ReplicaStatus, _ new: ReplicaStatus, me: MemberID, hasBeenReady: Bool) -> [TimelineEvent] {
        let own: String = TimelineEvent.member(me.rawValue)
        var events: [TimelineEvent] = []
        func note(_ flag: KeyPath<ReplicaStatus, Bool>, _ kind: TimelineEvent.Kind, begins: String, ends: String) {
            guard old[keyPath: flag] != new[keyPath: flag] else { return }
            events.append(new[keyPath: flag] ? TimelineEvent(kind, .critical, begins) : TimelineEvent(kind, .info, ends))
        }
        if let election = new.election, election != old.election { events.append(event(of: election)) }
        note(\.isLeaderless, .quorum, begins: "\(own) has no leader, and refuses reads and writes", ends: "\(own) has a leader again")
        note(\.isDiskStalled, .disk, begins: "the disk of \(own) stalled", ends: "the disk of \(own) answers again")
        note(\.isDiskLow, .disk, begins: "the disk of \(own) is nearly full", ends: "the disk of \(own) has room again")
        let cause: String = new.service == .shutOut ? "shut out, because another site has taken over" : "fenced, because another history goes on"
        note(\.service.isFenced, .member, begins: "\(own) is \(cause)", ends: "\(own) is no longer fenced")
        if hasBeenReady, let takeover = new.takeover, takeover != old.takeover {
            let detail: String = "site \(takeover.site), after revision \(takeover.sharedRevision)"
            events.append(TimelineEvent(.member, .critical, "a site took over, and went on from revision \(takeover.revision)", detail: detail))
        }
        return hasBeenReady ? events + memberEvents(old.members, new.members) + alarmEvents(old.alarms, new.alarms) : events
    }

    private static func event(of election: ReplicaStatus.Election) -> TimelineEvent {
        let isPlanned: Bool = [.start, .handedOver, .stop, .requested, .priority].contains(election.cause)
        let text: String = "\(TimelineEvent.member(election.leader.rawValue)) became the leader in term \(election.term.rawValue)"
        var event = TimelineEvent(.election, isPlanned ? .info : .warning, text)
        (event.cause, event.formerLeader) = (election.cause, election.former.rawValue)
        return event
    }

    private static func memberEvents(_ old: [MemberRecord], _ new: [MemberRecord]) -> [TimelineEvent] {
        func event(_ member: MemberRecord, _ severity: TimelineEvent.Severity, _ what: String) -> TimelineEvent {
            let detail: String = ((member.name.isEmpty ? [] : [member.name]) + member.peerURLs).joined(separator: " ")
            return TimelineEvent(.member, severity, "\(TimelineEvent.member(member.id.rawValue)) \(what)", detail: detail)
        }
        let changed: [TimelineEvent] = new.compactMap { member in
            guard let before = old.first(where: { $0.id == member.id }) else {
                return event(member, .info, member.isLearner ? "was added as a learner" : "was added as a voter")
            }
            return before.isLearner == member.isLearner
                ? nil : event(member, .info, member.isLearner ? "became a learner" : "was promoted to a voter")
        }
        return changed + old.filter { member in !new.contains { $0.id == member.id } }.map { event($0, .warning, "was removed") }
    }

    private static func alarmEvents(_ old: [Alarms.Alarm], _ new: [Alarms.Alarm]) -> [TimelineEvent] {
        func name(_ alarm: Alarms.Alarm) -> String { "the alarm \(alarm.name ?? "\(alarm.kind)") of \(TimelineEvent.member(alarm.member.rawValue))" }
        let raised: [TimelineEvent] = new.filter { !old.contains($0) }.map { TimelineEvent(.alarm, .critical, name($0) + " was raised") }
        return raised + old.filter { !new.contains($0) }.map { TimelineEvent(.alarm, .info, name($0) + " ended") }
    }
}
