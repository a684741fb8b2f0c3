import Cluster
import EtcdBase
import EtcdWire
import Safeguards
import StateMachine

/// Carries out `RaisedRevisionCheck`. Raft never sees the messages of a peer that differs.
extension Replica {
    /// The restore is not confirmed yet, or cannot have a quorum without the peers that differ.
    var waitsForRaisedRevision: Bool {
        guard !raisedRevision.differing.isEmpty else { return false }
        return history.isProvisional || !state.membership.hasQuorum(without: Array(raisedRevision.differing))
    }

    mutating func checkRaisedRevision(of encounter: Encounter, into effects: inout Effects) {
        guard history.raisedRevision != nil else { return }
        raisedRevision.noteConnection(to: encounter.target, isUpstream: encounter.peer.program == .upstream, now: now)
        askForRaisedRevision(into: &effects)
    }

    /// With every tick.
    mutating func askForRaisedRevision(into effects: inout Effects) {
        guard raisedRevision.isOpen else { return }
        for (peer, revision) in raisedRevision.takeQuestions(among: Set(state.membership.members.keys), now: now) {
            monitors.calls.ask(peer, .peerHashKV, HashReport.request(revision: revision), for: .raisedRevision, into: &effects)
        }
        reviewStatus(into: &effects)
    }

    mutating func raisedRevisionAnswered(by peer: MemberID, _ answer: PeerAnswer, into effects: inout Effects) {
        let raised: Int64 = history.raisedRevision ?? 0
        if raisedRevision.answered(by: peer, hasRevision: answer.showsRevision, raised: raised, now: now) {
            effects.errors.append(
                "this member was restored at revision \(raised), but upstream member \(peer.hex) has a lower revision, so the two cannot serve "
                    + "together. Upstream's etcdutl does not raise the revision by default. Stop all members, and restore each into a new "
                    + "directory with the same --bump-revision: 0 keeps the snapshot's revision")
        }
        askForRaisedRevision(into: &effects)
        reviewStatus(into: &effects)
    }
}

extension PeerAnswer {
    /// Whether the peer has reached the revision whose hash it was asked for. Nil if the answer does not say.
    fileprivate var showsRevision: Bool? {
        switch self {
        case .body: true
        case .status(_, let text) where Array(text.utf8).contains(Array("has been compacted".utf8)): true
        case .status(_, let text) where Array(text.utf8).contains(Array("is a future revision".utf8)): false
        case .status, .unreachable: nil
        }
    }
}
