import EtcdBase
import EtcdWire

/// With which data each member began, as its own address has said last. Decides whether those with this member's data are a quorum.
///
/// An answer holds until the next one. An upstream member follows either side, and still has that side's log when it has stopped.
struct PeerOrigins: Sendable {
    private var answers: [MemberID: Encounter] = [:]

    /// Of the members that have accepted this one.
    var descents: [Descent] { answers.values.filter { $0.answer == .accepted }.ordered { $0.target < $1.target }.map(\.peer.descent) }

    mutating func note(_ encounter: Encounter) {
        guard encounter.peer.id == encounter.target else { return }
        // One of ours that joins has no origin yet. It takes its leader's, and refuses all others from then on.
        answers[encounter.target] = encounter.peer.program == .upstream ? nil : encounter
    }

    mutating func forget(_ removed: Set<MemberID>) { answers = answers.filter { !removed.contains($0.key) } }

    func strangers(to own: MemberHistory) -> [MemberID: Origin] {
        answers.compactMapValues(\.peer.origin).filter { Origin.conflict($0.value, with: own.origin) != nil }
    }

    func verdict(_ own: Disputes.Own) -> Verdict {
        let history: MemberHistory = own.history
        let strangers: [MemberID: Origin] = strangers(to: history).filter { history.lists($0.key) }
        guard !strangers.isEmpty else { return .goOn }
        // Empty members that are a majority would otherwise serve an empty cluster in place of the restored one.
        if history.origin?.isEmpty == true, !own.hasHadLeader { return .exit(.notRestored(strangers)) }
        var allies: Set<MemberID> = history.voters.subtracting(strangers.keys)
        // If a voter has had other data from the beginning, upstream members may be on its side.
        let differedFromStart: Bool = strangers.keys.contains { history.voters.contains($0) && answers[$0]?.expected == nil }
        if differedFromStart { allies = allies.filter { $0 == history.id || answers[$0] != nil } }
        return history.isMajority(allies) ? .goOn : .wait(.restoredDifferently(strangers))
    }
}
