import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire
import KeyTools

/// A cluster that was restored from one member's data. Every machine that joins it brings it closer to a majority, with which it fences the old
/// members, so each first checks that those have nothing better. That includes a machine which has no data to lose.
struct Rebuild {
    let replaced: ClusterID
    let offered: StoredAmount
    private let url: TransportURL
    private let survivors: RunningMembers

    /// Nil unless the member at `url` belongs to such a cluster. `known`: addresses at which old members may answer.
    init?(at url: TransportURL, _ peers: PeerSurvey, known: [TransportURL]) {
        guard let state = peers.states(at: [url])[url], let descent = state.descent, descent.memberRevision > 0,
            let replaced = descent.replacedClusters.first.map({ ClusterID($0) })
        else { return nil }
        (self.url, self.replaced, offered) = (url, replaced, StoredAmount(revision: descent.memberRevision, keys: state.keys))
        survivors = RunningMembers(peers.follow(known).filter { $0.cluster == replaced }, peers)
    }

    private var undo: String { "run `put-back \(MachineRestore.name(ofCopyOf: replaced))` on the machine at \(url.text)" }

    func checkMajorityIsLost() throws(ExitError) {
        guard let serving = survivors.servingVoters else { return }
        throw .refusal(
            "the majority is not lost: \(serving.joined(separator: ", ")) serve \(survivors.newest(beside: nil)?.description ?? "the data"), and the "
                + "cluster at \(url.text) was rebuilt from one member's \(offered). To keep the serving cluster, \(undo)")
    }

    /// Returns whether the user has agreed to lose newer writes. `own`: what this machine's stopped member has in the replaced cluster.
    @discardableResult
    func approve(own: StoredAmount?, _ admin: AdminContext) throws(ExitError) -> Bool {
        try checkMajorityIsLost()
        guard let newest = survivors.newest(beside: own), newest.revision > offered.revision else { return false }
        Terminal.error(
            "The restored data has \(offered). A surviving member has \(newest), which is newer. To keep that, \(undo), and restore from the "
                + "newer member\n")
        try admin.confirm("Lose the newer writes?", otherwise: "lose the writes after revision \(offered.revision)")
        return true
    }
}
