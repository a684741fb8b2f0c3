import EtcdBase
import Histories
import MVCC
import Membership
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
        guard history.isRecovery else { return }
        raisedRevision.noteConnection(to: encounter.target, isUpstream: encounter.peer.program == .upstream, raised: history.raisedRevision, now: now)
        askForRaisedRevision(into: &effects)
    }

    /// With every tick.
    mutating func askForRaisedRevision(into effects: inout Effects) {
        guard raisedRevision.isOpen else { return }
        let members: Set<MemberID> = Set(state.membership.members.keys)
        for (peer, revision) in raisedRevision.takeQuestions(among: members, own: state.store.currentRevision, now: now) {
            monitors.calls.ask(peer, .peerHashKV, HashReport.request(revision: revision), for: .raisedRevision, into: &effects)
        }
        if raisedRevision.needsBarrier, let context = reads.addOwnBarrier(with: &raft, deadline: now + configuration.requestTimeout) {
            raisedRevision.noteBarrier(context)
        }
        reviewStatus(into: &effects)
    }

    mutating func raisedRevisionAnswered(by peer: MemberID, _ answer: PeerAnswer, into effects: inout Effects) {
        if raisedRevision.answered(by: peer, answer.aboutRevision, now: now) { reportRevision(of: peer, "lower", into: &effects) }
        askForRaisedRevision(into: &effects)
        reviewStatus(into: &effects)
    }

    @inline(never)
    mutating func judgeRaisedRevision(at barrier: UInt64, isReached: Bool, into effects: inout Effects) {
        for peer in raisedRevision.passedBarrier(barrier, own: isReached ? state.store.currentRevision : nil, now: now) {
            reportRevision(of: peer, "higher", into: &effects)
        }
        reviewStatus(into: &effects)
    }

    private func reportRevision(of peer: MemberID, _ comparison: String, into effects: inout Effects) {
        effects.errors.append(
            "upstream member \(peer.hex) has a \(comparison) revision than this restored member, so the two cannot serve together. All members "
                + "must be restored with the same --bump-revision, whose default is 0 in upstream's etcdutl and 1000000000 in etcd-swift's. If a "
                + "majority serves clients, replace the other members. Otherwise stop all members, and restore each into a new directory")
    }
}

extension PeerAnswer {
    fileprivate var aboutRevision: RaisedRevisionCheck.Answer {
        switch self {
        case .body: .hashed
        case .status(_, let text) where Array(text.utf8).contains(Array("has been compacted".utf8)): .compacted
        case .status(_, let text) where Array(text.utf8).contains(Array("is a future revision".utf8)): .future
        case .status, .unreachable: .none
        }
    }
}
