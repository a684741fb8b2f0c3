import EtcdBase
import Membership
import Raft
import Safeguards
import StateMachine
import StoreV2

/// Whether all members can take v2 requests. A Go member of 3.6 or later ends when it finds one in the log, and so would each restart of it.
///
/// Every member announces itself in the log when it starts, and by that the others know such a member for good (`MemberRecord.endsOnV2`), also while
/// it is down. But this note is missing in a database that a Go leader has sent. So the first write also asks the other members which program
/// they run, and waits for their answers; later ones do so again from time to time, and do not wait. A member that has neither announced itself as a
/// Go member of 3.6 nor said so in an answer can take the requests. But an imported database has no notes, so with `--keep-bbolt` a member must have answered.
struct V2Clearance {
    struct Round {
        var number: UInt64
        var waitingFor: Set<MemberID>
    }

    var round: Round?
    var nextNumber: UInt64 = 1
    /// The membership that was asked last, and when.
    var asked: (version: UInt64, at: Instant)?
    /// Whether each member that has answered can take v2 requests.
    private(set) var answers: [MemberID: Bool] = [:]
    /// The last term in which this member, as leader, has asked all others.
    var askedAsLeader = Term.zero

    static let lifetime = Interval.seconds(30)

    mutating func note(_ report: VersionReport, of member: MemberID) {
        guard let server = report.server else { return }
        answers[member] = !report.program.isEmpty || server < Version(3, 6)
    }
}

extension Replica {
    /// False if the request has to wait. It is admitted again then.
    mutating func isClearedForV2(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) throws(CallError) -> Bool {
        let others = state.membership.members.keys.filter { $0 != configuration.memberID }.ordered()
        guard !others.isEmpty else { return true }
        // A silent member may have started since the last round.
        let isKnown = monitors.v2.asked?.version == state.membershipVersion && (silentForV2 == nil || monitors.v2.asked?.at == now)
        if isKnown, let asked = monitors.v2.asked, now - asked.at < V2Clearance.lifetime { return true }
        if monitors.v2.round == nil {
            monitors.v2.round = .init(number: monitors.v2.nextNumber, waitingFor: Set(others))
            for member in others { monitors.calls.ask(member, .peerVersion, for: .v2(round: monitors.v2.nextNumber), into: &effects) }
            monitors.v2.nextNumber += 1
        }
        if !isKnown { try wait(for: .v2Clearance, request, batch) }
        return isKnown
    }

    /// A member that has to answer before the first v2 write, and has not.
    private var silentForV2: MemberRecord? {
        guard rollback.bbolt.isRollbackWanted, state.renewsV2Directories, !state.v2.isStored else { return nil }
        return state.membership.sorted.first { $0.id != configuration.memberID && $0.isStarted && monitors.v2.answers[$0.id] == nil }
    }

    /// Why no v2 request may be written now.
    var v2Obstacle: V2Error? {
        let obstacle = state.membership.members.values.first { $0.endsOnV2 || monitors.v2.answers[$0.id] == false }
        guard let member = obstacle?.id else {
            return silentForV2.map {
                V2Error(
                    .raftInternal,
                    "member \($0.id.hex) does not answer, and may run upstream etcd 3.6 or later, which would crash on a v2 write; start or "
                        + "remove it")
            }
        }
        return V2Error(
            .raftInternal,
            "member \(member.hex) runs a Go etcd of 3.6 or later, which has no v2 API and would crash on a v2 write; the v2 keys are read-only "
                + "until that member is replaced"
        )
    }

    /// Whether keys may end now. An earlier leader may have known of a member that cannot take that, so that a new one asks first.
    var maySweepV2: Bool { raft.isLeader && monitors.v2.askedAsLeader == raft.term && v2Obstacle == nil }

    mutating func v2Answered(_ number: UInt64, from member: MemberID, _ answer: PeerAnswer, into effects: inout Effects) {
        guard monitors.v2.round?.number == number else { return }
        if case .body(let body) = answer, let report = try? VersionReport(json: body.span) { monitors.v2.note(report, of: member) }
        monitors.v2.round?.waitingFor.remove(member)
        guard monitors.v2.round?.waitingFor.isEmpty == true else { return }
        monitors.v2.round = nil
        monitors.v2.asked = (state.membershipVersion, now)
        endWaits(for: .v2Clearance, into: &effects)
    }
}
