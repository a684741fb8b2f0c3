import EtcdBase
import EtcdWire
import Membership

/// Says to the operator why a member has come to its `Verdict`, and what to do. Decides nothing.
package struct VerdictTexts {
    private let evidence: Evidence
    private let members: [MemberRecord]
    private let keepCommand: String

    private static let restoreAlike: String =
        "Keep all data directories and snapshots, and decide which data is correct. Then either stop all members and restore the same snapshot on "
        + "each into a new directory with the same --bump-revision, or, if a majority has the correct data, remove the others from the cluster and "
        + "add them again with empty directories"

    package init(_ evidence: Evidence, among members: [MemberRecord], keepCommand: String) {
        self.evidence = evidence
        self.keepCommand = keepCommand
        self.members = members
    }

    private var own: MemberHistory { evidence.own }

    /// The advice to run `etcdctl cluster keep`. Empty if the command cannot help, because peers with this member's own history reject it.
    private func offeringKeep(after introduction: String) -> String {
        switch evidence.verdict(overruling: evidence.rivals.marks) {
        case .goOn, .wait(.restoredDifferently): "\(introduction) run \(keepCommand)"
        default: ""
        }
    }

    package func text(_ reason: Verdict.Reason) -> String {
        switch reason {
        case .clusterServes(let peer):
            "this member was restored and serves no clients, because \(place(of: peer)) still runs with the cluster's earlier data. To finish the "
                + "restore, stop that member, and restore it too. To keep the earlier data, stop this member, and replace it"
                + offeringKeep(after: ". To serve the restored data while that member runs,")
        case .peerHasData(let peer):
            "this member \(own.isBlank ? "is empty" : "began anew") and serves no clients, because \(place(of: peer)) has the cluster's data. To "
                + "keep that data, stop this member, and replace it. To continue without that data, stop that member"
                + offeringKeep(after: ", or")
        case .recoveryAnswers(let peer):
            "this member serves no clients, because a restored or forced cluster answers at the address of \(place(of: peer)). To keep that "
                + "cluster, stop this member, and replace it. To keep this member's data, stop the process at that address"
                + offeringKeep(after: ", or")
        case .leftOver(let peer):
            "member \(peer.hex) has a different data directory than before, and runs in a cluster without this member: that cluster was "
                + "bootstrapped again, and this data directory is left from the earlier one. To join the new cluster, move the directory away, and "
                + "add this member as a new one. Keep the directory if the earlier cluster's data is needed: it may hold the last copy"
        case .lostData(let text): text
        case .notRestored(let strangers):
            "\(difference(strangers)). Restore the same snapshot for this member too, into a new data directory. \(Self.restoreAlike)"
        case .restoredDifferently(let strangers): "\(difference(strangers)). This member serves no clients. \(Self.restoreAlike)"
        }
    }

    package func yielded(to peer: MemberID) -> String {
        "it was bootstrapped empty, restored, forced or started on an old copy of its data, but a majority of its cluster runs and counts it as a "
            + "member, says \(place(of: peer))"
    }

    package func takenOver(by peer: MemberID) -> String { "another site has taken over, and was then forced at \(place(of: peer))" }

    /// Describes the other side of a split brain. Nil if there is none.
    package func splitBrain(_ evidence: Evidence) -> String? {
        guard let encounter = evidence.splitBrain.first else { return nil }
        let peer: MemberHistory = encounter.peer
        var facts: [String] = ["\(peer.voters.count) \(peer.voters.count == 1 ? "voter" : "voters")"]
        if peer.revision > 0 { facts.append("revision \(peer.revision)") }
        let shared: Int64 = max(peer.descent.revision(sharedWith: own), own.descent.revision(sharedWith: peer))
        if shared > 0 { facts.append("same data up to revision \(shared)") }
        let address: String = encounter.address.map { " at \($0.prefix(200))" } ?? ""
        let kind: String = peer.isLater(than: own) ? "a restored or forced" : "another"
        return "member \(peer.id.hex)\(address) serves \(kind) history of this cluster (\(facts.joined(separator: ", ")))"
    }

    /// What a member that goes on has to report.
    package func complaints(_ evidence: Evidence) -> [String] {
        if let split = splitBrain(evidence) {
            return ["split brain: \(split). Both sides accept writes. Run etcdctl doctor, and see docs/reference/histories.md, \"Split brain\""]
        }
        // A member that has applied its own removal agrees with the peers that reject it, and is about to exit.
        let isRemoved: Bool = own.removed?.contains(own.id) == true
        var lines: [String] = isRemoved ? [] : evidence.rejections.map(doubt)
        let strangers: [MemberID: Origin] = evidence.otherOrigins
        if !strangers.isEmpty { lines.append("\(difference(strangers)). They are refused. \(Self.restoreAlike)") }
        return lines
    }

    private func doubt(_ refusal: Encounter) -> String {
        var charge: String = "its data contradicts this member's data"
        if case .removed = refusal.answer { charge = "it says that this member was removed" }
        return
            "\(place(of: refusal.peer.id)) disputes this member's place in the cluster: \(charge). This member exits only if a quorum agrees. If "
            + "it keeps running and has a leader, the other member has the wrong data, perhaps from an earlier cluster: stop that member, and "
            + "replace it. \(Advice.keepData)"
    }

    private func place(of id: MemberID) -> String {
        let callers: [Encounter] = evidence.callers.map(\.encounter)
        let advertised: [String] = callers.filter { $0.peer.id == id }.compactMap(\.address).map { String($0.prefix(200)) }
        let urls: [String] = members.first { $0.id == id }?.peerURLs ?? advertised
        return "member \(id.hex)" + (urls.isEmpty ? "" : " at \(urls.joined(separator: ","))")
    }

    private func difference(_ strangers: [MemberID: Origin]) -> String {
        let others: [String] = strangers.ordered { $0.key < $1.key }.map { id, origin in
            "member \(id.hex) (\"\(members.first { $0.id == id }?.name ?? "")\") began with \(origin)"
        }
        return "this member began with \(own.origin?.description ?? ""), but \(others.joined(separator: ", "))"
    }
}
