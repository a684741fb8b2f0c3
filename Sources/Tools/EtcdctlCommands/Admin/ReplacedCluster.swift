import EtcdBase
import EtcdSystem
import EtcdWire
import MemberFlags
import Restoration

/// The cluster to which this machine's data belongs, as its members describe it just before a restore replaces it.
struct ReplacedCluster {
    private let machine: Machine
    /// Nil if this machine has no data.
    private let owner: (member: MemberID, cluster: ClusterID)?
    private let members: [Etcdserverpb.Member]
    let running: RunningMembers
    /// What this machine's member has, as far as it can be read.
    let own: StoredAmount?

    init(_ machine: Machine, _ directories: MemberDirectories, _ all: [PeerSurvey.Answer]) {
        let owner: (member: MemberID, cluster: ClusterID)? = directories.owner(ofLog: machine.name)
        (self.machine, self.owner) = (machine, owner)
        running = RunningMembers(
            all.filter { one in owner.map { $0.cluster == one.cluster } ?? one.members.contains(where: machine.isOwn) }, machine.peers)
        members = (directories.loggedMembers ?? running.answers.first?.members ?? []).map(machine.moved)
        let state: Sitepb.MemberState? = machine.member.peerURLs.lazy.compactMap { [running] in running.states[$0] }.first
        own = state.map(StoredAmount.init) ?? StoredAmount(directory: machine.settings.dataDirectory)
    }

    /// Nil unless the data directory is that of the member at this address. A restore on a copy must not fence the original.
    var fencedCluster: ClusterID? { members.contains { $0.id == owner?.member.rawValue && machine.isOwn($0) } ? owner?.cluster : nil }

    func plan(_ restored: RestoredMembers) -> RestorePlan {
        let included: [EtcdConfiguration.Member] = restored.voters + restored.learners
        let addresses: [String] = included.flatMap(\.peerURLs).map(\.text)
        var steps: [String] = ["\(machine.name), on this machine, keeps a copy of what it has, and gets the restored data."]
        for member in included where member.name != machine.name {
            steps.append(
                silence(at: member.peerURLs).map { "\(member.name) does not answer (\($0)). Run join there when it is back." }
                    ?? "\(member.name) keeps its data until you run join there.")
        }
        let leftOut: [Etcdserverpb.Member] = members.filter { !$0.peerURLs.contains(where: addresses.contains) }
        for member in leftOut {
            let reason: String = silence(at: member.peerURLs.compactMap { try? TransportURL($0) }).map { " does not answer (\($0)), and" } ?? ""
            steps.append("\(member.name.isEmpty ? member.peerURLs.joined(separator: ",") : member.name)\(reason) is left out.")
        }
        let isReached: Bool = fencedCluster != nil && members.contains { !$0.isLearner && $0.peerURLs.contains(where: addresses.contains) }
        steps.append(
            isReached && members.count > 1
                ? "After the restored cluster's first write, a member that still has the old data is fenced when it connects to it."
                : "Nothing will be fenced. If other machines have members with the old data, make sure that they do not run.")
        if restored.voters.count == 2 { steps.append("The restored cluster has two voters, so it tolerates no failure until you add a third.") }
        return RestorePlan(present: running.newest(beside: own), steps: steps)
    }

    private func silence(at urls: [TransportURL]) -> String? {
        let reasons: [String] = urls.compactMap { machine.peers.failures[$0] }
        return reasons.count == urls.count ? reasons.first : nil
    }
}
